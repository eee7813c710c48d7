package bulk

import (
	"context"
	"fmt"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A row that is merged into an object by --key can name another scope or owner than the object has.

// actingAs returns a runner whose calls are made for a user, unless that is empty.
func actingAs(runner op.Runner, user urn.ID) op.Runner {
	return remote.Adjusting(runner, func(call *op.Call) { call.ActAs = user })
}

// namesScope reports whether the rows state the scope of their objects. An empty cell of --scope-from states none.
func (o *importOptions) namesScope() bool { return o.input.ScopeID != "" || o.links.scope != "" }

func (s *sender) scopeOf(r *row) urn.ID {
	if s.options.links.scope != "" {
		return r.scope
	}

	return s.options.input.ScopeID
}

// otherScopes returns the scopes that the object of a merged row is shared into, and reports whether the row names
// another place. The store answers that itself from feature level 13 on, if the row has a scope.
func (s *sender) otherScopes(ctx context.Context, r *row) (scopes []urn.ID, isElsewhere bool, _ error) {
	isMerged := r.Status == portable.Updated || r.Status == portable.Unchanged
	if !isMerged || r.ImportResult.ID == "" || !s.options.namesScope() || optional.Or(r.Shared, false) {
		return nil, false, nil
	}

	in := tenancy.OfObjectInput{ObjectID: r.ImportResult.ID}
	for share, err := range client.Pages(ctx, actingAs(s.runner, r.owner), tenancy.OfObject, in) {
		if err != nil {
			return nil, r.Shared != nil, err
		}

		if tenancy.SameScope(share.ScopeID, s.scopeOf(r)) {
			return nil, false, nil
		}

		scopes = append(scopes, share.ScopeID)
	}

	return scopes, len(scopes) > 0 || s.scopeOf(r) != "", nil
}

// findUnmoved warns of each row whose object has another scope or owner. A dry run with --move counts it as moved.
func (s *sender) findUnmoved(ctx context.Context, rows []*row) error {
	for _, r := range rows {
		r.Warning = strings.TrimSuffix(strings.TrimSuffix(r.Warning, portable.NotShared), "; ")

		isElsewhere := !optional.Or(r.Shared, true)
		if r.Shared == nil && r.OwnerID == "" {
			var err error
			if _, isElsewhere, err = s.otherScopes(ctx, r); err != nil && refusalOf(err) == nil {
				return err
			}
		}

		problem := ""
		switch {
		case r.OwnerID != "" && r.owner != "":
			problem = fmt.Sprintf("it still belongs to %s", r.OwnerID)
		case isElsewhere && s.scopeOf(r) == "":
			problem = "the row has no scope, but the object keeps its shares"
		case isElsewhere:
			problem = fmt.Sprintf("it is not shared into %s, and its present scopes read the new content", s.scopeOf(r))
		default:
			continue
		}

		if s.options.move && s.options.input.DryRun {
			r.isMoved = true
			if r.Status == portable.Failed {
				r.ImportResult = portable.ImportResult{Status: portable.Updated, ID: r.ConflictID}
			}

			continue
		}

		r.isUnmoved = true
		if !s.options.move {
			problem += "; to move it, use --move"
		}

		r.Warning = joinWarnings(r.Warning, "the object was not moved: "+problem)
	}

	return nil
}

// move gives the objects of rows their owners and scopes. It precedes the import of the rows, so that the former
// readers never see the new content. A row whose object cannot be moved fails.
func (s *sender) move(ctx context.Context, rows []*row) error {
	previews, err := s.preview(ctx, rows)
	if err != nil {
		return err
	}

	isTransferred := false
	for i, r := range rows {
		if found := previews[i]; found.OwnerID != "" && r.owner != "" {
			if err := s.transfer(ctx, r, found); err != nil {
				return err
			}

			isTransferred = true
		}
	}

	if isTransferred {
		if previews, err = s.preview(ctx, rows); err != nil {
			return err
		}
	}

	for i, r := range rows {
		if r.Status == "" {
			if err := s.reshare(ctx, r, previews[i]); err != nil {
				return err
			}
		}
	}

	return nil
}

// preview returns copies of rows with the results of a dry run.
func (s *sender) preview(ctx context.Context, rows []*row) ([]*row, error) {
	options := *s.options
	options.input.DryRun = true
	options.links.imported = nil

	var copies []*row
	for _, r := range rows {
		copies = append(copies, &row{Record: r.Record, placement: r.placement, object: &object{}})
	}

	// A resumed import needs the present state, and not the stored result of its earlier preview.
	trial := &sender{runner: s.runner, options: &options, id: s.id}

	return copies, trial.importRows(ctx, copies, verbs.Random(), 0)
}

func (s *sender) transfer(ctx context.Context, r, found *row) error {
	id := found.ImportResult.ID
	if id == "" {
		id = found.ConflictID
	}

	runner := actingAs(keyed{s, verbs.Random()}, found.OwnerID)
	_, err := objects.Transfer.Call(ctx, runner, objects.TransferInput{ID: id, OwnerID: r.owner})

	return r.setMoved(err)
}

// reshare replaces all shares of an object by the one of its row, in one transaction.
func (s *sender) reshare(ctx context.Context, r, found *row) error {
	scopes, isElsewhere, err := s.otherScopes(ctx, found)
	if err != nil {
		return r.setMoved(err)
	}

	if !isElsewhere {
		return nil
	}

	call := &op.Call{ActAs: r.owner, RequestID: s.id, IdempotencyKey: verbs.Random()}
	add := func(o *op.Operation, in any) {
		input, _ := op.Marshal(in) // it has only texts
		call.Items = append(call.Items, op.Item{Op: o.Name, Input: input})
	}

	id := found.ImportResult.ID
	for _, scope := range scopes {
		add(tenancy.Unproject.Operation, tenancy.UnprojectInput{ID: scope, ObjectID: id})
	}

	if scope := s.scopeOf(r); scope != "" {
		add(tenancy.Project.Operation, tenancy.ProjectInput{ID: scope, ObjectID: id, Level: s.options.input.Level})
	}

	_, err = s.runner.Run(ctx, call)

	return r.setMoved(err)
}

// setMoved records the result of a step of a move. It returns the error if other rows would get it too.
func (r *row) setMoved(err error) error {
	f := refusalOf(err)
	if f == nil {
		r.isMoved = r.isMoved || err == nil
		return err
	}

	r.Status = portable.Failed
	r.Error = &portable.ItemError{Code: string(f.Code), Detail: "the object cannot be moved: " + f.Detail}

	return nil
}

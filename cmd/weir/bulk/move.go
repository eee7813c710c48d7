package bulk

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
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

	scopes, isShared, err := s.sharesOf(ctx, r.ImportResult.ID, r.owner, s.scopeOf(r))
	if err != nil || isShared {
		return nil, false, err
	}

	return scopes, len(scopes) > 0 || s.scopeOf(r) != "", nil
}

// sharesOf returns the scopes of an object apart from a named one, and reports whether it is shared into that.
func (s *sender) sharesOf(ctx context.Context, id, owner, named urn.ID) (others []urn.ID, isShared bool, _ error) {
	in := tenancy.OfObjectInput{ObjectID: id}
	for share, err := range client.Pages(ctx, actingAs(s.runner, owner), tenancy.OfObject, in) {
		if err != nil {
			return nil, false, err
		}

		if tenancy.SameScope(share.ScopeID, named) {
			isShared = true
		} else {
			others = append(others, share.ScopeID)
		}
	}

	return others, isShared, nil
}

// findUnmoved warns of each row whose object has another scope or owner. A dry run with --move counts it as moved.
func (s *sender) findUnmoved(ctx context.Context, rows []*row) error {
	for _, r := range rows {
		r.Warning = strings.TrimSuffix(strings.TrimSuffix(r.Warning, portable.NotShared), "; ")

		isElsewhere := !optional.Or(r.Shared, true)
		if r.Shared == nil && r.OwnerID == "" && !s.cannotListShares.Load() {
			var err error
			if _, isElsewhere, err = s.otherScopes(ctx, r); fault.Is(err, fault.InsufficientScope) {
				s.cannotListShares.Store(true)
			} else if err != nil && refusalOf(err) == nil {
				return err
			}
		}

		var problem string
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

	transferred := map[urn.ID]bool{}
	for i, r := range rows {
		found := previews[i]
		id := cmp.Or(found.ImportResult.ID, found.ConflictID)
		if found.OwnerID == "" || r.owner == "" || transferred[id] {
			continue
		}

		if err := r.setMoved(s.transfer(ctx, r, id, found.OwnerID)); err != nil {
			return err
		}

		transferred[id] = r.isMoved
	}

	if len(transferred) > 0 {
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

// transfer gives an object to the owner of its row, and ends the shares that the row does not name. It is one
// transaction, since a repeated import would find the right owner, and leave the shares.
func (s *sender) transfer(ctx context.Context, r *row, id, formerOwner urn.ID) error {
	scopes, _, err := s.sharesOf(ctx, id, formerOwner, s.scopeOf(r))
	if err != nil {
		return err
	}

	call := s.unsharing(id, formerOwner, scopes)
	addItem(call, objects.Transfer.Operation, objects.TransferInput{ID: id, OwnerID: r.owner})
	_, err = s.runner.Run(ctx, call)

	return err
}

// unsharing returns a batch in which the owner of an object ends some of its shares.
func (s *sender) unsharing(id, owner urn.ID, scopes []urn.ID) *op.Call {
	call := &op.Call{ActAs: owner, RequestID: s.id, IdempotencyKey: verbs.Random()}
	for _, scope := range scopes {
		addItem(call, tenancy.Unproject.Operation, tenancy.UnprojectInput{ID: scope, ObjectID: id})
	}

	return call
}

func addItem(call *op.Call, o *op.Operation, in any) {
	input, _ := op.Marshal(in) // it has only texts
	call.Items = append(call.Items, op.Item{Op: o.Name, Input: input})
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

	id := found.ImportResult.ID
	call := s.unsharing(id, r.owner, scopes)
	if scope := s.scopeOf(r); scope != "" {
		in := tenancy.ProjectInput{ID: scope, ObjectID: id, Level: s.options.input.Level}
		addItem(call, tenancy.Project.Operation, in)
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

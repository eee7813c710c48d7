package undo

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxShown is the number of changes that are listed for a request.
	maxShown = 20
	// maxPassed is the number of undone requests that the search for the last one passes. Each costs a dry run.
	maxPassed = 100
)

// request is a request to undo.
type request struct {
	id string
	// changes are its newest audit entries; none if the caller's key may not read them.
	changes []audit.Entry
	// preview is the result of a dry run. oneStep reports that it needed one call.
	preview temporal.Outcome
	oneStep bool
	// fieldsHelp reports that the mode fields undoes objects that the preview keeps.
	fieldsHelp bool
}

// find returns the request that the caller has named, or else its last one.
func (u *undo) find(ctx context.Context) (*request, error) {
	catalog := core.NewCatalog()
	if id, named := u.input["request_id"].(string); named {
		return u.load(ctx, catalog, id)
	}

	me, err := identity.Me.Call(ctx, u.trail, identity.MeInput{})
	if err != nil {
		return nil, err
	}

	passed := map[string]bool{}
	for e, err := range client.Pages(ctx, u.trail, audit.Entries, newestChanges(audit.Filter{ActorID: me.ID})) {
		if err != nil {
			return nil, err
		}
		if passed[e.RequestID] || !counts(catalog, &e) {
			continue
		}
		if len(passed) == maxPassed {
			return nil, fault.New(fault.NotFound, "your last %d requests are undone already; name the ID of an earlier one", maxPassed)
		}
		r, err := u.load(ctx, catalog, e.RequestID)
		if err == nil {
			err = r.checkOwn(me.ID, u.modeFlag()+u.repeatedFlags())
		}
		if err != nil || r.inEffect() {
			return r, err
		}
		passed[e.RequestID] = true
	}

	return nil, fault.New(fault.NotFound, "none of your requests has changes to undo; for the requests of an agent, use weir agent undo")
}

func newestChanges(f audit.Filter) audit.EntriesInput {
	return audit.EntriesInput{Filter: f, Order: "-sequence", Changes: true, Paging: op.Paging{Limit: op.MaxLimit}}
}

// counts reports whether a change makes its request the last one. Undos and calls without a credential, such as logins, do not.
func counts(c *op.Catalog, e *audit.Entry) bool {
	o, known := c.Lookup(e.Operation)
	if known && (o.Kind != op.KindCommand || o.Open) {
		return false
	}
	return e.RequestID != "" && canon.Peek(e.Metadata, temporal.FactRequest) == nil
}

// load returns a request with its changes and its preview, or an error if no rollback can undo any of them.
func (u *undo) load(ctx context.Context, c *op.Catalog, id string) (*request, error) {
	r := &request{id: id}
	if err := u.preview(ctx, r); err != nil {
		return nil, err
	}

	page, err := audit.Entries.Call(ctx, u.trail, newestChanges(audit.Filter{RequestID: id}))
	if err != nil && !fault.Is(err, fault.PermissionDenied) {
		return nil, err
	}

	r.changes = page.Items
	if u.seesOtherOrgs {
		selected := slices.Concat(r.preview.WouldRollback, r.preview.WouldSkip, r.preview.WouldDeny)
		r.changes = slices.DeleteFunc(r.changes, func(e audit.Entry) bool { return !slices.Contains(selected, e.ID) })
	}

	// Only the mode fields undoes the deletion of a unique constraint. The search must not pass one that is in effect.
	reasons := r.reasons()
	canUndo := func(e audit.Entry) bool {
		isSkipped := e.Operation == unique.Delete.Name && !strings.HasPrefix(reasons[string(e.ID)], temporal.RolledBackBy)

		return isReversible(c, &e) && !isSkipped
	}
	if r.inEffect() || len(r.changes) == 0 || slices.ContainsFunc(r.changes, canUndo) {
		return r, nil
	}

	newest := &r.changes[0]
	why := cmp.Or(reasons[string(newest.ID)], newest.Operation+" cannot be rolled back")
	return nil, fault.New(fault.RollbackFailed, "the request %s cannot be undone: %s; to undo an earlier one, name its ID", id, why)
}

func isReversible(c *op.Catalog, e *audit.Entry) bool {
	o, known := c.Lookup(e.Operation)
	_, declared := c.Entity(e.Entity)
	return known && o.Undo.Reversible() && declared
}

// inEffect reports whether a rollback would undo changes of the request, or fail at them.
func (r *request) inEffect() bool { return hasEffect(&r.preview) }

func hasEffect(preview *temporal.Outcome) bool {
	return len(preview.WouldRollback)+len(preview.WouldDeny) > 0
}

// checkOwn returns an error if the rollback would also undo a change of another principal. Callers choose the IDs of their requests, so
// a principal that sees one in the audit trail can use it again. The suggested commands get the flags.
func (r *request) checkOwn(caller urn.ID, flags string) error {
	for _, e := range r.changes {
		if e.ActorID != caller && !references.IsCascaded(&e.Entry) && slices.Contains(r.preview.WouldRollback, e.ID) {
			const format = "%s has also made changes with the ID of your last request; to undo those too, run " +
				"weir undo %s%s; to undo only yours, use weir rollback create%[3]s --entry-id"

			return fault.New(fault.RollbackFailed, format, e.ActorID, r.id, flags)
		}
	}
	return nil
}

// reasons returns why entries would not be rolled back, by their IDs.
func (r *request) reasons() map[string]string {
	reasons := map[string]string{}
	for _, why := range r.preview.Reasons {
		reasons[string(why.TraceID)] = why.Detail
	}
	return reasons
}

// describe returns the request and its changes for people.
func (r *request) describe() string {
	text := "request " + output.Clean(r.id)
	if len(r.changes) == 0 {
		return text + "\n"
	}

	reasons := r.reasons()
	rows := [][]string{{"OPERATION", "TYPE", "ID", "UNDO"}}
	for _, e := range r.changes[:min(len(r.changes), maxShown)] {
		undo := "no: " + cmp.Or(withoutAdvice(reasons[string(e.ID)]), "it has nothing to undo by itself")
		if slices.Contains(r.preview.WouldRollback, e.ID) {
			undo = "yes"
		}
		kind := output.Clean(e.TargetType)
		if canon.Peek(e.Metadata, objects.FactOriginal) != nil {
			kind += " (draft)"
		}
		rows = append(rows, []string{output.Clean(e.Operation), kind, output.Clean(string(e.TargetID)), output.Clean(undo)})
	}

	text += fmt.Sprintf(" at %s\n\n%s", output.Clean(r.changes[0].Timestamp), output.Columns(rows))
	if more := int(r.preview.EntryCount) - maxShown; more > 0 && r.preview.HasMore {
		text += "and at least " + count(more, "more change") + "\n"
	} else if more > 0 {
		text += "and " + count(more, "more change") + "\n"
	}
	return text + "\n"
}

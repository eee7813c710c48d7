package temporal

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// An edit is an update of an object or a file, or the upload of a new file. Its author can undo it with the level write, together
// with the rest of its request: the changes of one request may be valid only together.

var (
	onlyWhole = fault.Reason("edit-whole-request", "with the level write you can undo only all changes of your own request, at most 500 objects, in one call and in the mode strict; "+
		"name it with request_id, without content_only and other filters, or ask a principal with the admin level")
	onlyByHost = fault.Reason("edit-by-host", "a host has made this change for you, so you can undo it only through a host; use its application, or ask the owner")
)

// errPartOfRequest undoes an attempt that has rolled back an edit without the rest of its request.
var errPartOfRequest = errors.New("temporal: an edit needs the rest of its request")

// edits is the state with which a call checks that it undoes edits only as a whole request.
type edits struct {
	// objects are the objects whose edits the caller undoes with the level write.
	objects map[target]bool
	// ofAgents are the objects whose edits by its agents the caller undoes with the level write. They need no whole request.
	ofAgents map[target]bool
	// results has the error of each denied entry by its sequence, and nil for the others that are or will be undone.
	results map[uint64]error
	// firstAttempt has the results of an attempt that ended with errPartOfRequest. The second one denies all edits.
	firstAttempt map[uint64]error
}

// findOwnChanges returns the caller's changes in the selected request, or in the request of the selected entry, oldest first. It
// returns none if one call cannot undo them all. Unlike the selection, it ignores the filters of the input and the organization of the call.
// Each merge of a request is valid by itself, so a step that undoes only merges needs only their changes.
func (in *CreateInput) findOwnChanges(v *op.View) (sequences []uint64) {
	if !feature.EditorUndo.Enabled(v) || v.Caller.Agent != nil || in.Mode == Overwrite {
		return nil
	}

	merges := in.mergesOfStep(v.Now)
	filter, belongs := in.wholeRequest(v)
	if belongs == nil || in.Cursor != "" && merges == nil {
		return nil
	}

	filter.ActorID, filter.Outcome = v.Caller.ID, chain.OK
	var rest uint64
	more := true
	for pages := 0; more && pages < maxPages && len(sequences) <= maxLooked; pages++ {
		rest, more = audit.Walk(v, filter, rest, true, func(e *chain.Entry) bool {
			inStep := merges == nil || slices.Contains(merges, e.Revision)
			if inStep && belongs(e) && isChange(v.Catalog, e) && !isSideEffect(v.Catalog, e) && partOf(e) != follower {
				sequences = append(sequences, e.Sequence)
			}
			return len(sequences) <= maxLooked
		})
	}

	if more || len(sequences) > maxLooked {
		return nil
	}

	slices.Reverse(sequences)
	return sequences
}

// wholeRequest returns a filter and a condition for the entries of the request that the input refers to; a nil condition if there is none.
func (in *CreateInput) wholeRequest(v *op.View) (audit.Filter, func(*chain.Entry) bool) {
	id := in.RequestID
	if sequence, found := audit.SequenceOf(v.Now, in.EntryID); found {
		root, _ := audit.EntryAt(v.Now, sequence)
		if root.ActorID != v.Caller.ID {
			return audit.Filter{}, nil
		}
		id = root.RequestID
		if !linksEntries(id) {
			at := audit.TimeAt(v.Now, root.Revision)
			return audit.Filter{Since: at, Until: at}, func(e *chain.Entry) bool { return e.Revision == root.Revision }
		}
	}
	if !linksEntries(id) {
		return audit.Filter{}, nil
	}
	return audit.Filter{RequestID: id}, func(e *chain.Entry) bool { return !undoesRequest(v.Now, e, id) }
}

// linksEntries reports whether all entries of a request have this ID. A digest differs in each of them, unless it is a pseudonym.
func linksEntries(requestID string) bool {
	if strings.HasPrefix(requestID, pseudonym.Prefix) {
		return true
	}
	return requestID != "" && !strings.HasPrefix(requestID, audit.DigestPrefix)
}

// isSideEffect reports whether an entry of a reversible command is about a record that no rollback restores.
func isSideEffect(c *op.Catalog, e *chain.Entry) bool {
	o, known := c.Lookup(e.Operation)
	_, declared := c.Entity(e.Entity)
	return known && o.Undo.Reversible() && !declared
}

// decideAsEditor decides whether the caller could undo an entry by an edit. It has no opinion unless the entry is an edit of the
// caller. e may be nil.
func (r *rollback) decideAsEditor(t target, e *chain.Entry) op.Decision {
	if !feature.EditorUndo.Enabled(r.tx) || e == nil || e.Entity != op.EntityObject {
		return op.Decision{}
	}

	if e.ActorID != r.tx.Caller.Actor() || fact(e, op.FactOnBehalfOf) != "" {
		return op.Decision{}
	}

	state.Charge(r.tx, conflictWork)
	before, existed := t.outline(r.tx.Past(e.Revision - 1))
	after, _ := t.outline(r.tx.Past(e.Revision))
	var action string
	switch wasActive := existed && !before.Ended; {
	case after.Ended:
		return op.Decision{}
	case wasActive && sameHolder(&before, &after) && before.OrgID == after.OrgID && before.Version != after.Version:
		action = "update"
	case !wasActive && fact(e, objects.FactParent) != "":
		action = "delete"
	default:
		return op.Decision{}
	}
	write := []op.Right{{Target: t.opTarget(), Level: op.Write}}
	if d := t.decide(r.view, "rollback", write); !d.Allowed {
		return d
	}
	return t.decide(r.view, action, write)
}

// admitEdit returns an error unless this call may undo an edit for which the caller has only the level write.
func (r *rollback) admitEdit(t target, e *chain.Entry) error {
	if e.ImpersonatorID != "" && r.tx.Caller.Host == "" {
		return denial(t.opTarget(), onlyByHost)
	}
	if _, own := slices.BinarySearch(r.in.OwnChanges, e.Sequence); !own || r.in.Mode == Overwrite {
		return denial(t.opTarget(), onlyWhole)
	}
	if r.edits.firstAttempt != nil {
		return cmp.Or(r.edits.firstAttempt[e.Sequence], denial(t.opTarget(), onlyWhole))
	}
	r.edits.objects[t] = true
	return nil
}

// undoesEdit reports whether a step counts as the caller's own update of an object, or as its deletion of a file. Otherwise an editor
// could have its agent make a change, and revert it later although a contract or a hook forbids that.
func (r *rollback) undoesEdit(s *step, ends bool) bool {
	if r.edits.objects[s.target] {
		return true
	}
	return r.edits.ofAgents[s.target] && !s.before.Ended && (!ends || objects.Granting(r.tx, s.id) != s.id)
}

// checkWhole returns errPartOfRequest if the call has undone an edit, and another change of its request is still in effect.
func (r *rollback) checkWhole() error {
	if !slices.ContainsFunc(r.done, func(s *step) bool { return r.edits.objects[s.target] }) {
		return nil
	}
	for _, sequence := range r.in.OwnChanges {
		if err, planned := r.edits.results[sequence]; !planned || err != nil {
			return errPartOfRequest
		}
	}
	return nil
}

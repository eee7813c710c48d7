package temporal

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// The node that receives a rollback adds the findings of this file. They can name paths, which a stored result must
// not.

// maxConflictFindings is the number of objects whose conflicts get a finding.
const maxConflictFindings = 20

// MayHaveFindings is the precondition of Findings.
func MayHaveFindings(call op.Applied) bool {
	has := func(list string) bool { return len(canon.Peek(call.Output, list)) > len("[]") }
	if has("denied") || has("would_deny") || call.ID("scope_id") != "" {
		return true
	}

	// The changes of a request or an actor are whole commands.
	mode, _ := call.Input.Get("mode")

	return mode.Text != Fields && call.ID("entry_id") != "" && (has("rolled_back") || has("would_rollback"))
}

// Findings returns the paths of the conflicts in the mode fields, and otherwise what that mode would do better.
func Findings(v *op.View, in CreateInput, out Outcome) (found []op.GuardFinding) {
	if in.AllData {
		all := *v
		all.Caller.AllData = true
		v = &all
	}

	if in.selectsScope() && !selectsAllObjects(v, &in) {
		found = append(found, op.GuardFinding{
			Code: "visible-only", Pointer: "/scope_id",
			Detail: "only the objects that you can read now go back: others stay as they are, even if their owners have " +
				"deleted or unshared them since, or if one batch has changed them together with yours",
			Fix: "an owner of the organization can put back all of its objects with content_only",
		})
	}

	if in.Mode == Fields {
		return append(found, conflictFindings(v, &in, &out)...)
	}

	if splitsCommand(v, &in, &out) {
		found = append(found, op.GuardFinding{
			Code: "command-split", Pointer: "/mode",
			Detail: "the rollback undoes only a part of a command, such as one side of a transfer in a batch",
			Fix:    "use the mode fields, which undoes each command whole; if this rollback has run, undo it first",
		})
	}

	if feature.FieldUndo.Enabled(v.Now) && slices.ContainsFunc(out.Reasons, mayYieldToFields) {
		found = append(found, op.GuardFinding{
			Code: "whole-objects", Pointer: "/mode",
			Detail: "this mode restores whole objects, so it keeps those that have later changes or hidden fields",
			Fix:    useFields,
		})
	}

	return found
}

// selectsAllObjects reports whether the caller of a rollback sees the changes of all objects of the selected scope.
func selectsAllObjects(v *op.View, in *CreateInput) bool {
	id, _ := tenancy.OrgOf(v.Now, in.ScopeID)

	return in.ContentOnly && id != "" && org.IsOwner(v.Now, id, v.Caller.ID, v.Time)
}

const useFields = "use the mode fields to undo only the changed fields, and to keep the others"

// mayYieldToFields reports whether the mode fields can undo entries that are denied for a reason.
func mayYieldToFields(why Reason) bool {
	reasons := []string{fmt.Sprintf(changedSince, op.EntityObject), partlyRead, onlyWhole, op.HasHiddenPaths}

	return why.Entity == op.EntityObject && slices.ContainsFunc(reasons, why.is)
}

// is reports whether a reason has a code, before or after Outcome.Explain.
func (why Reason) is(code string) bool { return fault.Explain(why.Detail) == fault.Explain(code) }

// entriesOf returns the entries with some IDs, each list newest first.
func entriesOf(v *op.View, lists ...[]urn.ID) (entries []*chain.Entry) {
	var finder audit.Finder
	for _, id := range slices.Concat(lists...) {
		if e, ok := finder.Find(v.Now, id); ok {
			entries = append(entries, e)
		}
	}

	return entries
}

// splitsCommand reports whether an outcome undoes a change of an object, and keeps another one of the same command that
// the caller sees.
func splitsCommand(v *op.View, in *CreateInput, out *Outcome) bool {
	if len(out.Denied)+len(out.WouldDeny) == 0 && in.EntryID == "" && in.ScopeID == "" {
		return false
	}

	undone := entriesOf(v, out.RolledBack, out.WouldRollback)
	denied := entriesOf(v, out.Denied, out.WouldDeny)
	isUndone := map[uint64]bool{}
	isDenied := map[uint64]bool{}
	for _, e := range undone {
		isUndone[e.Sequence] = true
	}

	for _, e := range denied {
		isDenied[e.Sequence] = true
	}

	s := newSelector(v, &request{CreateInput: *in})
	examined := map[commandKey]bool{}

	return slices.ContainsFunc(slices.Concat(denied, undone), func(e *chain.Entry) (splits bool) {
		key := keyOf(e, false)
		if e.Entity != op.EntityObject || audit.IsRow(e) || examined[key] {
			return false
		}

		examined[key] = true
		eachSibling(v, e, func(other *chain.Entry) bool {
			if other.Entity != op.EntityObject || keyOf(other, false) != key || partOf(other) == follower {
				return true
			}

			if isDenied[other.Sequence] || s.followsRoot(other) || !s.sees(other) {
				return true
			}

			// The other steps of a large rollback undo the rest of its selection.
			follows := s.in.isStep() && s.matches(other)
			stays := !isUndone[other.Sequence] && !follows && isInEffect(v, other)
			splits = stays != isDenied[e.Sequence]

			return !splits
		})

		return splits
	})
}

// conflictFindings names the paths of the first objects whose fields have changed since.
func conflictFindings(v *op.View, in *CreateInput, out *Outcome) (found []op.GuardFinding) {
	var conflicting []urn.ID
	for _, why := range out.Reasons {
		isNew := !slices.Contains(conflicting, why.TargetID) && len(conflicting) < maxConflictFindings
		if isNew && why.is(fieldChanged) {
			conflicting = append(conflicting, why.TargetID)
		}
	}

	if len(conflicting) == 0 {
		return nil
	}

	entries := entriesOf(v, out.WouldRollback, out.WouldDeny, out.Denied)
	slices.SortFunc(entries, func(a, b *chain.Entry) int { return int(b.Sequence) - int(a.Sequence) })
	for _, id := range conflicting {
		own := slices.DeleteFunc(slices.Clone(entries), func(e *chain.Entry) bool { return e.TargetID != id })
		if paths := conflictsOf(v, in, id, own); len(paths) > 0 {
			found = append(found, op.GuardFinding{
				Code:   "field-conflict",
				Detail: string(id) + " has later changes of " + strings.Join(paths, ", "),
				Fix:    "undo these first, or set the fields yourself",

				ObjectID: id,
				Paths:    &paths,
			})
		}
	}

	return found
}

// conflictsOf returns the paths at which the first of some entries about an object conflicts, if the caller reads it.
func conflictsOf(v *op.View, in *CreateInput, id urn.ID, entries []*chain.Entry) []string {
	h, exists := objects.Find(v.Now, id)
	if !exists || !objects.HasReadScope(v, id) || !objects.MayRead(v, id) {
		return nil
	}

	revert := objects.NewRevert(v, h)
	revert.WasSettled = target{objects.Past, id}.settledAt(v.Now, newestEntry)

	past := func(revision uint64, read func(state.View)) { v.AtRevision(revision, read) }
	var commands [][]objects.RevertedChange
	for i, e := range entries {
		if i > 0 && entries[i-1].Revision == e.Revision {
			continue
		}

		ofCommand := slices.DeleteFunc(slices.Clone(entries[i:min(i+2, len(entries))]), func(other *chain.Entry) bool {
			return other.Revision != e.Revision
		})
		commands = append(commands, []objects.RevertedChange{changeIn(v.Now, past, revert, ofCommand, in.ContentOnly)})
	}

	results, _ := objects.PreviewReverts(v, commands) // the outcome is complete without the paths
	for _, blocked := range results {
		if paths := blocked.Paths(); len(paths) > 0 {
			return paths
		}
	}

	return nil
}

package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The referrers of a deleted object return after the steps. That is too late for one that has a step of its own,
// because the same command has changed it. So its deletion by the cascade is undone first, like a selected command.

// addCascadedDeletions puts these deletions before the planned commands.
func (r *rollback) addCascadedDeletions() {
	waiting := map[urn.ID]bool{}
	seen := map[urn.ID]bool{}
	for _, c := range r.planned {
		for _, change := range c.changes {
			id := change.target.id
			isPlanned := c.refusal == nil && !c.isUnchecked && r.reverts[id] != nil && change.Action != "create"
			if isPlanned && !seen[id] && r.reverts[id].IsDeleted() && !references.IsCascaded(change.Entry) &&
				objects.DeletedBy(r.tx, id, op.System) {
				waiting[id] = true
			}

			seen[id] = true
		}
	}

	var deletions []*command
	left := maxLooked
	for _, root := range r.planned {
		if root.refusal != nil || root.isUnchecked {
			continue
		}

		for _, change := range root.changes {
			for _, e := range r.cascadedBy(change.Entry, waiting, &left) {
				root.hasReferrers = true
				deletions = append(deletions, r.cascadedDeletion(e))
			}
		}
	}

	r.planned = slices.Concat(deletions, r.planned)
}

// cascadedBy returns the deletions of waiting objects by the cascade of an entry, and removes these from waiting. It
// reads at most *left entries, which it counts down.
func (r *rollback) cascadedBy(root *chain.Entry, waiting map[urn.ID]bool, left *int) (found []*chain.Entry) {
	if len(waiting) == 0 || !r.mayHaveReferrers(root) {
		return nil
	}

	for sequence := range r.cascadedEntries(root, root.Sequence) {
		if *left == 0 || len(waiting) == 0 {
			break
		}

		*left--
		state.Charge(r.tx, entryWork)
		e := state.OrZero(audit.EntryAt(r.tx, sequence))
		if waiting[e.TargetID] && r.isLastCascaded(e) {
			delete(waiting, e.TargetID)
			found = append(found, e)
		}
	}

	return found
}

// isLastCascaded reports whether an entry is the deletion by a cascade after which its object has not returned.
func (r *rollback) isLastCascaded(e *chain.Entry) bool {
	h := state.OrZero(objects.Find(r.tx, e.TargetID))

	return references.IsCascaded(e) && e.Action == "delete" && h.Version == numberFact(e, "after_version")
}

// cascadedDeletion returns the command for such an entry. If it is refused, the referrer returns after the steps.
func (r *rollback) cascadedDeletion(e *chain.Entry) *command {
	key := keyOf(e, true)
	change := selectedChange{Entry: e, target: target{objects.Past, e.TargetID}}

	return &command{key: key, changes: []selectedChange{change}, isAhead: true, refusal: r.lessons.refused[key]}
}

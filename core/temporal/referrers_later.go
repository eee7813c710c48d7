package temporal

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/state"
)

// One step of a large undo can reverse the restore of an object, and a later step its deletion. The object is deleted
// in between, with a cascade of its own. So in the mode fields, the undo of a deletion also restores the referrers of
// the later deletions that a rollback has made or undone, and of the one from which it restores the object.

// maxLaterCascades is the number of later deletions of one object that are examined, the newest first.
const maxLaterCascades = 16

// mayHaveReferrers reports whether an entry is a deletion whose undo in a mode can restore referrers.
func mayHaveReferrers(v state.View, past pastReader, mode string, e *chain.Entry) bool {
	if references.HasCascade(v, e) {
		return true
	}

	mayDelete := e.Action == "delete" || isRollback(e)
	if mode != Fields || !mayDelete || len(references.LaterRoots(v, e, newestEntry, 1)) == 0 {
		return false
	}

	isActiveAt := func(revision uint64) (isActive bool) {
		past(revision, func(then state.View) {
			isActive = state.OrZero(objects.Find(then, e.TargetID)).Lifecycle == objects.Active
		})

		return isActive
	}

	return isActiveAt(e.Revision-1) && !isActiveAt(e.Revision)
}

func (s *selector) mayHaveReferrers(e *chain.Entry) bool {
	past := func(revision uint64, read func(state.View)) { s.view.AtRevision(revision, read) }

	return mayHaveReferrers(s.view.Now, past, s.in.Mode, e)
}

func (r *rollback) mayHaveReferrers(e *chain.Entry) bool {
	return mayHaveReferrers(r.tx, r.readPast, r.in.Mode, e)
}

// readPast is the pastReader of a command.
func (r *rollback) readPast(revision uint64, read func(state.View)) { read(r.tx.Past(revision)) }

// laterRoots returns the sequences of the deletions between a root and its undo whose referrers return with it.
func (r *rollback) laterRoots(root *chain.Entry) (sequences []uint64) {
	if len(references.LaterRoots(r.tx, root, newestEntry, 1)) == 0 {
		return nil
	}

	back := lookback{target: target{objects.Past, root.TargetID}}
	undoneAt := r.tx.Revision()
	if by, _ := back.undoneBy(r.tx, root.Sequence, root.Action); by != nil { // the plan has reported too many
		undoneAt = by.Revision
	}

	versionAt := func(revision uint64) uint64 {
		return state.OrZero(objects.Find(r.tx.Past(revision), root.TargetID)).Version
	}
	for _, e := range references.LaterRoots(r.tx, root, undoneAt, maxLaterCascades) {
		isPruned := e.Sequence == 0
		if !isPruned && (isRollback(e) || !isInEffect(r.view, e) || versionAt(e.Revision) == versionAt(undoneAt-1)) {
			sequences = append(sequences, e.Sequence)
		}
	}

	return sequences
}

// cascadedEntries returns the sequences of the entries that the undo of a root examines for referrers, in their order.
// It begins after a sequence.
func (r *rollback) cascadedEntries(root *chain.Entry, after uint64) iter.Seq[uint64] {
	parents := []uint64{root.Sequence}
	if r.in.Mode == Fields {
		parents = append(parents, r.laterRoots(root)...)
	}

	return func(yield func(uint64) bool) {
		for {
			var heads []uint64
			for _, parent := range parents {
				for child := range audit.LaterChildren(r.tx, parent, after) {
					heads = append(heads, child)
					break
				}
			}

			if len(heads) == 0 {
				return
			}

			after = slices.Min(heads)
			if !yield(after) {
				return
			}
		}
	}
}

package audit

import (
	"sort"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
)

// RevisionAt returns the newest revision whose time is not after t, or 0 if there is none
// or it was pruned. It uses the audit trail, so it is exact for all changes that are
// recorded there.
func RevisionAt(v state.View, t state.Time) uint64 {
	at := t.String()
	n := last(v, func(r *row) bool { return chain.Text(r.Entry, "timestamp") <= at })
	if b := base(v); n == b.Size {
		if b.Timestamp <= at {
			return b.Revision
		}
		return 0
	}
	return load(v, n).Revision
}

// TimeAt returns the time of a revision, which is the time of the newest entry up to it, or
// 0 if there is none or it was pruned.
func TimeAt(v state.View, revision uint64) state.Time {
	n := SizeAt(v, revision)
	b := base(v)
	if n == b.Size && (n == 0 || revision < b.Revision) {
		return 0
	}
	text := b.Timestamp
	if n > b.Size {
		text = chain.Text(load(v, n).Entry, "timestamp")
	}
	return storedTime(text)
}

// maxSkipped is the number of damaged entries in a row that TimeNear skips.
const maxSkipped = 100

// TimeNear is TimeAt without the entries that are damaged, so that the compliance checks can still read a revision and report them.
// Commands must use TimeAt, because replicas have different damage.
func TimeNear(v state.View, revision uint64) (at state.Time) {
	if state.CatchDamage(func() { at = TimeAt(v, revision) }) == nil {
		return at
	}
	first := uint64(1)
	_ = state.CatchDamage(func() { first = base(v).Size + 1 }) // without the base, pruned entries count as damaged
	sort.Search(int(head(v).Sequence+1-first), func(i int) bool {
		entryRevision, entryTime := intactUpTo(v, first+uint64(i))
		if entryRevision > revision {
			return true
		}
		at = max(at, entryTime)
		return false
	})
	return at
}

// intactUpTo returns the revision and the time of an entry, or of the nearest one before it that is not damaged; 0 if there is none.
func intactUpTo(v state.View, sequence uint64) (revision uint64, at state.Time) {
	for skipped := range min(sequence, maxSkipped) {
		damage := state.CatchDamage(func() {
			r := load(v, sequence-skipped)
			revision, at = r.Revision, storedTime(chain.Text(r.Entry, "timestamp"))
		})
		if damage == nil {
			return revision, at
		}
	}
	return 0, 0
}

// SizeAt returns the number of entries up to a revision. The view must be of the newest
// state.
func SizeAt(v state.View, revision uint64) uint64 {
	return last(v, func(r *row) bool { return r.Revision <= revision })
}

// HashAt returns the hash of the last entry up to a revision, or false if later entries were pruned too. The view must be of the
// newest state.
func HashAt(v state.View, revision uint64) (hash [32]byte, known bool) {
	n, pruned := SizeAt(v, revision), base(v)
	if n > pruned.Size {
		return chain.Hash(load(v, n).Entry), true
	}
	return pruned.Hash, pruned.Revision <= revision
}

// last returns the sequence of the last entry for which passes is true, by binary search,
// or the sequence of the last pruned entry if there is none. Revisions, times and ids never
// decrease along the trail.
func last(v state.View, passes func(r *row) bool) uint64 {
	b := base(v).Size
	return b + uint64(sort.Search(int(head(v).Sequence-b), func(i int) bool { return !passes(load(v, b+uint64(i)+1)) }))
}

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

// SizeAt returns the number of entries up to a revision. The view must be of the newest
// state.
func SizeAt(v state.View, revision uint64) uint64 {
	return last(v, func(r *row) bool { return r.Revision <= revision })
}

// last returns the sequence of the last entry for which passes is true, by binary search,
// or the sequence of the last pruned entry if there is none. Revisions, times and ids never
// decrease along the trail.
func last(v state.View, passes func(r *row) bool) uint64 {
	b := base(v).Size
	return b + uint64(sort.Search(int(head(v).Sequence-b), func(i int) bool { return !passes(load(v, b+uint64(i)+1)) }))
}

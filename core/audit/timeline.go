package audit

import (
	"sort"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
)

// Timeline finds the entries of many times in one view of the newest state. Each search begins at the result of the
// previous one, so times that are close together need a few reads each, however long the trail is.
type Timeline struct {
	v    state.View
	base prunedBase
	size uint64
	// near is the result of the previous search.
	near uint64
	// stamps caches the entries that were read last, by the remainder of their sequence.
	stamps [32]stamp
}

// stamp is the part of an entry that a search compares.
type stamp struct {
	sequence, revision uint64
	timestamp          string
}

// NewTimeline returns a Timeline for a view that does not change.
func NewTimeline(v state.View) *Timeline {
	b := base(v)
	return &Timeline{v: v, base: b, size: max(head(v).Sequence, b.Size), near: b.Size}
}

// SizeAt returns the number of entries up to a time, like SizeAt(v, RevisionAt(v, at)).
func (t *Timeline) SizeAt(at state.Time) uint64 {
	text := at.String()
	n := t.last(func(s *stamp) bool { return s.timestamp <= text })

	var revision uint64
	if n > t.base.Size {
		revision = t.stampOf(n).revision
	} else if t.base.Timestamp <= text {
		revision = t.base.Revision
	}
	return t.last(func(s *stamp) bool { return s.revision <= revision })
}

// last is like the function last, but uses an exponential search.
func (t *Timeline) last(passes func(s *stamp) bool) uint64 {
	isBefore := func(n uint64) bool { return n == t.base.Size || (n <= t.size && passes(t.stampOf(n))) }

	// The steps double until the result is in [low, high).
	low, high := t.near, t.near+1
	for step := uint64(1); !isBefore(low); step *= 2 {
		high = low
		low -= min(step, low-t.base.Size)
	}
	for step := uint64(1); isBefore(high); step *= 2 {
		low = high
		high = min(high+step, t.size+1)
	}

	t.near = low + uint64(sort.Search(int(high-low-1), func(i int) bool { return !isBefore(low + uint64(i) + 1) }))
	return t.near
}

func (t *Timeline) stampOf(sequence uint64) *stamp {
	s := &t.stamps[sequence%uint64(len(t.stamps))]
	if s.sequence != sequence {
		r := load(t.v, sequence)
		*s = stamp{sequence: sequence, revision: r.Revision, timestamp: chain.Text(r.Entry, "timestamp")}
	}
	return s
}

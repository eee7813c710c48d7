package backfill

import (
	"iter"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Turns selects unfinished work so that organizations take turns, and the builds of each one do too. The zero value is
// ready.
type Turns struct {
	org urn.ID
	// last has the key of the build that each organization continued last.
	last map[urn.ID]key.Key
}

// Queue describes a table or an index of unfinished work. Its keys begin with the organization, as a string.
type Queue[W any] struct {
	Space key.Space
	Scan  func(v state.View, r state.Range) iter.Seq[*W]
	// Place returns the organization and the key of a row.
	Place func(w *W) (urn.ID, key.Key)
}

// Next returns the work whose turn it is; false if there is none.
func (q Queue[W]) Next(v state.View, t *Turns) (*W, bool) {
	all := state.Range{Prefix: state.Key(q.Space)}
	next, ok := state.First(q.Scan(v, all))
	if !ok {
		t.last = nil
		return nil, false
	}

	_, all.After = key.Prefix(state.Key(q.Space, string(t.org)))
	if w, ok := state.First(q.Scan(v, all)); ok {
		next = w
	}

	t.org, _ = q.Place(next)
	later := state.Range{Prefix: state.Key(q.Space, string(t.org)), After: t.last[t.org]}
	if w, ok := state.First(q.Scan(v, later)); ok {
		next = w
	}

	if t.last == nil {
		t.last = map[urn.ID]key.Key{}
	}

	_, t.last[t.org] = q.Place(next)

	return next, true
}

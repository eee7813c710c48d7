package audit

import (
	"math"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// iterator returns the entries that can match a filter, in order of sequence. Indexed
// entries are found through the node's index, the others are read one by one, so the result
// does not depend on how far the index is.
type iterator struct {
	v          state.View
	descending bool
	index      op.IndexReader
	lists      intersection
	// from is the next sequence to read, and to the last one.
	from, to uint64
	// steps is the number of index steps that are left.
	steps int
	rows  *state.Rows[row]
	// end is the last sequence that rows may return.
	end uint64
	// window is set if to is the end of the page, and not of the list.
	window bool
	// limit is the number of entries that a page reads.
	limit int
}

// The limits of one page: the number of entries that are read, and the number of index
// steps. A page can be short or empty although there are more entries.
const (
	maxScan  = 2000
	maxSteps = 20_000
)

// begin returns an iterator over the entries low..high. It must be closed.
func begin(v *op.View, m *match, low, high uint64, descending bool) *iterator {
	w := &iterator{v: v.Now, descending: descending, from: low, to: high, steps: maxSteps, limit: maxScan}
	if descending {
		w.from, w.to = high, low
	}
	if v.AuditIndex != nil {
		w.index = v.AuditIndex.Reader()
		w.lists = m.postings(w.index)
	}
	return w
}

// hidden reports whether a target is an object that the caller cannot see, or that does not exist.
func (t *trail) hidden(target urn.ID) bool {
	return urn.IsValid(target, urn.PrefixObject) && t.v.Caller.ID != "" && !t.all() &&
		!t.v.Decide("read", op.Read, op.Object(target)).Visible && !t.audits(op.Object(target))
}

// list is walk for a list that the caller receives. If the target is hidden, each page covers maxCount entries of
// the trail, so its end does not depend on the number of entries about the target.
func (t *trail) list(m *match, f *Filter, after uint64, descending bool) *iterator {
	w := t.walk(m, f, after, descending)
	if !t.hidden(f.TargetID) {
		return w
	}
	w.steps, w.limit = math.MaxInt, maxCount+1
	last := w.from + maxCount - 1
	switch {
	case descending:
		last, w.to = max(w.from, maxCount)-maxCount+1, max(w.to, Before(t.v.Now, f.Since)+1)
	case f.Until != 0:
		w.to = min(w.to, Before(t.v.Now, f.Until+1))
	}
	w.window = w.isAfter(w.to, last)
	if w.window {
		w.to = last
	}
	return w
}

func (w *iterator) close() {
	w.closeRows()
	if w.index != nil {
		w.index.Close()
	}
}

func (w *iterator) closeRows() {
	if w.rows != nil {
		w.rows.Close()
		w.rows = nil
	}
}

// isAfter reports whether sequence n comes after end in the direction of the iterator.
func (w *iterator) isAfter(n, end uint64) bool {
	if w.descending {
		return n < end || n == 0
	}
	return n > end
}

// next returns the next entry. more is false at the end. If more is true and r is nil, the
// index steps or the window of the page are used up, and the next page starts at from.
func (w *iterator) next() (r *row, more bool) {
	for !w.isAfter(w.from, w.to) {
		if w.rows == nil && len(w.lists) > 0 && w.from <= w.index.Indexed() {
			if w.steps <= 0 {
				return nil, true
			}
			if r, ok := w.seek(); ok {
				return r, true
			}
			continue
		}
		if r, ok := w.scan(); ok {
			return r, true
		}
	}
	if w.window {
		w.from = w.to
		w.advance()
	}
	return nil, w.window
}

// seek takes one step in the index.
func (w *iterator) seek() (*row, bool) {
	n, agreed, err := w.lists.seek(w.from, w.descending, &w.steps)
	switch {
	case err != nil:
		w.lists = nil // continue without the index
	case n == 0 && w.descending:
		w.from = 0
	case n == 0 || n > w.index.Indexed():
		w.from = w.index.Indexed() + 1
	case !agreed || w.isAfter(n, w.to):
		w.from = n
	default:
		w.from = n
		w.advance()
		return load(w.v, n), true
	}
	return nil, false
}

// scan reads the next entry that is not in the index, or any entry if there is no index.
func (w *iterator) scan() (*row, bool) {
	if w.rows == nil {
		w.end = w.to
		if w.descending && len(w.lists) > 0 {
			w.end = max(w.to, w.index.Indexed()+1)
		}
		r := state.Range{Prefix: state.Key(key.Audit), Reverse: w.descending}
		if w.descending {
			r.After = state.Key(key.Audit, w.from+1)
		} else {
			r.After = state.Key(key.Audit, w.from-1)
		}
		w.rows = entries.Open(w.v, r)
	}
	if w.rows.Next() && !w.isAfter(w.rows.Row().Sequence, w.end) {
		r := w.rows.Row()
		w.from = r.Sequence
		w.advance()
		return r, true
	}
	w.closeRows()
	w.from = w.end
	w.advance()
	return nil, false
}

// advance moves to the next sequence.
func (w *iterator) advance() {
	if w.descending {
		w.from--
	} else {
		w.from++
	}
}

// done returns the last sequence that was processed.
func (w *iterator) done() uint64 {
	if w.descending {
		return w.from + 1
	}
	return w.from - 1
}

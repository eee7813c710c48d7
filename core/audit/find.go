package audit

import (
	"iter"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// link connects an entry to a parent that the caller named. Entries of one command need no
// links, since they are adjacent.
type link struct {
	Parent uint64 `cbor:"1,keyasint"`
	Child  uint64 `cbor:"2,keyasint"`
}

var links = state.NewTable(state.Spec[link]{
	Space: key.AuditLink,
	Key:   func(l *link) key.Key { return state.Key(key.AuditLink, l.Parent, l.Child) },
	Trail: true,
})

// Size returns the number of entries in the newest state.
func Size(v state.View) uint64 { return head(v).Sequence }

// Bytes returns the canonical bytes of an existing entry.
func Bytes(v state.View, sequence uint64) []byte { return load(v, sequence).Entry }

// Each calls fn for each existing entry from..to. The bytes are valid only during the call.
func Each(v state.View, from, to uint64, fn func(sequence uint64, entry []byte)) {
	rows := entries.Open(v, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, from-1)})
	defer rows.Close()
	for r := (row{}); rows.Next(); fn(r.Sequence, r.Entry) {
		r.read(rows.Raw())
		if r.Sequence > to {
			return
		}
	}
}

// EntryAt returns the entry with a sequence. Like Walk, Search and After, it resolves the pseudonyms of a changed target. The view
// must be of the newest state: a transaction, or Now of an op.View.
func EntryAt(v state.View, sequence uint64) (*chain.Entry, bool) {
	r, ok := entries.Get(v, state.Key(key.Audit, sequence))
	if !ok {
		return nil, false
	}
	return parseNamed(r), true
}

// SequenceOf returns the sequence of the entry with an id. Ids increase along the trail, so
// a binary search finds it without an index. The view must be of the newest state.
func SequenceOf(v state.View, id urn.ID) (sequence uint64, found bool) {
	if !urn.IsValid(id, urn.PrefixAudit) {
		return 0, false
	}
	n := last(v, func(r *row) bool { return idOf(r) < id }) + 1
	r, ok := entries.Get(v, state.Key(key.Audit, n))
	return n, ok && idOf(r) == id
}

// Finder finds many entries by their IDs. Each search starts before the previous result, so a list with the newest
// entry first costs about one read for each, however long the trail is. The zero value is ready for use.
type Finder struct{ previous uint64 }

// Find returns the entry with an ID. The view must be of the newest state.
func (f *Finder) Find(v state.View, id urn.ID) (*chain.Entry, bool) {
	// The entry is between low and high. The steps double until they have passed it, and then the range is halved.
	low := base(v).Size
	high := head(v).Sequence + 1
	at := max(f.previous, 1) - 1
	for step := uint64(1); high-low > 1; step *= 2 {
		if at <= low || at >= high {
			at = low + (high-low)/2
			step = 0
		}

		r := load(v, at)
		switch found := idOf(r); {
		case found == id:
			f.previous = at
			return parseNamed(r), true
		case found < id:
			low = at
			at += step
		default:
			high = at
			at -= min(step, at)
		}
	}

	return nil, false
}

func idOf(r *row) urn.ID { return urn.ID(chain.Text(r.Entry, "id")) }

// Children returns the sequences of the entries with a given parent, in ascending order:
// first the entries of its own command, then the entries of later commands. The view must be of the
// newest state.
func Children(v state.View, sequence uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		r, ok := entries.Get(v, state.Key(key.Audit, sequence))
		if !ok {
			return
		}
		id := string(idOf(r))
		own := sequence
		// Only the first entry of a command is a parent of others of the same command.
		before, ok := entries.Get(v, state.Key(key.Audit, sequence-1))
		for first := !ok || before.Revision != r.Revision; first; {
			next, ok := entries.Get(v, state.Key(key.Audit, own+1))
			if !ok || next.Revision != r.Revision {
				break
			}
			own++
			if chain.Text(next.Entry, "parent_trace_id") == id && !yield(own) {
				return
			}
		}
		LaterChildren(v, sequence, own)(yield)
	}
}

// LaterChildren returns the part of Children that later commands have written, after a sequence.
func LaterChildren(v state.View, sequence, after uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		named := links.Scan(v, state.Range{Prefix: state.Key(key.AuditLink, sequence), After: state.Key(key.AuditLink, sequence, after)})
		for l := range named {
			if !yield(l.Child) {
				break
			}
		}
	}
}

// FirstOfCommand returns the sequence of the first entry of the call that wrote an existing entry. It is
// the parent of the others; reads of different calls can have the same revision too. The view must be of
// the newest state.
func FirstOfCommand(v state.View, sequence uint64) uint64 {
	r := load(v, sequence)
	if parent, ok := SequenceOf(v, urn.ID(chain.Text(r.Entry, fieldParent))); ok && load(v, parent).Revision == r.Revision {
		return parent
	}
	return sequence
}

// Visible returns a function that reports whether the caller may see an entry. It caches decisions,
// so it is valid until the state of the view changes.
func Visible(v *op.View) func(e *chain.Entry) bool { return open(v).visible }

// CheckParentTrace returns a fault if the caller named a parent trace that does not exist
// or that the caller may not see: a cascading rollback follows these links. An empty id is
// valid, and so is the parent that the node has set for a plugin.
func CheckParentTrace(v *op.View, parent urn.ID) *fault.Fault {
	if parent == "" || urn.IsValid(v.Caller.Credential, urn.PrefixPlugin) {
		return nil
	}
	if n, ok := SequenceOf(v.Now, parent); ok && open(v).visible(parse(load(v.Now, n))) {
		return nil
	}
	return fault.New(fault.MalformedRequest, "the parent trace is not an entry that you can see; send the ID of another entry, or none")
}

// Walk calls fn for the entries that match a filter up to the view's revision, without
// checking access. It starts after a sequence (0: at the beginning or, descending, at the
// end) and stops if fn returns false or after the maximum number of entries for one page.
// If more is true, the walk can continue after done. If the target is an object, a statement that
// lists a change of it is replaced by the entry that the change would have on its own.
func Walk(v *op.View, f Filter, after uint64, descending bool, fn func(e *chain.Entry) (on bool)) (done uint64, more bool) {
	w, m := open(v).iterate(&f, after, descending)
	return w.each(func(r *row) (on, outside bool) {
		r = m.forObject(r)
		passes, outside := m.matches(r, descending)
		return !passes || fn(parseNamed(r)), outside
	})
}

// PageOf returns the page of a list that Walk selects. show converts an entry or skips it. The cursor is a sequence number, and a
// full page always has one.
func PageOf[T any](v *op.View, f Filter, after uint64, descending bool, p op.Paging, show func(e *chain.Entry) (T, bool)) op.Page[T] {
	var items []T
	done, more := Walk(v, f, after, descending, func(e *chain.Entry) bool {
		if item, ok := show(e); ok {
			items = append(items, item)
		}
		return len(items) < p.Size()
	})
	if !more {
		return op.NewPage(items, "")
	}
	return op.NewPage(items, op.CursorOf(done))
}

// Search is like Walk for entries that also have one term of each list. The field of a term is a member of the entry. A
// target in the filter selects only the entries about the target itself, and the moves of an object. Statements are returned as they are,
// and can be returned although neither they nor their listed changes match.
func Search(v *op.View, f Filter, terms [][]op.Term, after uint64, descending bool, fn func(e *chain.Entry) (on bool)) (done uint64, more bool) {
	m := newMatch(v.Now, &f)
	if m.object != "" {
		m.conditions[0] = append(m.conditions[0], op.Term{Field: fieldObject, Text: string(m.object)})
	}
	for _, c := range terms {
		m.conditions = append(m.conditions, c)
	}
	return open(v).list(m, &f, after, descending).each(func(r *row) (on, outside bool) {
		passes, outside := m.matches(r, descending)
		passes = passes && !isShareOf(r.Entry, m.object) || !outside && listsChanges(r.Entry)
		return !passes || fn(parseNamed(r)), outside
	})
}

// each calls visit for the entries of one page, and closes the iterator. visit reports whether to
// continue the page, and whether the entry is beyond the end of the walk.
func (w *iterator) each(visit func(r *row) (on, outside bool)) (done uint64, more bool) {
	defer w.close()
	for range w.limit {
		r, more := w.next()
		if !more {
			return 0, false
		}
		if r == nil {
			break
		}
		on, outside := visit(r)
		if outside {
			return 0, false
		}
		if !on {
			break
		}
	}
	return w.done(), true
}

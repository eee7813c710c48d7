package objects

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A list with all_data walks the table of headers, since no index has the objects of one type in the order of their
// IDs. It thus passes over the objects of other types, at the cost of one row of a scan for each. The indexes of owners
// would avoid that, but a transfer moves an object within them, and a later page could miss it.

// The limits of one page: the rows of the table, and the objects of the type among them.
const (
	maxWalkedRows    = 100_000
	maxWalkedObjects = 10_000
)

// listAll returns a page of a list with all_data.
func (q *query) listAll(b *pageBuilder) (page op.Page[Object], err error) {
	if q.Ranked || !slices.Contains(keyOrders, q.in.Order) {
		q.sortsAllData = true
		page, err = q.list(b)
		if q.in.Cursor == "" { // each page meets all of them
			page.Denied = q.deniedCount()
		}
	} else {
		page, err = q.listByID(b)
	}

	page.Warning = cmp.Or(DeniedWarning(page.Denied), page.Warning)

	return page, err
}

func (q *query) listByID(b *pageBuilder) (page op.Page[Object], err error) {
	if q.in.Cursor != "" && !urn.IsValid(urn.ID(q.in.Cursor), urn.PrefixObject) {
		return page, op.ForeignCursor()
	}

	skip := q.in.Offset
	ended := false
	walked, err := q.walkAll(q.in.start(q.v), func(h *Header) bool {
		if skip > 0 {
			skip--
			return true
		}

		ended = !b.add(q.item(h), op.Cursor(h.ID)) || b.isFull()

		return !ended
	})
	if err != nil {
		return page, err
	}

	if ended {
		walked.Next = urn.ID(b.last)
	}

	page, err = b.page(op.Cursor(walked.Next))
	page.Denied = walked.DeniedUpTo(walked.Next)
	page.Warning = q.Warning()
	if err == nil && q.v.Count {
		var all Counted
		all, err = countPlain(q.v, *q.in)
		page.Total = new(int64(all.Count))
	}

	return page, err
}

// Walked is the end of a walk with all_data.
type Walked struct {
	// Next is the ID after which the next page continues; empty if no object is left.
	Next urn.ID
	// denied is allSelection.denied.
	denied     []urn.ID
	descending bool
}

// DeniedUpTo returns op.Page.Denied for a page whose successor continues after an ID, which is empty for the last page.
func (w Walked) DeniedUpTo(last urn.ID) (n uint64) {
	for _, id := range w.denied {
		if last == "" || id == last || (id < last) != w.descending {
			n++
		}
	}

	return n
}

// walkAll visits the objects of one page that match the query, in the order of their IDs, until visit returns false.
func (q *query) walkAll(after urn.ID, visit func(h *Header) (more bool)) (Walked, error) {
	recordSteps, err := q.followSteps()
	if err != nil {
		return Walked{}, err
	}
	defer recordSteps()

	s := q.selectAll()
	q.selection = s
	end := func(next urn.ID) (Walked, error) { return Walked{next, s.denied, q.Descending}, nil }

	matches := false
	run := q.Start(search.Options{
		Count: true, Revision: q.v.Now.Revision(), Read: q.read, Yield: q.yielder(0), Copies: q.copies(),
		Collect: func(search.ID, []search.Value) int {
			matches = true
			return 0
		},
	})

	var rows, candidates int
	pastEnd := q.in.end(q.v)
	for id, stored := range q.candidates(s.types, after) {
		if q.in.Offset == 0 && (rows == maxWalkedRows || candidates == maxWalkedObjects) { // a cursor has no offset
			return end(after)
		}

		rows++
		if rows%rowsPerYield == 0 {
			op.TurnOf(q.v).Yield()
		}

		if stored == nil {
			after = id
			continue
		}

		if pastEnd(stored) {
			break
		}

		candidates++
		var h *Header
		if q.in.Filter == "" && q.in.Search == "" {
			h, matches = q.headerIfRead(stored)
			matches = matches && q.in.matches(h)
		} else {
			serial, _ := id.Bytes()
			matches = false
			run.Add(serial)
			h, _ = findIncluded(q.v, id, true)
		}

		switch {
		case run.Exhausted() && (q.in.Offset > 0 || candidates == 1):
			return Walked{}, tooMuch()
		case run.Exhausted(): // the object was not evaluated
			return end(after)
		case matches && !visit(h):
			return end(id)
		}

		after = id
	}

	return end("")
}

// candidates returns the objects after an ID, which may be empty, in the direction of the query. The header is nil
// unless the object has one of the types.
func (q *query) candidates(types []string, after urn.ID) iter.Seq2[urn.ID, *Header] {
	withType := func(h *Header) *Header {
		if !slices.Contains(types, h.Type) {
			return nil
		}

		return h
	}

	return func(yield func(urn.ID, *Header) bool) {
		if ids, named := q.namedObjects(); named {
			for _, id := range q.following(ids, after) {
				if h, _ := Find(q.v.Now, id); !yield(id, withType(h)) {
					return
				}
			}

			return
		}

		r := state.Range{Prefix: state.Key(key.Object), Reverse: q.Descending}
		if after != "" {
			r.After = state.Key(key.Object, after)
		}

		rows := headers.Open(q.v.Now, r)
		defer rows.Close()

		mayHave := func(typ string) bool { return bytes.Contains(rows.Raw(), []byte(typ)) } // saves decoding the others
		for rows.Next() {
			var h *Header
			if slices.ContainsFunc(types, mayHave) {
				h = withType(rows.Row())
			}

			if !yield(objectID(rows.Tail()), h) {
				return
			}
		}
	}
}

// following returns the distinct IDs after one, which may be empty, in the direction of the query.
func (q *query) following(ids []urn.ID, after urn.ID) []urn.ID {
	slices.Sort(ids)
	if q.Descending {
		slices.Reverse(ids)
	}

	return slices.DeleteFunc(slices.Compact(ids), func(id urn.ID) bool {
		return after != "" && (id == after || (id < after) != q.Descending)
	})
}

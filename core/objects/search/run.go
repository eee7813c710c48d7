package search

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// MaxReads is the number of objects that one run reads from the state.
const MaxReads = 20_000

// Run evaluates a query on tables and on single objects. An object may occur in several of them.
type Run struct {
	*Query
	Options
	row   cells
	words splitter
	key   []byte
	// found has the keys of the best matches. unread has the keys of objects that may match.
	found, unread best
	// counted has the objects that a count has found, and values is the argument of Collect.
	counted serialSet
	values  []Value
	// visited has the objects that Read was called for, and reads counts those that it returned.
	visited serialSet
	reads   int
	// exhausted reports that an object was not evaluated because of a limit.
	exhausted bool
	// The run yields when row.work exceeds yieldAt, or when passed reaches rowsPerYield.
	yieldAt, passed int
	// ranks, hits and lengths describe the rows of the current segment.
	ranks         []int
	hits          []verdict
	lengths, some []byte
}

// Options select the result of a Run.
type Options struct {
	// Limit is the number of objects to return; 0 for none. They follow the position After, if it is set.
	Limit int
	After []byte
	// Offset is the number of objects to skip before them.
	Offset int
	// Count counts all objects that match.
	Count bool
	// Collect, unless nil, is called once for each counted object, in any order, with its whole values at the selected paths. It must
	// not keep the slice or change a value. It returns its work.
	Collect func(id ID, values []Value) (work int)
	// Revision is the revision of the answer.
	Revision uint64
	// Read returns an object from the state, or nil if the caller does not get it.
	Read func(ID) *Document
	// Yield, unless nil, is called about every 100 µs, and lets other calls compute.
	Yield func()
}

// Start returns a run without objects.
func (q *Query) Start(o Options) *Run {
	r := &Run{Query: q, Options: o, found: best{n: o.Offset + o.Limit + 1}, unread: best{n: MaxReads}}
	r.row.work, r.yieldAt = -maxWork, -maxWork+workPerYield
	return r
}

func (r *Run) yield() {
	r.yieldAt, r.passed = r.row.work+workPerYield, 0
	if r.Yield != nil {
		r.Yield()
	}
}

// pass counts rows of a table, and yields if that is due.
func (r *Run) pass(rows int) {
	r.passed += rows
	if r.passed >= rowsPerYield || r.row.work > r.yieldAt {
		r.yield()
	}
}

// Admission is how a run treats a row of a table.
type Admission uint8

// The admissions.
const (
	// Skip omits the object.
	Skip Admission = iota
	// Cached uses the row.
	Cached
	// Single reads the object from the state.
	Single
)

// Scan adds the objects of a table that has all that the query needs.
func (r *Run) Scan(t *Table, admit func(row int) Admission) {
	r.row.columns = r.row.columns[:0]
	for _, p := range r.paths {
		r.row.columns = append(r.row.columns, t.column(p))
	}
	if !r.searches {
		r.scan(t, 0, len(t.rows), admit)
		return
	}
	for i, end := len(t.segments)-1, len(t.rows); i >= 0 && len(r.terms) > 0; i-- {
		r.search(t.segments[i])
		r.scan(t, end-t.segments[i].rows, end, admit)
		end -= t.segments[i].rows
	}
}

// search sets the hits and ranks of the rows of a segment.
func (r *Run) search(s *segment) {
	r.ranks, r.hits, r.lengths, r.some = zeros(r.ranks, s.rows), zeros(r.hits, s.rows), zeros(r.lengths, s.rows), zeros(r.some, s.rows)
	for row := range r.hits {
		r.hits[row] = yes
	}
	for _, t := range r.terms {
		clear(r.some) // marks the rows that lack a word
		for i := range t.words {
			r.pass(s.rows)
			s.find(&t.words[i], r.lengths)
			for row, n := range r.lengths {
				if n == 0 {
					r.some[row] = 1
				} else if !t.excluded {
					r.ranks[row] += int(n)
				}
			}
		}
		with, without := max(verdictOf(len(t.words) == 1), unknown), no
		if t.excluded {
			with, without = yes-with, yes
		}
		for row, lacks := range r.some {
			r.hits[row] = min(r.hits[row], [...]verdict{with, without}[lacks&1])
		}
	}
	s.find(&word{}, r.lengths)
}

func zeros[T any](s []T, n int) []T { return append(s[:0], make([]T, n)...) }

// scan adds a range of rows. With a search, they are the rows of the current segment.
func (r *Run) scan(t *Table, first, end int, admit func(row int) Admission) {
	// Values tend to grow with the IDs, and most rows are rejected cheaply if the best come first.
	backwards := r.Descending || len(r.order) > 0 && r.order[0].descending
	byID := r.pagesByID()
	for i := first; i < end && !r.exhausted; i++ {
		r.pass(1)
		n := i
		if backwards {
			n = end - 1 - (i - first)
		}
		row, how := &t.rows[n], Single
		switch {
		case byID && !r.mayBeOnPage(row.id), t.isReplaced(n):
			continue
		case row.changed&^removed > r.Revision:
		case row.changed >= removed:
			continue
		default:
			how = admit(n)
		}
		switch {
		case how == Skip:
		case how == Single, r.searches && r.lengths[n-first] != 0:
			r.Add(row.id)
		case !r.searches:
			r.addRow(n, row.id, yes, 0)
		case r.hits[n-first] != no:
			r.addRow(n, row.id, r.hits[n-first], r.ranks[n-first])
		}
	}
}

// addRow adds a row with the result of the search.
func (r *Run) addRow(n int, id ID, holds verdict, rank int) {
	r.row.row, r.row.values = n, nil
	r.row.work -= workPerRow
	r.yieldAt -= workPerRow
	if r.row.work > 0 && r.pagesByID() { // the page ends early
		r.Add(id)
		return
	}
	if r.exhausted = r.row.work > 0; r.exhausted {
		return
	}
	if holds = min(holds, r.filter.eval(&r.row)); holds == no {
		return
	}
	if slices.ContainsFunc(r.selected, func(path int) bool { return r.row.at(path).tag() == tagCut }) {
		holds = unknown
	}
	known := true
	if r.Limit > 0 {
		r.key, known = r.appendKey(r.key[:0], &r.row, rank, id)
	}
	switch {
	case !known, holds == unknown && r.Count:
		r.read(id)
	case holds == unknown:
		r.postpone()
	default:
		r.match(id)
	}
}

// pagesByID reports whether the position of an object is known without its data, and only one page is needed.
func (r *Run) pagesByID() bool { return !r.Count && r.InIDOrder() }

// mayBeOnPage compares only serials, so that a page in the order of IDs passes quickly over a large table.
func (r *Run) mayBeOnPage(id ID) bool {
	position := id.Serial()
	if r.Descending {
		position = ^position
	}
	return (r.After == nil || position >= binary.BigEndian.Uint64(r.After)) && (r.found.limit == nil || position <= binary.BigEndian.Uint64(r.found.limit))
}

// Add adds an object that must be read from the state. It returns false if later objects, in the direction of the IDs, cannot matter.
func (r *Run) Add(id ID) bool {
	if r.searches && len(r.terms) == 0 {
		return false
	}
	if !r.pagesByID() {
		return r.read(id)
	}
	r.key, _ = r.appendKey(r.key[:0], nil, 0, id)
	return r.postpone()
}

// postpone notes the current key. Finish reads such objects in order, and only until the result is full.
func (r *Run) postpone() bool {
	return bytes.Compare(r.key, r.After) <= 0 || r.found.accepts(r.key) && r.unread.add(r.key)
}

// read evaluates an object from the state. It returns false if a limit prevents that.
func (r *Run) read(id ID) bool {
	if r.exhausted {
		return false
	}
	if !r.visited.add(id.Serial()) {
		return true
	}
	d := r.Read(id)
	if d == nil {
		return true
	}
	if r.exhausted = r.reads == MaxReads || r.row.work > 0; r.exhausted {
		return false
	}
	r.reads++
	r.row.values = make([]Value, len(r.paths))
	for i, p := range r.paths {
		r.row.values[i] = d.at(p)
	}
	rank, ok := 0, r.filter.eval(&r.row) == yes
	if ok && r.searches {
		rank, ok = r.rank(&r.words, d.data())
	}
	r.row.work, r.words.work = r.row.work+len(d.Data)+d.work+r.words.work-workPerRead, 0
	if ok {
		r.key, _ = r.appendKey(r.key[:0], &r.row, rank, id)
		r.match(id)
	}
	r.yield()
	return true
}

// match adds the current object to the result.
func (r *Run) match(id ID) {
	if r.Count && r.counted.add(id.Serial()) && r.Collect != nil {
		r.values = r.values[:0]
		for _, path := range r.selected {
			r.values = append(r.values, r.row.at(path))
		}
		r.row.work += r.Collect(id, r.values)
	}
	if r.Limit > 0 && bytes.Compare(r.key, r.After) > 0 {
		r.found.add(r.key)
	}
}

// Hit is an object in a result. Position is the value of Options.After that continues after it.
type Hit struct {
	ID       ID
	Position []byte
}

// Result is the result of a run.
type Result struct {
	Hits []Hit
	// Next is the position at which the list continues; nil at its end.
	Next  []byte
	Count uint64
	// Incomplete reports that a limit was reached, so that objects can be missing.
	Incomplete bool
}

// Finish returns the result.
func (r *Run) Finish() Result {
	out := Result{Incomplete: r.exhausted}
	if r.pagesByID() { // a page covers at least one object
		r.row.work = min(r.row.work, -maxWork/4)
	}
	// If not all postponed objects can be read, the result is known up to the last one that was.
	var reached []byte
	short := false
	for i, key := range r.unread.sort() {
		if i%r.found.n == 0 {
			r.found.sort()
		}
		if !r.found.accepts(key) {
			short = false
			break
		}
		if short = !r.read(r.IDAt(key)); short {
			break
		}
		reached, short = key, r.unread.dropped
	}
	keys := r.found.sort()
	if short {
		n, _ := slices.BinarySearchFunc(keys, append(slices.Clip(reached), 0), bytes.Compare)
		keys, out.Next = keys[:n], reached
		out.Incomplete = out.Incomplete || reached == nil || n < r.Limit && !r.InIDOrder()
	}
	keys = keys[min(r.Offset, len(keys)):]
	if len(keys) > r.Limit && r.Limit > 0 {
		keys, out.Next = keys[:r.Limit], keys[r.Limit-1]
	}
	for _, key := range keys {
		out.Hits = append(out.Hits, Hit{r.IDAt(key), key})
	}
	out.Count = uint64(r.counted.len)
	return out
}

package search

import (
	"bytes"
	"sort"
)

// index has the rows of a block in an order. It never changes.
type index struct {
	order *order
	// columns are those from which the index was built.
	columns []*column
	rows    []uint16
	// The rows before known have an unknown position. From there up to scalars, they have a scalar at the first path.
	known, scalars int
}

// newIndex sorts the rows of a block that has the columns of an order.
func newIndex(b *block, o *order) *index {
	x := &index{order: o, rows: make([]uint16, len(b.ids))}
	for i := range o.columns {
		x.columns = append(x.columns, b.column(&o.columns[i]))
	}
	const usualKey = 40
	keys, ends := make([]byte, 0, usualKey*len(b.ids)), make([]uint32, 1, 1+len(b.ids))
	row := cells{columns: x.columns}
	for n, id := range b.ids {
		row.row = n
		longer, known := o.query.appendKey(keys, &row, 0, id)
		switch {
		case !known:
			x.known++
			x.scalars++
		case x.first(n).Scalar():
			keys = longer
			x.scalars++
		default:
			keys = longer
		}
		ends = append(ends, uint32(len(keys)))
	}
	for i, n := range sortTexts(len(b.ids), func(n int) []byte { return keys[ends[n]:ends[n+1]] }) {
		x.rows[i] = uint16(n)
	}
	return x
}

// first returns the part of the value at the first path that decides the position of a row.
func (x *index) first(row int) Value {
	v := x.columns[0].at(row)
	if v.tag() == tagCut {
		v = v[1:]
	}
	return sortedPart(v, x.order.columns[0].path)
}

// sortedPart returns the part of a value at a path that an order looks at.
func sortedPart(v Value, p Path) Value {
	if p[0] == verbatim {
		return v
	}
	return v[:min(len(v), 1+sortBytes)]
}

// positions are the positions from first to before end in an order of rows.
type positions struct{ first, end int }

// appendWithin appends, in order, the positions of the rows with a known position whose value at the first path may be in one of
// some intervals. A list may have such an element, whatever its position is.
func (x *index) appendWithin(all []positions, intervals []interval) []positions {
	descending, at := x.order.query.order[0].descending, x.known
	for i := range intervals {
		var p positions
		if descending {
			within := intervals[len(intervals)-1-i]
			p.first = x.search(at, func(v Value) bool { return bytes.Compare(v, within.to) < 0 })
			p.end = x.searchNear(p.first, func(v Value) bool { return bytes.Compare(v, within.from) < 0 })
		} else {
			p.first = x.search(at, func(v Value) bool { return bytes.Compare(v, intervals[i].from) >= 0 })
			p.end = x.searchNear(p.first, func(v Value) bool { return bytes.Compare(v, intervals[i].to) >= 0 })
		}
		if p.first < p.end {
			all = append(all, p)
		}
		at = p.end
	}
	if x.columns[0].lists {
		all = append(all, positions{x.scalars, len(x.rows)})
	}
	return all
}

// search returns the first position from start whose value is beyond a bound, or the end of the scalars.
func (x *index) search(start int, beyond func(Value) bool) int {
	return start + sort.Search(x.scalars-start, func(i int) bool { return beyond(x.first(int(x.rows[start+i]))) })
}

// searchNear is search for a position that is often start itself.
func (x *index) searchNear(start int, beyond func(Value) bool) int {
	if start == x.scalars || beyond(x.first(int(x.rows[start]))) {
		return start
	}
	return x.search(start, beyond)
}

package search

import (
	"encoding/binary"
	"slices"
)

// ID is the ID of an object.
type ID [16]byte

// Serial returns the time and the ordinal in the ID, which are unique in a cluster.
func (id ID) Serial() uint64 { return binary.BigEndian.Uint64(id[:8]) }

const (
	// maxColumns is the number of columns that a table keeps for one user. One query can need a few more.
	maxColumns = 32
	// MaxBytes is the size of a table above which it must not be filled further.
	MaxBytes = 3 << 30
)

// Table has the values and the words of a set of objects. A copy stays valid and can be read while the original changes,
// because rows are only added: a change of an object adds a row, and marks the previous one as replaced.
type Table struct {
	rows []row
	// replaced has a bit for each row; it may be shorter.
	replaced []uint64
	// waste is the number of rows that were replaced or mark a removal.
	waste int
	// newest is the highest serial of the rows.
	newest uint64
	// columns are ordered by their last use. They and the segments cover only the rows that were filled.
	columns  []column
	segments []*segment
}

type row struct {
	id ID
	// changed is the revision from which the row is valid, plus removed if the object has left the set then.
	changed uint64
}

const removed = 1 << 63

func (t *Table) isReplaced(row int) bool {
	return row>>6 < len(t.replaced) && t.replaced[row>>6]&(1<<(row&63)) != 0
}

func (t *Table) isLive(row int) bool { return !t.isReplaced(row) && t.rows[row].changed < removed }

// Len returns the number of rows, including replaced ones.
func (t *Table) Len() int { return len(t.rows) }

// ID returns the object in a row.
func (t *Table) ID(row int) ID { return t.rows[row].id }

// Bytes returns the memory of the table.
func (t *Table) Bytes() int64 {
	const rowSize, overhead = 24, 128
	n := cap(t.rows)*rowSize + cap(t.replaced)*8
	for _, c := range t.columns {
		n += overhead + cap(c.cells)*4 + cap(c.values)
		for _, name := range c.path {
			n += len(name)
		}
	}
	for _, s := range t.segments {
		n += overhead + cap(s.entries) + cap(s.starts)*4
	}
	return int64(n)
}

// Add adds an object that the table does not have.
func (t *Table) Add(id ID) { t.add(row{id: id}) }

func (t *Table) add(r row) {
	t.rows, t.newest = append(t.rows, r), max(t.newest, r.id.Serial())
	if r.changed >= removed {
		t.waste++
	}
}

// Change is a change of an object at a revision.
type Change struct {
	ID       ID
	Revision uint64
	// Joins and Leaves report that the object enters or leaves the set. Without either, it stays where it is.
	Joins, Leaves bool
}

// Apply adds a row for each object that has changed. The changes are in the order of their revisions.
func (t *Table) Apply(changes []Change) {
	var last []Change
	position, oldest := make(map[uint64]int, len(changes)), t.newest+1
	for _, c := range changes {
		i, known := position[c.ID.Serial()]
		if !known {
			i, last = len(last), append(last, c)
			position[c.ID.Serial()], oldest = i, min(oldest, c.ID.Serial())
		}
		last[i].Revision = c.Revision
		if c.Joins || c.Leaves {
			last[i] = c
		}
	}
	if oldest <= t.newest { // new objects replace no row
		t.replaced = append(slices.Clone(t.replaced), make([]uint64, len(t.rows)/64+1-len(t.replaced))...)
		for n := range t.rows {
			if serial := t.rows[n].id.Serial(); serial >= oldest {
				if i, ok := position[serial]; ok && !t.isReplaced(n) {
					t.replace(n, &last[i])
				}
			}
		}
	}
	for _, c := range last {
		if !c.Joins {
			c.Revision |= removed
		}
		t.add(row{c.ID, c.Revision})
	}
}

// replace marks a row as replaced, and sets Joins in the change if the object stays in the set.
func (t *Table) replace(row int, c *Change) {
	if t.isLive(row) {
		c.Joins = !c.Leaves
		t.waste++
	}
	t.replaced[row>>6] |= 1 << (row & 63)
}

// Compact removes the rows of replaced and removed objects if they are the majority, and reports whether it did. The table
// can then no longer answer for earlier revisions.
func (t *Table) Compact() bool {
	const slack = 32
	if t.waste <= len(t.rows)/2+slack {
		return false
	}
	rest := Table{rows: make([]row, 0, len(t.rows)-t.waste)}
	for n, r := range t.rows {
		if t.isLive(n) {
			rest.add(r)
		}
	}
	for _, old := range t.columns {
		c, known := column{path: old.path, user: old.user}, map[string]uint32{}
		for n := range old.cells {
			if t.isLive(n) {
				c.add(old.at(n), known)
			}
			if len(known) == maxFill {
				clear(known)
			}
		}
		rest.columns = append(rest.columns, c)
	}
	first := 0
	for _, s := range t.segments {
		rest.segments = appendSegment(rest.segments, s.keep(func(row int) bool { return t.isLive(first + row) }))
		first += s.rows
	}
	*t = rest
	return true
}

// Has returns the columns and the words that the table has.
func (t *Table) Has() Needs {
	n := Needs{Words: len(t.segments) > 0}
	for _, c := range t.columns {
		n.Paths = append(n.Paths, c.path)
	}
	return n
}

func (t *Table) column(p Path) *column {
	for i := len(t.columns) - 1; i >= 0; i-- {
		if slices.Equal(t.columns[i].path, p) {
			return &t.columns[i]
		}
	}
	return nil
}

// Use adds the missing columns without values. Beyond maxColumns, it removes those that the same user has not used for the longest
// time, so one reader cannot displace the columns of the others. Beyond twice as many, it removes any.
func (t *Table) Use(n Needs, user string) {
	unused := len(t.columns) - len(n.Paths)
	if unused >= 0 && slices.EqualFunc(t.columns[unused:], n.Paths, func(c column, p Path) bool { return c.user == user && slices.Equal(c.path, p) }) {
		return
	}
	columns := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool {
		return slices.ContainsFunc(n.Paths, func(p Path) bool { return slices.Equal(c.path, p) })
	})
	own := len(n.Paths)
	for i := len(columns) - 1; i >= 0; i-- {
		if columns[i].user == user {
			own++
			if own > maxColumns {
				columns = slices.Delete(columns, i, i+1)
			}
		}
	}
	columns = slices.Delete(columns, 0, max(len(columns)+len(n.Paths)-2*maxColumns, 0))
	for _, p := range n.Paths {
		c := column{path: p}
		if known := t.column(p); known != nil {
			c = *known
		}
		c.user = user
		columns = append(columns, c)
	}
	t.columns = columns
}

// indexed returns the number of rows whose words the table has.
func (t *Table) indexed() (rows int) {
	for _, s := range t.segments {
		rows += s.rows
	}
	return rows
}

// Filled returns the number of rows that have all that is needed.
func (t *Table) Filled(n Needs) int {
	rows := len(t.rows)
	if n.Words {
		rows = t.indexed()
	}
	for _, p := range n.Paths {
		c := t.column(p)
		if c == nil {
			return 0
		}
		rows = min(rows, len(c.cells))
	}
	return rows
}

// maxFill is the cost at which Fill returns. An ordinary object costs 1.
const maxFill = 1024

// Fill reads the next objects that lack something that is needed, and returns their cost. Use must have been called.
func (t *Table) Fill(n Needs, read func(ID) *Document) (cost int) {
	row, indexed := t.Filled(n), t.indexed()
	t.columns = slices.Clone(t.columns)
	columns, known := make([]*column, len(n.Paths)), make([]map[string]uint32, len(n.Paths))
	for i, p := range n.Paths {
		columns[i], known[i] = t.column(p), map[string]uint32{}
	}
	words := segmentBuilder{position: map[string]int{}}
	for ; row < len(t.rows) && cost < maxFill; row++ {
		var d *Document
		cost++
		if t.isLive(row) {
			d = read(t.rows[row].id)
		}
		for i, c := range columns {
			if len(c.cells) == row {
				c.add(d.cell(c.path), known[i])
			}
		}
		if n.Words && row >= indexed {
			words.addRow(d)
		}
		if d != nil {
			cost, words.work = cost+(len(d.Data)+d.work+words.work)/workPerObject, 0
		}
	}
	if words.rows > 0 {
		t.segments = appendSegment(t.segments, words.segment())
	}
	return cost
}

// cell returns the value for a column. It is unknown for data that cannot be read now, since that can change.
func (d *Document) cell(p Path) Value {
	switch {
	case d == nil:
		return nil
	case d.Data == nil && p.InData():
		return Value{tagCut}
	}
	return d.at(p)
}

// Property returns a function that reads the column of a property.
func (t *Table) Property(name string) func(row int) Value { return t.column(Path{name}).at }

// Covers reports whether the table has begun to fill all that is needed.
func (t *Table) Covers(n Needs) bool {
	return !slices.ContainsFunc(n.Paths, func(p Path) bool { return t.column(p) == nil }) && (!n.Words || len(t.segments) > 0 || len(t.rows) == 0)
}

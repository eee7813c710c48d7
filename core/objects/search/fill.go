package search

import (
	"math"
	"slices"
	"unique"

	"github.com/weir-store/weir/core/urn"
)

const (
	// The first reading of a block keeps spare columns for maxShortPaths top-level members, with the values of at most shortValue bytes.
	// It notes as many members whose first value is longer, so that they do not displace the short ones.
	maxShortPaths = 32
	shortValue    = 64
	// maxSpareColumns also counts the properties.
	maxSpareColumns = 2*maxShortPaths + 8
	// In the time in which one object is read, rowsPerObject rows can be sorted, and cellsPerObject values copied.
	rowsPerObject  = 16
	cellsPerObject = 128
)

// idColumn is filled without reading objects.
var idColumn = columnOf(Path{"id"})

// Missing estimates the cost of the updates that the table needs; 0 if it has all that is needed. Reading an ordinary object costs 1.
func (t *Table) Missing(n *Needs) (cost int) {
	for i := range t.parts {
		cost += t.parts[i].missing(n)
	}
	return cost
}

func (p *part) missing(n *Needs) int {
	reads, passes := 0, 0
	if n.words && p.words == nil {
		reads = p.live
	}
	for i := range n.columns {
		switch c := p.column(&n.columns[i]); {
		case c.gaps == 0:
		case n.columns[i].name == idColumn.name:
			passes++
		case c == gapColumn:
			reads = p.live
		default:
			reads, passes = max(reads, c.gaps), passes+1
		}
	}
	for _, o := range n.orders {
		if p.index(o) == nil {
			passes++
		}
	}
	if reads == 0 && passes > 0 {
		return 1 + passes*len(p.ids)/rowsPerObject
	}
	return reads
}

// Filling is the way in which Table.Fill gets objects.
type Filling struct {
	// Read returns an object. It is called in the order of the IDs.
	Read func(ID) *Document
	// Announce, unless nil, first gets the objects for which Read will be called. Fill may end before the last of them.
	Announce func([]ID)
	// Spare also keeps the properties and short members of objects that are read for the first time, so that later queries find them.
	Spare bool
	// Spend is called with the cost of each step. It may wait.
	Spend func(cost int)
}

// Fill returns the update for the next block that lacks something that is needed, or nil.
func (t *Table) Fill(n *Needs, how Filling) *Update {
	i := slices.IndexFunc(t.parts, func(p part) bool { return p.missing(n) > 0 })
	if i < 0 {
		return nil
	}
	f := newFiller(t.parts[i], n, how)
	f.addRows()
	b := f.build()
	for _, o := range n.orders {
		if b.index(o) == nil {
			f.Spend(1 + len(b.ids)/rowsPerObject)
			b.indexes = append(b.indexes, newIndex(b, o))
		}
	}
	u := &Update{old: []part{f.from}, new: []part{newPart(b)}, Rereads: !f.first && f.hasRead}
	if len(b.ids) < len(f.from.ids) { // the objects are large
		u.new = appendUnread(u.new, f.from.ids[len(b.ids):])
		u.new[0].keepDead(&f.from, 0)
		u.new[1].keepDead(&f.from, len(b.ids))
	}
	return u
}

// keepDead marks the rows that are dead in another part, whose rows from first are the same objects.
func (p *part) keepDead(other *part, first int) {
	var dead []int
	for row := range p.ids {
		if other.isDead(first + row) {
			dead = append(dead, row)
		}
	}
	p.kill(dead)
}

// filler reads the objects of one block.
type filler struct {
	Filling
	from part
	// rows is the number of rows that were added. hasRead reports that one of them needed its object.
	rows    int
	hasRead bool
	// first reports that the objects are read for the first time. sizes and content are set then.
	first   bool
	sizes   []uint16
	content int

	// needed are the columns that lack values, and words is set if the block lacks them.
	needed []*newColumn
	words  *segmentBuilder
	// spare are the spare columns of top-level members, in the order of their discovery. named is block.named.
	spare  []*newColumn
	byName map[string]*newColumn
	named  bool
	// short and long count the spare columns by their first value. unreadable are the rows whose content could not be read.
	short, long int
	unreadable  []int

	// members and value are reused.
	members []member
	value   Value
}

// newColumn is a column that is being filled. old has the values that are known already.
type newColumn struct {
	columnBuilder
	key columnKey
	old *column
}

func newFiller(from part, n *Needs, how Filling) *filler {
	f := &filler{Filling: how, from: from, first: from.sizes == nil, byName: map[string]*newColumn{}}
	f.Spare = f.Spare && f.first
	f.named = f.Spare
	for _, k := range n.columns {
		f.need(k)
	}
	for i := 0; f.Spare && i < len(Properties); i++ {
		if k := columnOf(Path{Properties[i]}); k.name != idColumn.name && f.need(k) {
			f.needed[len(f.needed)-1].spare = true
		}
	}
	if n.words && from.words == nil {
		f.words = &segmentBuilder{places: newPlacesBuilder()}
	}
	return f
}

// need adds a column unless it is complete or was added before, and reports whether it did.
func (f *filler) need(k columnKey) bool {
	old := f.from.column(&k)
	if old.gaps == 0 || slices.ContainsFunc(f.needed, func(c *newColumn) bool { return c.key.name == k.name }) {
		return false
	}
	c := &newColumn{columnBuilder: columnBuilder{top: k.top}, key: k, old: old}
	f.needed = append(f.needed, c)
	if k.name == k.top {
		f.byName[k.path[1]] = c
	}
	return true
}

func (f *filler) addRows() {
	if len(f.needed) == 0 && f.words == nil {
		f.rows = len(f.from.ids)
		return
	}
	if f.Announce != nil {
		ids := make([]ID, 0, f.from.live)
		for row, id := range f.from.ids {
			if f.lacksObject(row) {
				ids = append(ids, id)
			}
		}
		f.Announce(ids)
	}
	for ; f.rows < len(f.from.ids) && f.content < blockContent; f.rows++ {
		var d *Document
		if f.lacksObject(f.rows) {
			d = f.Read(f.from.ids[f.rows])
			d.members = f.members[:0]
		}
		f.addRow(d)
		if d != nil {
			f.members, f.hasRead = d.members, true
			f.Spend(1 + d.Work/workPerObject)
		} else if f.rows%rowsPerObject == 0 {
			f.Spend(1)
		}
	}
}

// lacksObject reports whether a row needs its object.
func (f *filler) lacksObject(row int) bool {
	if f.from.isDead(row) {
		return false
	}
	return f.words != nil || slices.ContainsFunc(f.needed, func(c *newColumn) bool { return c.key.name != idColumn.name && c.old.isGap(row) })
}

// addRow adds the next row. d is nil unless the row lacks its object.
func (f *filler) addRow(d *Document) {
	if f.first {
		size := 0
		if d != nil {
			size = len(d.Data)
		}
		f.sizes = append(f.sizes, uint16(min((size+sizeUnit-1)/sizeUnit, math.MaxUint16)))
		f.content += size
	}
	for _, c := range f.needed {
		c.add(f.cell(c, d))
	}
	if f.words != nil && d != nil {
		f.words.addRow(f.rows, d)
	}
	if f.Spare {
		f.addSpare(d)
	}
}

// cell returns the cell of the next row in a needed column.
func (f *filler) cell(c *newColumn, d *Document) Value {
	switch {
	case !c.old.isGap(f.rows):
		return c.old.at(f.rows)
	case c.key.name == idColumn.name:
		return Text(string(urn.FromBytes(urn.PrefixObject, f.from.ids[f.rows])))
	case d == nil:
		return nil
	case d.Data == nil && c.key.path.InData():
		return unknownCell
	}
	f.value = d.appendValue(f.value[:0], c.key.path)
	return f.value
}

// addSpare adds the next row to the spare columns of members.
func (f *filler) addSpare(d *Document) {
	var absent Value
	switch {
	case d == nil:
	case d.Data == nil:
		absent, f.named, f.unreadable = unknownCell, false, append(f.unreadable, f.rows)
	default:
		members := d.topMembers()
		for i := range members {
			f.addMember(d, &members[i])
		}
	}
	for _, c := range f.spare {
		if c.len() == f.rows {
			c.add(absent)
		}
	}
}

func (f *filler) addMember(d *Document, m *member) {
	short := len(m.text) <= shortValue+len(`""`) || m.text[0] == '{'
	c := f.byName[string(m.name)]
	if c == nil {
		c = f.discover(m.name, short)
	}
	switch {
	case c == nil, c.len() > f.rows: // the spare columns are full, or it is a needed column
	case short:
		f.value = d.appendMember(f.value[:0], m, nil)
		c.add(f.value)
	default:
		c.add(gapCell)
	}
}

// discover returns a new spare column for a member that the earlier rows lack, or nil if there are enough.
func (f *filler) discover(member []byte, short bool) *newColumn {
	count := &f.long
	if short {
		count = &f.short
	}
	if *count == maxShortPaths || len(member) > shortValue {
		f.named = false
		return nil
	}
	*count++
	name := unique.Make(Path{Data, string(member)}.String())
	c := &newColumn{columnBuilder: columnBuilder{top: name, spare: true}, key: columnKey{name: name}}
	for _, row := range f.unreadable {
		for c.len() < row {
			c.add(nil)
		}
		c.add(unknownCell)
	}
	for c.len() < f.rows {
		c.add(nil)
	}
	f.spare, f.byName[string(member)] = append(f.spare, c), c
	return c
}

// build returns the block with all that it had and has got.
func (f *filler) build() *block {
	b := &block{ids: f.from.ids[:f.rows], sizes: slices.Clone(f.sizes), named: f.named}
	for _, c := range slices.Concat(f.needed, f.spare) {
		b.addColumn(c.key.name, c.build())
	}
	if f.words != nil {
		b.words = f.words.build()
	}
	if f.rows < len(f.from.ids) {
		b.ids = slices.Clone(b.ids)
		return b
	}
	return f.from.extended(b)
}

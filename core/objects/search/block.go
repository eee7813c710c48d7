package search

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// ID is the ID of an object.
type ID [16]byte

// Serial returns the time and the ordinal in the ID, which are unique in a cluster.
func (id ID) Serial() uint64 { return binary.BigEndian.Uint64(id[:8]) }

func compareIDs(a, b ID) int { return bytes.Compare(a[:], b[:]) }

// The limits of a block. They bound the time that filling, merging and purging take at once.
const (
	// BlockRows is the number of objects.
	BlockRows = 16 << 10
	// blockContent is the size of their content, which the last object may exceed.
	blockContent = 8 << 20
	// sizeUnit is the unit of block.sizes.
	sizeUnit = 64
)

// block has the values, indexes and words of some objects, each in one version. It never changes.
type block struct {
	// ids are sorted. A row is a position in them.
	ids []ID
	// sizes has the size of each row's content; nil until the objects were read. content is their sum in bytes.
	sizes   []uint16
	content int

	// names has the name of each column.
	names   []name
	columns []*column
	// named reports that each top-level member of the rows has a column, so that all other paths are null.
	named   bool
	indexes []*index
	words   *segment
	// bytes is the memory of the block.
	bytes int
}

// measured returns the block after it has set its sizes.
func (b *block) measured() *block {
	const overhead = 256
	b.content, b.bytes = 0, overhead+len(b.ids)*len(ID{})+cap(b.sizes)*2
	for _, size := range b.sizes {
		b.content += int(size) * sizeUnit
	}
	for i, c := range b.columns {
		b.bytes += c.bytes() + len(b.names[i].Value())
	}
	for _, x := range b.indexes {
		b.bytes += overhead + cap(x.rows)*2
	}
	if b.words != nil {
		b.bytes += overhead + b.words.bytes()
	}
	return b
}

// hasRowsOf reports whether two blocks differ only in their columns, indexes and words.
func (b *block) hasRowsOf(other *block) bool {
	return &b.ids[0] == &other.ids[0] && len(b.ids) == len(other.ids)
}

// find returns the row of an object.
func (b *block) find(id ID) (row int, found bool) {
	if id.Serial() < b.ids[0].Serial() || id.Serial() > b.ids[len(b.ids)-1].Serial() {
		return 0, false
	}
	return slices.BinarySearchFunc(b.ids, id, compareIDs)
}

// column returns a column, which may have gaps. For a path that was not loaded, it has nothing else.
func (b *block) column(k *columnKey) *column {
	if i := slices.Index(b.names, k.name); i >= 0 {
		return b.columns[i]
	}
	if b.named && k.top != (name{}) && !slices.Contains(b.names, k.top) {
		return nullColumn
	}
	return gapColumn
}

func (b *block) addColumn(name name, c *column) {
	b.names, b.columns = append(b.names, name), append(b.columns, c)
}

// index returns the index of an order, or nil.
func (b *block) index(o *order) *index {
	for _, x := range b.indexes {
		if x.order.name == o.name {
			return x
		}
	}
	return nil
}

// addIndexes adds each index that is new and was built from the columns of the block.
func (b *block) addIndexes(indexes []*index) {
	for _, x := range indexes {
		fits := slices.EqualFunc(x.columns, x.order.columns, func(c *column, k columnKey) bool { return b.column(&k) == c })
		if fits && b.index(x.order) == nil {
			b.indexes = append(b.indexes, x)
		}
	}
}

// extended returns a block with all that b or another block with the same rows has.
func (b *block) extended(other *block) *block {
	both := &block{ids: b.ids, sizes: b.sizes, names: slices.Clone(b.names), columns: slices.Clone(b.columns), named: b.named || other.named, words: b.words}
	if both.sizes == nil {
		both.sizes = other.sizes
	}
	if both.words == nil {
		both.words = other.words
	}
	for i, c := range other.columns {
		at := slices.Index(both.names, other.names[i])
		if at < 0 {
			both.addColumn(other.names[i], c)
		} else if c.gaps < both.columns[at].gaps {
			both.columns[at] = c
		}
	}
	both.addIndexes(b.indexes)
	both.addIndexes(other.indexes)
	return both.measured()
}

// keeping returns the block with only the columns and indexes that are used, and perhaps the spare columns.
func (b *block) keeping(used func(name) bool, spare bool) *block {
	rest := &block{ids: b.ids, sizes: b.sizes, named: b.named, words: b.words}
	for i, c := range b.columns {
		if used(b.names[i]) || spare && c.spare {
			rest.addColumn(b.names[i], c)
		} else if c.top == b.names[i] {
			rest.named = false
		}
	}
	rest.addIndexes(slices.DeleteFunc(slices.Clone(b.indexes), func(x *index) bool { return !used(x.order.name) }))
	if len(rest.columns) == len(b.columns) && len(rest.indexes) == len(b.indexes) {
		return b
	}
	return rest.measured()
}

// part is a block in a table. A row is dead if its object has changed or has left the table.
type part struct {
	*block
	// dead has a bit for each row; nil if all are live.
	dead []uint64
	live int
}

func newPart(b *block) part { return part{block: b.measured(), live: len(b.ids)} }

func (p *part) isDead(row int) bool { return len(p.dead) > 0 && p.dead[row>>6]&(1<<(row&63)) != 0 }

// kill marks some live rows as dead, without changing copies of the part.
func (p *part) kill(rows []int) {
	if len(rows) == 0 {
		return
	}
	dead := make([]uint64, len(p.ids)/64+1)
	copy(dead, p.dead)
	for _, row := range rows {
		dead[row>>6] |= 1 << (row & 63)
	}
	p.dead, p.live = dead, p.live-len(rows)
}

// rowsOf returns the rows, live or dead, that the block has for some sorted objects.
func (b *block) rowsOf(ids []ID) (rows []int) {
	first, _ := slices.BinarySearchFunc(ids, b.ids[0], compareIDs)
	last := b.ids[len(b.ids)-1].Serial()
	for i := first; i < len(ids) && ids[i].Serial() <= last; i++ {
		if row, found := b.find(ids[i]); found {
			rows = append(rows, row)
		}
	}
	return rows
}

// remove marks the live rows of some sorted objects as dead, and returns these rows.
func (p *part) remove(ids []ID) []int {
	rows := slices.DeleteFunc(p.rowsOf(ids), p.isDead)
	p.kill(rows)
	return rows
}

package search

import (
	"bytes"
	"encoding/binary"
	"iter"
	"unique"
)

// maxCell is the size above which a column has only the beginning of a value.
const maxCell = 2 << 10

// name identifies a column or an index. Comparing two names reads no text.
type name = unique.Handle[string]

// The cells without a value.
var (
	// unknownCell stands for content that could not be read. A query reads the object, since that can change.
	unknownCell = Value{tagCut}
	// gapCell stands for a value that was not loaded. No query uses a column with gaps.
	gapCell = Value{tagCut, tagCut}
)

// The columns that have the same cell in all rows.
var (
	nullColumn = constantColumn(nil)
	gapColumn  = constantColumn(gapCell)
)

// column has the values at one path for the rows of a block. It never changes.
type column struct {
	// cells are positions in values; nil if all rows have the first value. There, each value follows its length in two bytes.
	cells  []uint32
	values []byte
	// gaps is the number of rows with gapCell.
	gaps int
	// lists reports that a row has a list.
	lists bool
	// spellings are the ways in which the rows write dates and times. They omit the elements of lists, because a cell
	// of Class has arbitrary bytes, and can begin like a list.
	spellings spellings
	// spare reports that the column was loaded before any query needed it.
	spare bool
	// top is columnKey.top.
	top name
}

func constantColumn(v Value) *column {
	var b columnBuilder
	b.add(v)
	return b.build()
}

// cell returns the position of the value of a row. Rows with the same position have the same value.
func (c *column) cell(row int) uint32 {
	if c.cells == nil {
		return 0
	}
	return c.cells[row]
}

func (c *column) at(row int) Value { return c.valueAt(c.cell(row)) }

func (c *column) valueAt(cell uint32) Value {
	v := c.values[cell:]
	return v[2 : 2+int(binary.BigEndian.Uint16(v))]
}

// distinct returns each value of the column at least once.
func (c *column) distinct() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		for cell := 0; cell < len(c.values); {
			v := c.valueAt(uint32(cell))
			if !yield(v) {
				return
			}
			cell += 2 + len(v)
		}
	}
}

func (c *column) bytes() int {
	const overhead = 128
	return overhead + cap(c.cells)*4 + cap(c.values)
}

// columnBuilder collects the values of consecutive rows.
type columnBuilder struct {
	values dictionary
	// numbers has the number of each row's value in the dictionary.
	numbers []uint32
	spare   bool
	top     name
}

func (b *columnBuilder) len() int { return len(b.numbers) }

// add appends a copy of a value.
func (b *columnBuilder) add(v Value) {
	switch {
	case len(v) <= maxCell:
	case v.tag() == tagText:
		v = append(Value{tagCut}, v[:1+sortBytes]...)
	default:
		v = Value{tagCut, tagList}
	}
	if n := len(b.numbers); n > 0 && bytes.Equal(b.values.text(int(b.numbers[n-1])), v) {
		b.numbers = append(b.numbers, b.numbers[n-1])
		return
	}
	b.numbers = append(b.numbers, uint32(b.values.add(v)))
}

func (b *columnBuilder) build() *column {
	c := &column{values: make([]byte, 0, len(b.values.texts)+2*b.values.len()), spare: b.spare, top: b.top}
	positions, gaps := make([]uint32, b.values.len()), false
	for number := range positions {
		v := Value(b.values.text(number))
		positions[number] = uint32(len(c.values))
		c.values = append(binary.BigEndian.AppendUint16(c.values, uint16(len(v))), v...) // v has at most maxCell bytes
		c.lists = c.lists || v.tag() == tagList || v.tag() == tagCut && v[1:].tag() == tagList
		c.spellings |= v.spelling()
		gaps = gaps || bytes.Equal(v, gapCell)
	}

	if len(positions) > 1 {
		c.cells = make([]uint32, len(b.numbers))
		for row, number := range b.numbers {
			c.cells[row] = positions[number]
		}
	}

	for row := 0; gaps && row < len(b.numbers); row++ {
		if c.isGap(row) {
			c.gaps++
		}
	}

	return c
}

func (c *column) isGap(row int) bool { return bytes.Equal(c.at(row), gapCell) }

// isNull reports whether no row has a value.
func (c *column) isNull() bool { return len(c.values) == 2 }

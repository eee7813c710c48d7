package search

import "encoding/binary"

// maxCell is the size above which a column has only the beginning of a value.
const maxCell = 2 << 10

// column has the values at one path for the first rows of a table. It only grows, so copies of it stay valid.
type column struct {
	path Path
	// user has queried the column last.
	user string
	// cells are positions in values. There, each value follows its length in two bytes.
	cells  []uint32
	values []byte
}

func (c *column) at(row int) Value {
	v := c.values[c.cells[row]:]
	return v[2 : 2+int(binary.BigEndian.Uint16(v))]
}

// add appends a value. known has the positions of recent values, which rows can share.
func (c *column) add(v Value, known map[string]uint32) {
	switch {
	case len(v) <= maxCell:
	case v.tag() == tagText:
		v = append(Value{tagCut}, v[:1+sortBytes]...)
	default:
		v = Value{tagCut, tagList}
	}
	at, ok := known[string(v)]
	if !ok {
		at = uint32(len(c.values))
		c.values = append(binary.BigEndian.AppendUint16(c.values, uint16(len(v))), v...) // v has at most maxCell bytes
		known[string(v)] = at
	}
	c.cells = append(c.cells, at)
}

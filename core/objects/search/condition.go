package search

import (
	"bytes"
	"slices"
)

// operator is the kind of a condition. A comparison is a set of less, equal and greater.
type operator uint8

const (
	and  operator = 0
	less operator = 1 << (iota - 1)
	equal
	greater
	or
	in
	like
)

// condition is a filter or a part of it. The zero value holds for all objects.
type condition struct {
	op       operator
	negated  bool
	operands []condition
	// path is an index of Query.paths.
	path   int
	values []Value
}

// verdict is the result of a condition. It is unknown if it depends on the rest of a value that was cut.
type verdict uint8

const (
	no verdict = iota
	unknown
	yes
)

func verdictOf(holds bool) verdict {
	if holds {
		return yes
	}
	return no
}

// cells are the values of one object at the paths of a query: a row of columns, or values.
type cells struct {
	columns []*column
	row     int
	values  []Value
	// work is above 0 when the run has exceeded its limit.
	work int
	// folded is the text that LIKE has matched last, and unfolded is its source.
	folded, unfolded []byte
}

func (c *cells) at(path int) Value {
	if c.values != nil {
		return c.values[path]
	}
	return c.columns[path].at(c.row)
}

func (c *condition) eval(row *cells) (result verdict) {
	switch c.op {
	case and:
		result = yes
		for i := 0; i < len(c.operands) && result != no; i++ {
			result = min(result, c.operands[i].eval(row))
		}
	case or:
		for i := 0; i < len(c.operands) && result != yes; i++ {
			result = max(result, c.operands[i].eval(row))
		}
	default:
		result = c.evalValue(row.at(c.path), row)
	}
	if c.negated {
		return yes - result
	}
	return result
}

func (c *condition) evalValue(v Value, row *cells) verdict {
	switch v.tag() {
	case tagList:
		row.work += workPerByte * len(v)
		for e := range v.elements() {
			if c.holds(e, row) {
				return yes
			}
		}
		return no
	case tagCut:
		v = v[1:]
		if v.tag() != tagText || c.op == like || slices.ContainsFunc(c.values, func(with Value) bool { return bytes.HasPrefix(with, v) }) {
			return unknown
		}
	}
	return verdictOf(c.holds(v, row))
}

func compare(a, b Value) int { return bytes.Compare(a, b) }

func (c *condition) holds(v Value, row *cells) bool {
	switch c.op {
	case equal:
		return bytes.Equal(v, c.values[0])
	case in:
		_, found := slices.BinarySearchFunc(c.values, v, compare)
		return found
	case like:
		row.work += workPerElement * min(len(c.values), len(v))
		return v.tag() == tagText && matches(row.fold(v[1:]), c.values)
	}
	return v.tag() == c.values[0].tag() && c.op&(less<<(1+compare(v, c.values[0]))) != 0
}

// fold returns a text without its case. Several conditions on one text fold it once.
func (c *cells) fold(text []byte) []byte {
	if !bytes.Equal(text, c.unfolded) {
		c.folded, c.unfolded = appendFolded(c.folded[:0], text), text
		c.work += foldingWork(text)
	}
	c.work += len(text)
	return c.folded
}

// matches reports whether a text consists of the parts, with any texts between them.
func matches(text []byte, parts []Value) bool {
	text, ok := bytes.CutPrefix(text, parts[0])
	if len(parts) == 1 || !ok {
		return ok && len(text) == 0
	}
	for _, part := range parts[1 : len(parts)-1] {
		if _, text, ok = bytes.Cut(text, part); !ok {
			return false
		}
	}
	return bytes.HasSuffix(text, parts[len(parts)-1])
}

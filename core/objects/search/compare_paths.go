package search

import (
	"bytes"
	"slices"
)

// evalPaths compares the values at two paths of an object. As for a literal, one element of a list is enough, values of
// different kinds have no order, and null equals null. A map equals nothing, since a column does not have its content.
func (c *condition) evalPaths(a, b Value, row *cells) verdict {
	if a.tag() == tagCut || b.tag() == tagCut {
		return unknown
	}

	if a.tag() != tagList && b.tag() != tagList {
		return verdictOf(c.relates(a, b))
	}

	row.meter.spent += workPerByte * (len(a) + len(b))
	others := slices.Collect(b.elements())

	for e := range a.elements() {
		if other, ok := c.bestMatch(e, others); ok && c.relates(e, other) {
			return yes
		}
	}

	return no
}

// bestMatch returns the one of some sorted values with which a comparison holds if it holds with any.
func (c *condition) bestMatch(v Value, sorted []Value) (Value, bool) {
	position := func(v Value) int {
		i, _ := slices.BinarySearchFunc(sorted, v, compare)
		return i
	}

	var i int
	switch {
	case c.op&less != 0:
		i = position(Value{v.tag() + 1}) - 1
	case c.op&greater != 0:
		i = position(Value{v.tag()})
	default:
		i = position(v)
	}

	if i < 0 || i == len(sorted) {
		return nil, false
	}

	return sorted[i], true
}

// relates compares two values that are not lists.
func (c *condition) relates(a, b Value) bool {
	if c.op == equal {
		return a.tag() != tagMap && bytes.Equal(a, b)
	}

	return a.Scalar() && c.op.orders(a, b)
}

package search

import (
	"slices"

	"github.com/weir-store/weir/core/rules/redaction"
)

// shape is the way in which a path leads to a value: one byte for each name in the data, with the number of nested lists after it.
// A path steps into lists by itself, but a redaction rule names each of them.
type shape uint64

// inList returns the shape with a further list after one of the names.
func (s shape) inList(name int) shape { return s + 1<<(8*name) }

func (s shape) isHidden(p Path, mask *redaction.Mask) bool {
	at := mask.Root()
	for i, name := range p[1:] {
		at = at.Member(name)
		for range byte(s >> (8 * i)) {
			at = at.Element()
		}
	}
	return at.Hidden()
}

// maxShapes is the number of shapes that a column tells apart.
const maxShapes = 8

// shapes are the shapes of the values of a column, except for null. With more than maxShapes, some may be missing.
type shapes []shape

func (all *shapes) add(s shape) {
	if all != nil && len(*all) <= maxShapes && !slices.Contains(*all, s) {
		*all = append(*all, s)
	}
}

// masked returns the column of a path as a reader with a mask sees it. If only some of its values are hidden, all are unknown.
func (c *column) masked(p Path, mask *redaction.Mask) *column {
	if !p.InData() || !mask.Affects(p[1:]) {
		return c
	}
	if mask.Root().Member(p[1]).Hidden() {
		return nullColumn
	}
	hidden := 0
	for _, s := range c.shapes {
		if s.isHidden(p, mask) {
			hidden++
		}
	}
	switch {
	case len(c.shapes) > maxShapes:
	case hidden == 0:
		return c
	case hidden == len(c.shapes) && !c.unknown:
		return nullColumn
	}
	return unknownColumn
}

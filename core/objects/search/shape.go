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

// shapes are the shapes of the values of a column, except for null.
type shapes []shape

// add adds a shape, which may then occur more than once.
func (all *shapes) add(s shape) {
	const recent = 8
	if all != nil && !slices.Contains((*all)[max(len(*all)-recent, 0):], s) {
		*all = append(*all, s)
	}
}

// masked returns the column of a path as a reader with a mask sees it. If the mask hides the path in some shapes and the column has
// another one, all values are unknown. That must not depend on whether a hidden shape occurs, since it changes the work of a query.
func (c *column) masked(p Path, mask *redaction.Mask) *column {
	switch {
	case !p.InData() || !mask.MayHide(p[1:]):
		return c
	case mask.Root().Member(p[1]).Hidden():
		return nullColumn
	case c.unknown, slices.ContainsFunc(c.shapes, func(s shape) bool { return !s.isHidden(p, mask) }):
		return unknownColumn
	}
	return nullColumn
}

package state

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Range selects a part of a table or index.
type Range struct {
	// Prefix is the common prefix of all keys, at least the key space.
	Prefix key.Key
	// After is the last key that was already read; nil starts at the beginning.
	After key.Key
	// Reverse returns the rows in descending order.
	Reverse bool
}

// After returns the range of keys with the given parts that follow the key ending in the id after.
// If after is empty, the range starts at the first key.
func After(after urn.ID, space key.Space, parts ...any) Range {
	return rangeAfter(Key(space, parts...), after)
}

// rangeAfter is After for a complete prefix.
func rangeAfter(prefix key.Key, after urn.ID) Range {
	r := Range{Prefix: prefix}
	if after != "" {
		r.After = appendParts(slices.Clip(r.Prefix), after)
	}
	return r
}

// AfterPart is After for keys that end in a text or a number. If after is empty or 0, the range starts at the first key.
func AfterPart[P string | uint64](after P, space key.Space, parts ...any) Range {
	r := Range{Prefix: Key(space, parts...)}
	if after != *new(P) {
		r.After = appendParts(slices.Clip(r.Prefix), after)
	}
	return r
}

// Before is After in descending order. If before is empty, the range starts at the last key.
func Before(before urn.ID, space key.Space, parts ...any) Range {
	r := After(before, space, parts...)
	r.Reverse = true
	return r
}

func (r Range) bounds() (start, end []byte) {
	start, end = key.Prefix(r.Prefix)
	switch {
	case r.After == nil:
	case r.Reverse:
		end = r.After
	default:
		start = append(append([]byte(nil), r.After...), 0)
	}
	return start, end
}

// Scan returns the rows in a range of the table, ordered by primary key.
func (t *Table[R]) Scan(v View, r Range) iter.Seq[*R] {
	return func(yield func(*R) bool) { t.Open(v, r).Each(yield) }
}

// Under returns the rows whose keys begin with the given parts.
func (t *Table[R]) Under(v View, parts ...any) iter.Seq[*R] { return t.After(v, "", parts...) }

// After returns the rows whose keys consist of the given parts and an ID above after, which can be empty.
func (t *Table[R]) After(v View, after urn.ID, parts ...any) iter.Seq[*R] {
	return t.Scan(v, After(after, t.untyped.space, parts...))
}

// Before is After in descending order.
func (t *Table[R]) Before(v View, before urn.ID, parts ...any) iter.Seq[*R] {
	return t.Scan(v, Before(before, t.untyped.space, parts...))
}

// Scan returns the rows in a range of the index, ordered by index key.
func (x *Index[R]) Scan(v View, r Range) iter.Seq[*R] {
	return func(yield func(*R) bool) { x.Open(v, r).Each(yield) }
}

// Under returns the rows whose keys begin with the given parts.
func (x *Index[R]) Under(v View, parts ...any) iter.Seq[*R] { return x.After(v, "", parts...) }

// After returns the rows whose keys consist of the given parts and an ID above after, which can be empty.
func (x *Index[R]) After(v View, after urn.ID, parts ...any) iter.Seq[*R] {
	return x.Scan(v, After(after, x.Space, parts...))
}

// Before is After in descending order.
func (x *Index[R]) Before(v View, before urn.ID, parts ...any) iter.Seq[*R] {
	return x.Scan(v, Before(before, x.Space, parts...))
}

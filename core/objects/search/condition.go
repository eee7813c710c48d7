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
	// between has the lower and the upper bound as its values.
	between
)

// condition is a filter or a part of it. The zero value holds for all objects.
type condition struct {
	op      operator
	negated bool
	// hasSubquery is set for an IN whose values come from a subquery.
	hasSubquery bool
	// comparesPaths is set for a comparison of path with other, which has no values.
	comparesPaths bool
	// comparesID adds that path is a reference, and other the ID of an object.
	comparesID bool
	operands   []condition
	// path and other are indexes of Query.paths.
	path, other int
	values      []Value
	// checks watch the literals that look like times.
	checks []*textCheck
	// ids is nil unless the values can be the IDs of copies.
	ids *idMatch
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
	meter   meter
	folder  caseFolder
	// table has the class and the owner for columns. valuesImporter is Document.Importer for values.
	table          *Row
	valuesImporter []byte
	// copies is nil without a run. resolvedIDs has its results, by qualified ID.
	copies      Copies
	resolvedIDs map[string]Value
	// derived and steps belong to the query.
	derived []*derivation
	steps   *stepper
	// spend is Run.spend; nil without a run.
	spend func(work int)
	// hasOffers reports that the object may be offered, so that it must cause no finding.
	hasOffers bool
}

// at returns the value that the query reads at a path.
func (c *cells) at(path int) Value {
	if path < len(c.derived) && c.derived[path] != nil {
		return c.derived[path].of(c)
	}

	return c.stored(path)
}

func (c *cells) stored(path int) Value {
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
		result = c.evalComparison(row)
	}

	if c.negated {
		return yes - result
	}

	return result
}

func (c *condition) evalComparison(row *cells) verdict {
	v := row.at(c.path)
	if c.comparesID {
		return c.evalWithID(v, row)
	}

	if c.comparesPaths {
		return c.evalPaths(v, row.at(c.other), row)
	}

	for i := 0; i < len(c.checks) && !row.hasOffers; i++ {
		c.checks[i].note(v)
	}

	if c.ids != nil {
		return c.evalIDs(v, row)
	}

	return c.evalValue(v, row)
}

func (c *condition) evalValue(v Value, row *cells) verdict {
	switch v.tag() {
	case tagList:
		row.meter.spent += len(v)
		for e := range v.elements() {
			if c.holds(e, row) {
				return yes
			}
		}
		return no
	case tagCut:
		v = v[1:]
		if v.tag() != tagText || c.op == like || c.hasValueWith(v) {
			return unknown
		}
	}
	return verdictOf(c.holds(v, row))
}

// hasValueWith reports whether a value of the condition begins with a prefix.
func (c *condition) hasValueWith(prefix Value) bool {
	i, _ := slices.BinarySearchFunc(c.values, prefix, compare)
	return i < len(c.values) && bytes.HasPrefix(c.values[i], prefix)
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
		row.meter.spendExcess(len(v) + 2*min(len(c.values), len(v)))
		return v.tag() == tagText && matches(row.folder.fold(v[1:], &row.meter), c.values)
	case between:
		return (greater|equal).orders(v, c.values[0]) && (less|equal).orders(v, c.values[1])
	}

	return c.op.orders(v, c.values[0])
}

// orders reports whether an order comparison holds for two values.
func (op operator) orders(a, b Value) bool {
	return a.tag() == b.tag() && op&(less<<(1+compare(a, b))) != 0
}

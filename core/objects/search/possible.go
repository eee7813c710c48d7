package search

import (
	"slices"

	"github.com/weir-store/weir/core/rules/redaction"
)

// Subqueries returns the subqueries of the filter, until Resolve has run them.
func (q *Query) Subqueries() []*Subquery { return q.subqueries }

// MayMatch returns false only if the filter or the search rejects an object, whichever parts of some masks apply to its
// reader. A condition with a step, or with a subquery that has not run, can have any result. So can one on content that
// a mask may hide, since the reader could otherwise measure that content by the work that follows.
func (q *Query) MayMatch(d *Document, masks ...*redaction.Mask) bool {
	row := cells{values: make([]Value, len(q.paths)), derived: q.derived, valuesImporter: []byte(d.Importer)}
	for i, p := range q.paths {
		row.values[i] = d.appendValue(nil, p)
	}

	if q.possible(&q.filter, &row, masks) == no {
		return false
	}

	if !q.searches || slices.ContainsFunc(masks, q.searchesThrough) {
		return true
	}

	_, found := q.rank(new(splitter), d.data())

	return found
}

// possible is condition.eval with the verdict unknown for each comparison whose result depends on more than the object.
func (q *Query) possible(c *condition, row *cells, masks []*redaction.Mask) (result verdict) {
	switch c.op {
	case and:
		result = yes
		for i := 0; i < len(c.operands) && result != no; i++ {
			result = min(result, q.possible(&c.operands[i], row, masks))
		}
	case or:
		for i := 0; i < len(c.operands) && result != yes; i++ {
			result = max(result, q.possible(&c.operands[i], row, masks))
		}
	default:
		result = q.possibleComparison(c, row, masks)
	}

	if c.negated {
		return yes - result
	}

	return result
}

// possibleComparison is possible for a comparison without its negation.
func (q *Query) possibleComparison(c *condition, row *cells, masks []*redaction.Mask) verdict {
	other := c.path
	if c.comparesPaths {
		other = c.other
	}

	if (c.hasSubquery && len(q.subqueries) > 0) || q.stepsAt(c.path) || q.stepsAt(other) {
		return unknown
	}

	if q.paths[c.path].MayBeHidden(masks...) || q.paths[other].MayBeHidden(masks...) {
		return unknown
	}

	return c.evalComparison(row)
}

func (q *Query) stepsAt(path int) bool { return q.isDerived(path) && len(q.derived[path].steps) > 0 }

// MayBeHidden reports whether the value at the path can contain content that one of some masks hides.
func (p Path) MayBeHidden(masks ...*redaction.Mask) bool {
	return p.InData() && slices.ContainsFunc(masks, func(m *redaction.Mask) bool { return m.Affects(p[1:]) })
}

// SelectedIn returns the stored values of an object at the paths of Select. For a route, that is its first path.
func (q *Query) SelectedIn(d *Document) []Value {
	values := make([]Value, len(q.selected))
	for i, path := range q.selected {
		values[i] = d.appendValue(nil, q.paths[path])
	}

	return values
}

// Equality returns a path at which each match has one of some scalars, whatever is hidden; nil if there is none.
func (q *Query) Equality() (Path, []Value) {
	for _, c := range q.storedConjuncts() {
		isLiteral := !c.hasSubquery || len(q.subqueries) == 0
		hasNull := slices.ContainsFunc(c.values, func(v Value) bool { return !v.Scalar() })
		if (c.op == equal || c.op == in) && isLiteral && !hasNull {
			return q.paths[c.path], c.storedValues()
		}
	}

	return nil, nil
}

// ElementsAt returns the value at a path, or the elements of a list.
func (d *Document) ElementsAt(p Path) []Value {
	return slices.Collect(d.appendValue(nil, p).elements())
}

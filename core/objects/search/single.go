package search

import "github.com/weir-store/weir/core/fault"

// ParseCondition parses a filter without subqueries, for Matches. place is its JSON Pointer, for the fault.
func ParseCondition(filter, place string) (*Query, *fault.Fault) {
	p := parser{scanner: newScanner(filter, place), query: &Query{}, withoutSubqueries: true}
	return p.query, p.where()
}

// Matches reports whether one object matches a filter without steps. It calls yield about as often as a Run does.
func (q *Query) Matches(d *Document, yield func()) bool {
	row := cells{values: make([]Value, len(q.paths)), derived: q.derived}
	for i, p := range q.paths {
		row.values[i] = d.appendValue(nil, p)
		if d.Work > workPerYield {
			d.Work = 0
			yield()
		}
	}
	return q.filter.eval(&row) == yes
}

package search

import (
	"bytes"
	"slices"
)

// maxFilterIndexes is the number of paths of a filter that get an index.
const maxFilterIndexes = 4

// plan has the indexes that a run can use. Each block decides for itself which of them it does use.
type plan struct {
	needs *Needs
	// order is the index of the result's order; nil if the IDs decide, or if all objects are needed anyway.
	order *order
	// start restricts the first path of that order; nil if the filter does not.
	start *restriction
	// restrictions are those that have an index.
	restrictions []*restriction
	// patterns are the paths that are matched with patterns.
	patterns []int
}

// restriction is a part of a filter that every match satisfies: a scalar at the path is in one of some intervals.
type restriction struct {
	path int
	// intervals are sorted and do not overlap.
	intervals []interval
	index     *order
}

// interval contains the results of sortedPart from one up to before another.
type interval struct{ from, to Value }

// newPlan returns the plan of a query. ordered reports that a run may stop at the end of a page.
func newPlan(q *Query, ordered bool) *plan {
	p := &plan{needs: NewNeeds(q.paths, len(q.terms) > 0), patterns: q.filter.appendPatternPaths(nil)}
	var all []*restriction
	for _, c := range q.storedConjuncts() {
		intervals, ok := c.intervals(q.paths[c.path])
		known := slices.IndexFunc(all, func(r *restriction) bool { return r.path == c.path })
		switch {
		case !ok:
		case known >= 0:
			all[known].intervals = intersect(all[known].intervals, intervals)
		default:
			all = append(all, &restriction{path: c.path, intervals: intervals})
		}
	}

	isDerived := func(t orderTerm) bool { return !t.isStored(q) }
	if ordered && len(q.order) > 0 && !slices.ContainsFunc(q.order, isDerived) {
		p.order = p.needs.addOrder(q.order, q.Descending)
	}
	for _, r := range all {
		switch {
		case p.order != nil && r.path == q.order[0].path && !q.order[0].plain:
			p.start = r
		case len(p.restrictions) < maxFilterIndexes:
			r.index = p.needs.addOrder([]orderTerm{{path: r.path}}, false)
			p.restrictions = append(p.restrictions, r)
		}
	}
	return p
}

// storedConjuncts returns the comparisons of stored values with literals that each match satisfies.
func (q *Query) storedConjuncts() []*condition {
	return slices.DeleteFunc(q.filter.appendConjuncts(nil), func(c *condition) bool {
		return c.comparesPaths || q.isDerived(c.path)
	})
}

// appendConjuncts appends the comparisons that hold whenever the condition does.
func (c *condition) appendConjuncts(all []*condition) []*condition {
	switch {
	case c.negated, c.op == or:
	case c.op == and:
		for i := range c.operands {
			all = c.operands[i].appendConjuncts(all)
		}
	default:
		all = append(all, c)
	}
	return all
}

func (c *condition) appendPatternPaths(paths []int) []int {
	if c.op == like && !slices.Contains(paths, c.path) {
		paths = append(paths, c.path)
	}
	for i := range c.operands {
		paths = c.operands[i].appendPatternPaths(paths)
	}
	return paths
}

// intervals returns intervals that contain all scalars for which a comparison holds. It returns false if the comparison can also hold
// for null or for a map.
func (c *condition) intervals(p Path) (all []interval, ok bool) {
	if c.op == like || slices.ContainsFunc(c.values, func(v Value) bool { return !v.Scalar() }) {
		return nil, false
	}

	if c.op == between {
		last := sortedPart(c.values[1], p)
		within := interval{sortedPart(c.values[0], p), append(slices.Clip(last), 0)}

		return intersect([]interval{within}, []interval{within}), true // none if the bounds are reversed
	}

	for _, whole := range c.storedValues() {
		v := sortedPart(whole, p)
		within := interval{v, append(slices.Clip(v), 0)}
		if c.op != in {
			// If the value is long, longer ones on both sides of it begin with the same part.
			if c.op&equal == 0 && len(whole) <= sortBytes {
				within = interval{within.to, within.from}
			}
			if c.op&less != 0 {
				within.from = Value{v.tag()}
			}
			if c.op&greater != 0 {
				within.to = Value{v.tag() + 1}
			}
		}
		if len(all) == 0 || !bytes.Equal(all[len(all)-1].from, within.from) {
			all = append(all, within)
		}
	}
	return all, true
}

func intersect(a, b []interval) (both []interval) {
	for len(a) > 0 && len(b) > 0 {
		if bytes.Compare(a[0].to, b[0].to) > 0 {
			a, b = b, a
		}
		within := a[0]
		if bytes.Compare(b[0].from, within.from) > 0 {
			within.from = b[0].from
		}
		if bytes.Compare(within.from, within.to) < 0 {
			both = append(both, within)
		}
		a = a[1:]
	}
	return both
}

// suits reports whether finding the intervals in an index is cheaper than looking at all rows.
func (r *restriction) suits(rows int) bool {
	const stepsPerInterval = 16
	return len(r.intervals) <= 1+rows/stepsPerInterval
}

// maxNamedIDs is the number of objects that are read instead of being found in a table.
const maxNamedIDs = maxValues

// NamedIDs returns the texts of which the filter requires the ID to be one, if there are only a few.
func (q *Query) NamedIDs() (texts []string, named bool) {
	for _, c := range q.storedConjuncts() {
		if (c.op == equal || c.op == in) && len(c.values) <= maxNamedIDs && slices.Equal(q.paths[c.path], idColumn.path) {
			for _, v := range c.values {
				if v.tag() == tagText {
					texts = append(texts, string(v[1:]))
				}
			}
			return texts, true
		}
	}
	return nil, false
}

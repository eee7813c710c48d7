package search

import (
	"slices"
	"time"

	"github.com/weir-store/weir/core/rules/redaction"
)

// Query is a filter, a search, an order and a grouping. The zero value selects all objects in the order of their IDs.
type Query struct {
	// Descending reverses the order of the IDs, which breaks ties.
	Descending bool
	// Ranked orders by the rank of the search, before Descending.
	Ranked bool
	// Zone is the zone of the times without an offset in time(); nil for UTC. It must be set before anything is parsed.
	Zone *time.Location

	// paths are the stored values that the query reads. If derived has an entry at the same index, it uses that instead.
	paths   []Path
	derived []*derivation
	// steps is set by Follow.
	steps *stepper

	filter   condition
	order    []orderTerm
	terms    []term
	searches bool
	// searchIn restricts the search to some paths, unless it is empty.
	searchIn []Path
	warning  string
	// selected are the indexes of the paths whose values Options.Collect gets.
	selected    []int
	selectedIDs idForm
	// idMatches belong to the filter.
	idMatches []*idMatch
	// hidden are the paths that NoteMask has found, and hiddenInner the ones from NoteHiddenIn.
	hidden      []int
	hiddenInner []string
	// marks is the result of Marks.
	marks byte
	// subqueries belong to the filter, until Resolve has put their values into it.
	subqueries []*Subquery
	// pair has the positions of two selected values whose pairs are groups; nil without them.
	pair []int

	// checks belong to the filter. allChecks, mentions and mistakes also cover its subqueries.
	checks, allChecks []*textCheck
	mentions          []Mention
	mistakes          []Mistake
	// skippedTimes is the result of SkippedTimes for a subquery.
	skippedTimes string
}

type orderTerm struct {
	path       int
	descending bool
	// plain orders texts by their plain form, for lower().
	plain bool
	// referrers, unless nil, orders by their number instead of a path.
	referrers *ReferrerCounts
}

// verbatim begins the path of a member of the data whose text is compared by its bytes, even if it is a time. Callers cannot write it.
const verbatim = "verbatim"

// ByName orders by all bytes of a member of the data, which must be a text shorter than maxCell. It selects the texts
// with a prefix or, if exact is set, only that one.
func (q *Query) ByName(member, prefix string, exact bool) {
	path, first := q.use(Path{verbatim, member}), append(Value{tagText}, prefix...)
	last := first
	if !exact {
		last = append(slices.Clip(first), 0xFF)
	}
	q.order = append(q.order, orderTerm{path: path})
	q.filter.operands = slices.Insert(q.filter.operands, 0,
		condition{op: greater | equal, path: path, values: []Value{first}}, condition{op: less | equal, path: path, values: []Value{last}})
}

// Paths returns the paths of the object that the filter and the order name outside of subqueries.
func (q *Query) Paths() []Path {
	var distinct Query
	for _, p := range q.paths {
		distinct.use(p)
	}

	return distinct.paths
}

// use returns the index of a path in q.paths.
func (q *Query) use(p Path) int {
	for i, known := range q.paths {
		if slices.Equal(known, p) && !q.isDerived(i) {
			return i
		}
	}

	q.paths = append(q.paths, p)

	return len(q.paths) - 1
}

// Between adds the condition that a property is above one value and below another one. A nil value sets no limit.
func (q *Query) Between(property string, above, below Value) {
	if above != nil {
		q.filter.operands = append(q.filter.operands, condition{op: greater, path: q.use(Path{property}), values: []Value{above}})
	}
	if below != nil {
		q.filter.operands = append(q.filter.operands, condition{op: less, path: q.use(Path{property}), values: []Value{below}})
	}
}

// Select adds a path to those whose values Options.Collect gets, and returns its position among them.
func (q *Query) Select(p Path) int { return q.selectExpression(expression{route: Route{p}}) }

func (q *Query) selectExpression(e expression) int {
	q.selected = append(q.selected, q.useExpression(e))
	return len(q.selected) - 1
}

// In adds the condition that the value at a path, or an element of it, is one of some values.
func (q *Query) In(p Path, values []Value) {
	values = slices.CompactFunc(slices.SortedFunc(slices.Values(values), compare), func(a, b Value) bool { return compare(a, b) == 0 })
	q.filter.operands = append(q.filter.operands, condition{op: in, path: q.use(p), values: values})
}

// RefersTo adds the condition that a reference at any of some paths names one of some objects, which the caller reads.
func (q *Query) RefersTo(paths []Path, ids []Value) {
	first := len(q.filter.operands)
	match := q.matchIDs(true, ids)
	for _, p := range paths {
		q.In(p, ids)
		q.filter.operands[len(q.filter.operands)-1].ids = match
	}

	if len(paths) > 1 {
		either := condition{op: or, operands: slices.Clone(q.filter.operands[first:])}
		q.filter.operands = append(q.filter.operands[:first], either)
	}
}

// Uses reports whether the query reads a property.
func (q *Query) Uses(property string) bool {
	return slices.ContainsFunc(q.paths, func(p Path) bool { return p[0] == property })
}

// InIDOrder reports whether the IDs alone decide the order.
func (q *Query) InIDOrder() bool { return len(q.order) == 0 && !q.Ranked }

// Use makes a run read a property, and returns its position for Row.At.
func (q *Query) Use(property string) int { return q.use(Path{property}) }

// IsAffectedBy reports whether the query can look at content that a mask hides.
func (q *Query) IsAffectedBy(mask *redaction.Mask) bool {
	return q.searchesThrough(mask) || slices.ContainsFunc(q.paths, func(p Path) bool { return p.MayBeHidden(mask) })
}

// searchesThrough reports whether the search can look at content that a mask hides.
func (q *Query) searchesThrough(mask *redaction.Mask) bool {
	if len(q.searchIn) == 0 {
		return mask != nil && len(q.terms) > 0
	}

	return slices.ContainsFunc(q.searchIn, func(p Path) bool { return p.MayBeHidden(mask) })
}

// sortBytes is the number of bytes of a text that decide its order.
const sortBytes = 256

// appendKey appends the position of an object in the order of the query. It returns false if a value is not known.
func (q *Query) appendKey(b []byte, row *cells, rank int, id ID) (key []byte, known bool) {
	for _, t := range q.order {
		if t.referrers != nil {
			b = t.referrers.appendKey(b, id, t.descending)
			continue
		}

		v := row.at(t.path)
		if v.tag() == tagCut {
			if v = v[1:]; len(v) == 0 {
				return b, false
			}
		}
		if !v.Scalar() {
			b = append(b, 0xFF)
			continue
		}
		if q.paths[t.path][0] != verbatim {
			v = v[:min(len(v), 1+sortBytes)]
		}
		start := len(b)
		if t.plain && v.tag() == tagText { // after the cut, because a column may have no more than that
			plain := appendPlain(append(make([]byte, 0, 1+sortBytes), tagText), v[1:])
			b = appendEscaped(b, plain[:min(len(plain), 1+sortBytes)])
		} else {
			b = appendEscaped(b, v)
		}
		if t.descending {
			invert(b[start:])
		}
	}
	if q.Ranked {
		b = append(b, byte(rank>>8), byte(rank))
	}
	b = append(b, id[:]...)
	if q.Descending {
		invert(b[len(b)-len(id):])
	}
	return b, true
}

// appendEscaped appends a value with a terminator, so that a text precedes all that begin with it.
func appendEscaped(b []byte, v Value) []byte {
	for _, c := range v {
		b = append(b, c)
		if c == 0 {
			b = append(b, 1)
		}
	}
	return append(b, 0, 0)
}

// IDAt returns the object at a position.
func (q *Query) IDAt(key []byte) ID {
	id := ID(key[len(key)-len(ID{}):])
	if q.Descending {
		invert(id[:])
	}
	return id
}

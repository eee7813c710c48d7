package search

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
)

// The limits of subqueries. The last two apply to the distinct values of each.
const (
	maxSubqueries     = 4
	maxSubqueryValues = 100_000
	maxSubqueryBytes  = 16 << 20
)

// maxTypeName is the maximum number of characters in the name of a type.
const maxTypeName = 128

// Subquery is the SELECT in a condition IN. Its query selects one path.
type Subquery struct {
	Query
	// Type is the type of the objects. Owned selects only the caller's own.
	Type  string
	Owned bool

	comparesReferences bool

	values map[string]struct{}
	bytes  int
}

// inSubquery scans the rest of a condition IN after SELECT, which is at start.
func (p *parser) inSubquery(left expression, start int) condition {
	outer := p.query
	switch {
	case p.withoutSubqueries:
		p.fail(start, "a condition on one object cannot contain a subquery; run it first, and write its result as a list")
	case outer != p.root:
		p.fail(start, "a subquery cannot contain another one; run the inner one first, and write its result as a list")
	case len(outer.subqueries) == maxSubqueries:
		p.fail(start, "a filter has at most 4 subqueries; split the query")
	}

	s := &Subquery{Query: Query{Zone: outer.Zone}, values: map[string]struct{}{}}
	outer.subqueries = append(outer.subqueries, s)

	p.keyword("DISTINCT") // changes nothing
	selected := p.expression()
	selected.isTime = selected.isTime || left.isTime
	left.isTime = selected.isTime
	s.selectExpression(selected)

	p.from(s)

	m := left.mention("filter", Equated)
	m.Other = new(selected.mention("filter", Read))
	m.Other.Type = s.Type
	p.root.mentions = append(p.root.mentions, m, *m.Other)

	ids := s.relate(outer, left, selected)
	s.comparesReferences = ids != nil || s.selectedIDs != asSent

	return condition{op: in, hasSubquery: true, path: outer.useExpression(left), ids: ids}
}

// from scans the rest of a subquery after its selected path, with its closing parenthesis.
func (p *parser) from(s *Subquery) {
	if !p.keyword("FROM") {
		p.fail(p.at, "a subquery selects one path from a type, such as (SELECT data.user FROM follow)")
	}

	s.Type = p.typeName()
	s.Owned = p.keyword("OWNED")

	problem := "expected OWNED, WHERE or a closing parenthesis; put a type with spaces or punctuation in backquotes"
	if p.keyword("WHERE") {
		p.query = &s.Query
		p.subqueryType = s.Type
		s.filter.operands = append(s.filter.operands, p.anyOf())
		p.query = p.root
		p.subqueryType = ""
		problem = "expected AND, OR or a closing parenthesis"
	}

	if !p.take(")") {
		p.fail(p.at, problem)
	}
}

// typeName scans the name of a type, which may be in quotes of any kind.
func (s *scanner) typeName() (name string) {
	const quotes = "`'\""
	start := s.skipSpace()
	if strings.IndexByte(quotes, s.peek()) >= 0 {
		name = s.quoted("the type has no closing quote; add it")
	} else {
		name = s.run(func(r rune) bool { return !unicode.IsSpace(r) && !strings.ContainsRune("(),:;"+quotes, r) })
	}
	if strings.TrimSpace(name) == "" || utf8.RuneCountInString(name) > maxTypeName {
		s.fail(start, "expected a type of at most 128 characters, such as note")
	}
	return name
}

// Collect implements Options.Collect. It keeps the scalars of a value; null and maps equal nothing in a subquery.
func (s *Subquery) Collect(_ ID, values []Value) (work int) {
	if s.Exceeded() != nil {
		return 0
	}
	for e := range values[0].elements() {
		if _, known := s.values[string(e)]; (e.Scalar() || e.tag() == tagQualified) && !known {
			s.values[string(e)] = struct{}{}
			s.bytes += len(e)
		}
	}
	if s.Exceeded() != nil {
		return endsRun
	}
	return 0
}

// Size estimates the memory of the collected values, with their copies in the filter.
func (s *Subquery) Size() int {
	const perValue = 160
	return 2*s.bytes + perValue*len(s.values)
}

// endsRun is more work than any run may do.
const endsRun = math.MaxInt / 2

// Exceeded returns a fault if the subquery has found too many values.
func (s *Subquery) Exceeded() *fault.Fault {
	if len(s.values) <= maxSubqueryValues && s.bytes <= maxSubqueryBytes {
		return nil
	}
	return fault.New(fault.LimitExceeded, "a subquery has more than 100,000 distinct values, or more than 16 MiB of them; narrow it with WHERE or OWNED")
}

// Resolve calls run for each subquery of the filter, which must pass the matching objects to Subquery.Collect. It then puts their values
// into the filter. It must be called before Start.
func (q *Query) Resolve(run func(*Subquery) error, copies Copies) error {
	if len(q.subqueries) == 0 {
		return nil
	}
	conditions := q.filter.withSubqueries(nil)
	for i, s := range q.subqueries {
		if err := run(s); err != nil {
			return err
		}

		q.skippedTimes = cmp.Or(q.skippedTimes, s.SkippedTimes())

		values := make([]Value, 0, len(s.values))
		for _, value := range slices.Sorted(maps.Keys(s.values)) {
			values = append(values, Value(value))
		}

		conditions[i].setValues(values, copies)
	}
	q.subqueries = nil
	return nil
}

// withSubqueries appends the conditions that have a subquery, in the order of the text.
func (c *condition) withSubqueries(found []*condition) []*condition {
	if c.hasSubquery {
		return append(found, c)
	}
	for i := range c.operands {
		found = c.operands[i].withSubqueries(found)
	}
	return found
}

package search

import (
	"slices"
	"strings"
)

// comparisons are the symbols between a path and a value, the longer ones first.
var comparisons = []struct {
	symbol  string
	op      operator
	negated bool
}{
	{"!=", equal, true},
	{"<>", equal, true},
	{"<=", less | equal, false},
	{">=", greater | equal, false},
	{"=", equal, false},
	{"<", less, false},
	{">", greater, false},
}

// side is the right side of a comparison: another expression, or else a literal.
type side struct {
	other   *expression
	literal literal
}

// comparison scans a condition on one value.
func (p *parser) comparison() condition {
	const tooMany = "a filter has at most 32 conditions; use IN for several values of one path"
	p.count(&p.conditions, maxConditions, p.skipSpace(), tooMany)

	left := p.compared()
	start := p.skipSpace()
	if p.take("==") {
		p.fail(start, "write = instead of ==")
	}

	for _, known := range comparisons {
		if p.take(known.symbol) {
			c := p.compare(left, known.op, p.side())
			c.negated = known.negated

			return c
		}
	}

	if p.keyword("IS") {
		return p.isNull(left)
	}

	var c condition
	negated := p.keyword("NOT")
	switch {
	case p.keyword("IN"):
		c = p.in(left)
	case p.keyword("BETWEEN"):
		c = p.between(left)
	case p.keyword("LIKE"):
		p.checkPattern(left)
		p.mention(left.mention("filter", Matched))
		c = condition{op: like, path: p.query.useExpression(left), values: p.pattern()}
	default:
		p.fail(p.at, "expected =, !=, <, <=, >, >=, BETWEEN, IN, LIKE or IS NULL; "+
			"put a name with other characters than letters, digits and _ in backquotes")
	}

	c.negated = negated

	return c
}

// compared scans a value of the object that a condition tests.
func (p *parser) compared() expression {
	start := p.skipSpace()

	var e expression
	if p.dialect == filterDialect {
		e = p.expression()
	} else {
		e.route = Route{p.operand()}
	}

	if p.withoutSubqueries && (e.route.HasSteps() || p.atArrow()) {
		p.fail(start, "a condition on one object cannot step into another one; store the value in the object")
	}

	return e
}

func (p *parser) side() side {
	if p.atOperand() {
		return side{other: new(p.compared())}
	}

	return side{literal: p.literal()}
}

// mention notes a path of the filter in the outermost query.
func (p *parser) mention(m Mention) {
	m.Type = p.subqueryType
	if m.Other != nil && m.Other.Type == "" {
		m.Other.Type = p.subqueryType
	}

	p.root.mentions = append(p.root.mentions, m)
}

// roleOf returns the role of a value in a comparison.
func roleOf(op operator) Role {
	if op == equal || op == in {
		return Equated
	}

	return Ordered
}

// compare returns the comparison of an expression with a side. If one of two expressions is a time, both are.
func (p *parser) compare(left expression, op operator, right side) condition {
	if right.other == nil {
		return p.compareWith(left, op, right.literal)
	}

	other := *right.other
	if p.dialect == filterDialect { // a predicate converts times when it is evaluated
		left.isTime = left.isTime || other.isTime || isTime(left.route.Last()) || isTime(other.route.Last())
		other.isTime = left.isTime
	}

	m := left.mention("filter", roleOf(op))
	m.Other = new(other.mention("filter", Read))
	p.mention(m)
	p.mention(*m.Other)

	c := condition{op: op, comparesPaths: true, path: p.query.useExpression(left), other: p.query.useExpression(other)}
	switch {
	case op != equal || !p.isFilter():
	case left.isReference() && other.isID():
		c.comparesID = true
	case left.isID() && other.isReference():
		c.comparesID = true
		c.path, c.other = c.other, c.path
	}

	return c
}

// compareWith returns the comparison of an expression with literals. If one of these is a time, all are.
func (p *parser) compareWith(left expression, op operator, literals ...literal) condition {
	left.isTime = left.isTime || slices.ContainsFunc(literals, func(x literal) bool { return x.isTime })
	c := condition{op: op, path: p.query.useExpression(left)}
	m := left.mention("filter", roleOf(op))

	for _, x := range literals {
		if left.isTime && p.omitsPeriod(&c, x, true) {
			m.Date = x.text
		}

		v := p.valueFor(&c, left, x)
		c.values = append(c.values, v)
		if v != nil && !left.isTime {
			m.Values = append(m.Values, v)
		}
	}

	p.mention(m)

	if roleOf(op) == Equated && p.isFilter() && left.isReference() && slices.ContainsFunc(c.values, Value.isObjectID) {
		c.ids = p.query.matchIDs(false, c.values)
	}

	return c
}

// isNull scans the rest of a condition after IS.
func (p *parser) isNull(left expression) condition {
	c := condition{op: equal, negated: p.keyword("NOT"), path: p.query.useExpression(left), values: []Value{nil}}
	if !p.keyword("NULL") {
		p.fail(p.at, "write IS NULL or IS NOT NULL, or compare with =")
	}

	p.mention(left.mention("filter", Read))

	return c
}

// between scans the bounds after BETWEEN. In a filter, one element of a list must be between two literals.
func (p *parser) between(left expression) condition {
	start := p.skipSpace()
	low := p.side()
	if !p.keyword("AND") {
		p.fail(p.at, "BETWEEN takes two values with AND between them, such as BETWEEN 1 AND 5")
	}

	high := p.side()
	if low.other != nil || high.other != nil || p.dialect != filterDialect {
		bounds := []condition{p.compare(left, greater|equal, low), p.compare(left, less|equal, high)}
		return condition{op: and, operands: bounds}
	}

	c := p.compareWith(left, between, low.literal, high.literal)
	if c.values[0].tag() != c.values[1].tag() || compare(c.values[0], c.values[1]) > 0 {
		p.warn(start, "no value is between these two; write two values of one kind, the lower one first")
	}

	return c
}

// in scans the values after IN, and sorts them. A subquery has none; see Resolve.
func (p *parser) in(left expression) condition {
	const problem = "IN takes values in parentheses, with commas between them, such as IN ('a', 'b')"
	if p.atOperand() {
		example := "owner_id = data.approvers"
		if p.dialect == changeDialect {
			example = strings.Replace(example, "owner_id", meName, 1)
		}

		p.fail(p.at, "to look for a value in the list at a path, compare with =, such as "+example)
	}

	if !p.take("(") {
		p.fail(p.at, problem)
	}

	start := p.skipSpace()
	if p.keyword("SELECT") {
		return p.inSubquery(left, start)
	}

	var literals []literal
	if !p.take(")") {
		for more := true; more; more = p.take(",") {
			literals = append(literals, p.literal())
		}

		if !p.take(")") {
			p.fail(p.at, problem)
		}
	}

	c := p.compareWith(left, in, literals...)
	slices.SortFunc(c.values, compare)

	return c
}

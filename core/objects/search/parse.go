package search

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
)

// The limits of a filter and an order.
const (
	maxFilter     = 8 << 10
	maxConditions = 32
	maxValues     = 200
	maxLevels     = 8
	maxOrder      = 3
)

// parser parses a filter by recursive descent.
type parser struct {
	*scanner
	// query is root, or one of its subqueries with the type subqueryType.
	query, root                *Query
	subqueryType               string
	conditions, values, levels int
	// withoutSubqueries is set for a condition on one object.
	withoutSubqueries bool
	dialect           dialect
}

// Where adds a filter, in the syntax of an SQL WHERE clause.
func (q *Query) Where(filter string) *fault.Fault {
	p := parser{scanner: newScanner(filter, "filter"), query: q}
	return p.where()
}

// where adds the whole text to the filter of the query.
func (p *parser) where() *fault.Fault {
	p.root = p.query
	if len(p.text) > maxFilter {
		p.fail(maxFilter, "a filter has at most 8 KiB; shorten it")
	}

	c := p.anyOf()
	if p.peek() == ')' {
		p.fail(p.at, "the parenthesis was not opened; remove it")
	}

	p.end("expected AND, OR or the end of the filter")
	p.query.filter.operands = append(p.query.filter.operands, c)
	p.query.warning = p.warning

	return p.fault
}

func (p *parser) anyOf() condition {
	return p.joined("OR", or, func() condition { return p.joined("AND", and, p.negation) })
}

func (p *parser) joined(keyword string, op operator, operand func() condition) condition {
	c := condition{op: op, operands: []condition{operand()}}
	for p.keyword(keyword) {
		c.operands = append(c.operands, operand())
	}
	if len(c.operands) == 1 {
		return c.operands[0]
	}
	return c
}

func (p *parser) negation() (c condition) {
	negated := false
	for p.keyword("NOT") {
		negated = !negated
	}
	start := p.skipSpace()
	if p.take("(") {
		p.count(&p.levels, maxLevels, start, "a filter has at most 8 levels of parentheses; remove some")
		c = p.anyOf()
		p.levels--
		if !p.take(")") {
			p.fail(p.at, "expected AND, OR or a closing parenthesis")
		}
	} else {
		c = p.comparison()
	}
	c.negated = c.negated != negated
	return c
}

func (p *parser) count(n *int, limit, at int, problem string) {
	*n++
	if *n > limit {
		p.fail(at, problem)
	}
}

// pattern returns the folded parts of a pattern between its wildcards.
func (p *parser) pattern() []Value {
	start := p.skipSpace()
	v := p.value()
	if v.tag() != tagText {
		p.fail(start, "LIKE takes a text in quotes, such as 'print%'")
		return nil
	}

	if p.keyword("ESCAPE") {
		return p.escapedPattern(string(v[1:]))
	}

	var parts []Value
	escaped := false
	for part := range bytes.SplitSeq(appendFolded(nil, v[1:]), []byte("%")) {
		last := len(parts) - 1
		switch {
		case escaped:
			parts[last] = slices.Concat(parts[last][:len(parts[last])-1], []byte("%"), part)
		case last > 0 && len(parts[last]) == 0: // %% is %
			parts[last] = part
		default:
			parts = append(parts, part)
		}
		escaped = bytes.HasSuffix(part, []byte(`\`))
	}
	return parts
}

// escapedPattern scans the character after ESCAPE, and returns the parts of a pattern in which it makes the next
// character literal. Without it, a backslash cannot precede a wildcard.
func (p *parser) escapedPattern(pattern string) (parts []Value) {
	start := p.skipSpace()
	v := p.value()
	if v.tag() != tagText || utf8.RuneCount(v[1:]) != 1 {
		p.fail(start, "ESCAPE takes one character in quotes, such as '!'")
		return nil
	}
	escape, _ := utf8.DecodeRune(v[1:])

	var part []byte
	escaped := false
	for _, r := range pattern {
		switch {
		case escaped || (r != escape && r != '%'):
			part = utf8.AppendRune(part, r)
			escaped = false
		case r == escape:
			escaped = true
		case len(part) > 0 || len(parts) == 0: // %% is %
			parts = append(parts, appendFolded(nil, part))
			part = part[:0]
		}
	}

	if escaped {
		p.fail(start, "the pattern ends with its escape character; double that character")
	}

	return append(parts, appendFolded(nil, part))
}

func (p *parser) value() Value {
	start := p.skipSpace()
	p.count(&p.values, maxValues, start, "a filter has at most 200 values; split the query")
	switch p.peek() {
	case '\'':
		return Text(p.quoted("the text has no closing quote; add ', and write '' for a quote inside a text"))
	case '"':
		return p.jsonString()
	}

	word := p.run(func(r rune) bool { return datapath.InName(r) || strings.ContainsRune("+-.", r) })
	v, f := canon.Parse([]byte(strings.ToLower(word)))
	switch {
	case f == nil:
	case f.Code == fault.LimitExceeded:
		p.fail(start, "a number has at most 64 characters")
	case word != "" && !unicode.IsLetter(rune(word[0])):
		p.fail(start, "write a number as in JSON, such as -0.5; put a date or another text in quotes, such as '2027-03-01'")
	default:
		p.fail(start, "expected a number, true, false, null or a text; put a text in straight quotes, such as 'open'")
	}

	return ValueOf(v)
}

func (p *parser) jsonString() Value {
	start := p.at
	for p.at++; p.at < len(p.text) && p.peek() != '"'; p.at++ {
		if p.peek() == '\\' {
			p.at++
		}
	}
	p.at++
	if p.at > len(p.text) {
		p.fail(start, `the text has no closing quote; add "`)
	}
	v, f := canon.Parse([]byte(p.text[start:p.at]))
	if f != nil {
		p.fail(start, `a text in double quotes must be a JSON string; write \\ for a backslash, or use single quotes`)
	}
	return ValueOf(v)
}

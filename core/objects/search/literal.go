package search

import (
	"fmt"
	"time"
)

// Warning returns the position and the fix of the first literal in the filter that does not suit its property, or "".
func (q *Query) Warning() string { return q.warning }

// literal is a value in a filter.
type literal struct {
	value Value
	// at is its position, and text its spelling.
	at   int
	text string
	// isTime reports that it is in time().
	isTime bool
}

// rangeFix is the fix for a date that is meant as a period.
const rangeFix = "write a range that ends before the next period, " +
	"such as >= time('2027-03-01') AND … < time('2027-03-02')"

// timeFix is the fix for a literal that is not a time.
const timeFix = "write a date or a time in quotes, such as '2027-03-01' or '2027-03-01 12:00:00+01:00'"

// literal scans a value, which in a filter can be in time().
func (p *parser) literal() literal {
	isTime := p.dialect == filterDialect && p.takeFunction(timeFunction)
	x := literal{at: p.skipSpace(), isTime: isTime}
	x.value = p.value()
	x.text = p.text[x.at:p.at]

	if isTime && !p.take(")") {
		p.fail(p.at, "expected a closing parenthesis after the time")
	}

	return x
}

// valueFor returns the value with which a condition compares an expression. The kinds of the properties are known, so
// it reads more forms of times for them, and warns of a value of another kind.
func (p *parser) valueFor(c *condition, left expression, x literal) Value {
	v := x.value
	if left.isTime && (v != nil || x.isTime) {
		v = p.timeIn(x)
	}

	if v == nil && left.route.HasSteps() { // it matches a missing target
		return nil
	}

	switch name := left.route.Last().withoutOld()[0]; name {
	case Data:
		if !left.isTime {
			p.checkAsText(c, x)
		}
	case "version":
		if v.tag() != tagNumber {
			p.warn(x.at, "version is a number, so this value never matches; "+
				"write a number without quotes, such as version = 3")
		}
	case "created_at", "updated_at":
		if p.omitsPeriod(c, x, left.isTime) {
			p.root.addMistake(DateAsInstant(x.text, name))
		}

		if !left.isTime {
			return p.timeLiteral(name, c.op, x)
		}
	default:
		if v.tag() != tagText {
			p.warn(x.at, name+" is a text, so this value never matches; put a text in quotes")
		}
	}

	return v
}

// timeIn returns the time that a literal names in the zone of the query.
func (p *parser) timeIn(x literal) Value {
	if x.value.tag() == tagText {
		if t, form := readTimeIn(string(x.value[1:]), p.query.zone()); form != notTime {
			return timeText(t)
		}
	}

	p.fail(x.at, "this value is compared as a time, but is not one with the year first; "+timeFix)

	return nil
}

// timeLiteral returns the time that a literal without time() names in UTC, or else its value.
func (p *parser) timeLiteral(property string, op operator, x literal) Value {
	if x.value.tag() != tagText {
		p.warn(x.at, property+" is a time, so this value never matches; "+timeFix)
		return x.value
	}

	t, form := readTime(string(x.value[1:]))
	if form == notTime {
		p.warn(x.at, property+" is a time, but this value is not, so they are compared as texts; "+timeFix)
		return x.value
	}

	if form <= dayForm && (op == equal || op == in) {
		p.warn(x.at, fmt.Sprintf("a date means its first instant in UTC, so it hardly ever equals %[1]s; "+
			"write a range, such as %[1]s >= '2027-03-01' AND %[1]s < '2027-03-02'", property))
	}

	if form != zonedForm && !p.query.isInUTC() {
		check := textCheck{name: property, literal: x.text}
		p.root.addMistake(check.mistake("is in UTC and not in time_zone, when it is compared with %s"))
	}

	return timeText(t)
}

// omitsPeriod reports whether a literal is a date that makes a comparison with times omit the rest of its day.
func (p *parser) omitsPeriod(c *condition, x literal, isTime bool) bool {
	isUpperBound := c.op == less|equal || (c.op == between && len(c.values) == 1)
	isEquated := isTime && (c.op == equal || c.op == in) // without time(), it has another warning
	if p.withoutSubqueries || x.value.tag() != tagText || (!isUpperBound && !isEquated) {
		return false
	}

	_, form := readTimeIn(string(x.value[1:]), time.UTC)

	return form != notTime && form <= dayForm
}

// DateAsInstant returns the mistake of a literal that omitsPeriod, for a path that has times.
func DateAsInstant(literal, path string) Mistake {
	return Mistake{
		Code: "date-as-instant", Parameter: "filter",
		Detail: fmt.Sprintf("%.80s means the first instant of its period, and %s is a time", literal, path),
		Fix:    rangeFix,
	}
}

func (q *Query) isInUTC() bool { return q.zone().String() == time.UTC.String() }

// checkPattern warns of LIKE on the property that is a number.
func (p *parser) checkPattern(left expression) {
	if left.route.Last().withoutOld()[0] == "version" {
		p.warn(p.skipSpace(), "version is a number, so a pattern never matches; "+
			"compare it with a number, such as version = 3")
	}
}

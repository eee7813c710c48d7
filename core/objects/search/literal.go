package search

import "fmt"

// Warning returns the position and the fix of the first literal in the filter that does not suit its property, or "".
func (q *Query) Warning() string { return q.warning }

// literal scans the value that a condition compares with. The kinds of the properties are known, so it reads more forms of times for
// them, and warns of a value of another kind.
func (p *parser) literal(c *condition) Value {
	start := p.skipSpace()
	v := p.value()
	path := p.query.paths[c.path].withoutOld()
	switch name := path[0]; name {
	case Data:
	case "version":
		if v.tag() != tagNumber {
			p.warn(start, "version is a number, so this value never matches; write a number without quotes, such as version = 3")
		}
	case "created_at", "updated_at":
		return p.timeLiteral(start, name, c.op, v)
	default:
		if v.tag() != tagText {
			p.warn(start, name+" is a text, so this value never matches; put a text in quotes")
		}
	}
	return v
}

// timeLiteral returns the time that a value names, or else the value itself.
func (p *parser) timeLiteral(start int, property string, op operator, v Value) Value {
	const fix = "write a date or a time in quotes, such as '2027-03-01' or '2027-03-01 12:00:00+01:00'"
	if v.tag() != tagText {
		p.warn(start, property+" is a time, so this value never matches; "+fix)
		return v
	}
	t, form := readTime(string(v[1:]))
	if form == notTime {
		p.warn(start, property+" is a time, but this value is not, so they are compared as texts; "+fix)
		return v
	}
	if form <= dayForm && (op == equal || op == in) {
		p.warn(start, fmt.Sprintf("a date means its first instant in UTC, so it hardly ever equals %[1]s; "+
			"write a range, such as %[1]s >= '2027-03-01' AND %[1]s < '2027-03-02'", property))
	}
	return timeText(t)
}

// checkPattern warns of LIKE on the property that is a number.
func (p *parser) checkPattern(c *condition) {
	if p.query.paths[c.path].withoutOld()[0] == "version" {
		p.warn(p.skipSpace(), "version is a number, so a pattern never matches; compare it with a number, such as version = 3")
	}
}

package search

import (
	"bytes"
	"slices"
	"strings"
	"time"
)

// timeFunction is the function that reads a text as a time.
const timeFunction = "time"

// expression is a value that a query reads from each object: the one at a route, perhaps as a time.
type expression struct {
	route  Route
	isTime bool
}

// expression scans a route, which can be in time().
func (s *scanner) expression() expression {
	if !s.takeFunction(timeFunction) {
		return expression{route: s.route()}
	}

	e := expression{route: s.route(), isTime: true}
	s.closeArgument()

	return e
}

// CallsTime reports whether a text may contain time().
func CallsTime(text string) bool {
	return strings.Contains(strings.ToLower(strings.Join(strings.Fields(text), "")), timeFunction+"(")
}

// String returns the expression as a caller writes it.
func (e expression) String() string {
	if e.isTime {
		return timeFunction + "(" + e.route.String() + ")"
	}

	return e.route.String()
}

// derivation computes the value of an expression from the stored value at the first path of its route. So a table has
// only stored values, which do not depend on the caller or on other objects.
type derivation struct {
	expression
	// sources are the indexes of the first path, and of its other paths if the field was renamed.
	sources []int
	zone    *time.Location
	// steps has one entry for each path after the first.
	steps []*Step
	// skipped reports that time() has met a value other than a time or null.
	skipped bool

	// from is the last stored value, and to its result. A row is asked for several times, and neighbours are often equal.
	// from has qualified IDs, and reached is the result with them.
	from, to, reached Value
}

// useExpression is use for an expression.
func (q *Query) useExpression(e expression) int {
	e.isTime = e.isTime && !isTime(e.route.Last()) // the properties have the form of a time already
	if !e.isTime && !e.route.HasSteps() {
		return q.use(e.route[0])
	}

	for i, d := range q.derived {
		if d != nil && d.isTime == e.isTime && d.route.Equal(e.route) {
			return i
		}
	}

	index := len(q.paths)
	d := &derivation{expression: e, sources: []int{index}, zone: q.zone()}
	for i := 1; i < len(e.route); i++ {
		d.steps = append(d.steps, &Step{Path: e.route[i], IsReference: i < len(e.route)-1})
	}

	q.paths = append(q.paths, e.route[0])
	q.derived = append(q.derived, make([]*derivation, index-len(q.derived))...)
	q.derived = append(q.derived, d)

	return index
}

// isDerived reports whether the value at an index of q.paths is another one than the stored one.
func (q *Query) isDerived(path int) bool { return path < len(q.derived) && q.derived[path] != nil }

// nameOf returns the expression at an index of q.paths.
func (q *Query) nameOf(path int) string {
	if q.isDerived(path) {
		return q.derived[path].String()
	}

	return q.paths[path].String()
}

func (q *Query) zone() *time.Location {
	if q.Zone == nil {
		return time.UTC
	}

	return q.Zone
}

// of returns the value for the current object. It is unknownCell if a stored value was cut.
func (d *derivation) of(row *cells) Value {
	from := d.stored(row)
	if from.tag() == tagCut {
		return unknownCell
	}

	if len(d.steps) > 0 {
		from = from.qualified(row.importer())
	}

	if bytes.Equal(from, d.from) {
		return d.to
	}

	d.reached = row.steps.follow(d.steps, from, row)
	d.to = d.reached.unqualified()
	if d.isTime {
		d.to = d.times(d.to, row)
	}

	d.from = from
	if row.meter.exhausted { // the result is incomplete
		d.from = unknownCell
	}

	return d.to
}

// stored returns the values at the sources as one.
func (d *derivation) stored(row *cells) Value {
	if len(d.sources) == 1 {
		return row.stored(d.sources[0])
	}

	values := make([]Value, len(d.sources))
	for i, source := range d.sources {
		values[i] = row.stored(source)
	}

	return either(values)
}

// either returns the value of a renamed field, given the values at its paths. It is a list if several have one.
func either(values []Value) Value {
	values = slices.DeleteFunc(values, func(v Value) bool { return len(v) == 0 })
	values = slices.CompactFunc(values, func(a, b Value) bool { return bytes.Equal(a, b) })

	switch {
	case len(values) == 0:
		return nil
	case len(values) == 1:
		return values[0]
	case slices.ContainsFunc(values, func(v Value) bool { return v.tag() == tagCut }):
		return unknownCell
	}

	var all []Value
	for _, v := range values {
		all = slices.AppendSeq(all, v.elements())
	}

	return listOf(all)
}

// times returns a value, or each element of a list, as a time. Any other value becomes null.
func (d *derivation) times(v Value, row *cells) Value {
	convert := func(e Value) Value {
		row.meter.spent += workPerTime
		t := e.asTime(d.zone)
		d.skipped = d.skipped || (t == nil && len(e) > 0)

		return t
	}

	return v.mapped(convert)
}

package search

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rename"
)

// Outcome is the result of a Predicate.
type Outcome uint8

// The outcomes. A predicate is undecidable if its result depends on an order comparison of different kinds, on
// which of the different values of a renamed field counts, or on a negated comparison with a literal that only some
// items of a list meet. A rule then denies, and a grant gives nothing.
const (
	DoesNotHold = Outcome(no)
	Undecidable = Outcome(unknown)
	Holds       = Outcome(yes)
)

// Subject is one state of an object. In the zero value, all paths are missing.
type Subject struct {
	// Data is a result of canon.Parse.
	Data canon.Value
	// Property returns the value of one of Properties, or of FirstOwnerID.
	Property func(name string) Value
}

// Facts are the input of a Predicate.
type Facts struct {
	New, Old Subject
	Me       string
	Renamed  rename.Fields
}

// Evaluate returns the outcome for some facts. A missing value is null, which equals only null and has no order.
func (p *Predicate) Evaluate(facts *Facts) Outcome {
	e := evaluation{facts: facts, paths: p.query.paths, readings: make([][]Value, len(p.query.paths))}

	return Outcome(e.eval(&p.query.filter, false))
}

// evaluation is one run of a predicate.
type evaluation struct {
	facts *Facts
	paths []Path
	// readings has the results of read.
	readings [][]Value
	row      cells
}

// eval is condition.eval. An undecidable part counts only if the other parts leave the result open. negated
// reports an odd number of negations around the condition.
func (e *evaluation) eval(c *condition, negated bool) (result verdict) {
	negated = negated != c.negated

	switch c.op {
	case and:
		result = yes
		for i := 0; i < len(c.operands) && result != no; i++ {
			result = min(result, e.eval(&c.operands[i], negated))
		}
	case or:
		for i := 0; i < len(c.operands) && result != yes; i++ {
			result = max(result, e.eval(&c.operands[i], negated))
		}
	default:
		result = e.comparison(c)
		if result == yes && negated && !c.comparesPaths && !e.holdsForAllItems(c) {
			result = unknown
		}
	}

	if c.negated {
		return yes - result
	}

	return result
}

// comparison returns the verdict on which all readings of the paths agree.
func (e *evaluation) comparison(c *condition) verdict {
	if c.comparesPaths && c.op == equal && e.isSameField(e.paths[c.path], e.paths[c.other]) {
		return verdictOf(e.isUnchanged(e.paths[c.path].withoutOld()))
	}

	others := []Value{nil}
	if c.comparesPaths {
		others = e.read(c.other)
	}

	var agreed verdict
	for i, v := range e.read(c.path) {
		for k, other := range others {
			result := e.compare(c, v, other)
			if i+k > 0 && result != agreed {
				return unknown
			}

			agreed = result
		}
	}

	return agreed
}

// holdsForAllItems reports whether each item at a path meets a comparison with literals. Otherwise one harmless item
// would hide the others, which filters then find.
func (e *evaluation) holdsForAllItems(c *condition) bool {
	for _, v := range e.read(c.path) {
		for item := range v.elements() {
			if e.compare(c, item, nil) != yes {
				return false
			}
		}
	}

	return true
}

// compare evaluates a comparison for one value of its path, and one of its other path if it has two.
func (e *evaluation) compare(c *condition, v, other Value) verdict {
	switch {
	case !c.comparesPaths && c.op&(less|greater) == 0:
		return c.evalValue(v, &e.row)
	case !c.comparesPaths:
		return ordered(c.op, v, c.values[0])
	case c.op == equal:
		return verdictOf(e.areEqual(c, v, other))
	case isTime(e.paths[c.path]) || isTime(e.paths[c.other]):
		return ordered(c.op, asTimes(v), asTimes(other))
	}

	return ordered(c.op, v, other)
}

func (e *evaluation) subject(p Path) *Subject {
	if p.isOld() {
		return &e.facts.Old
	}

	return &e.facts.New
}

// read returns the value at a path. A renamed field with different values at its paths has one for each.
func (e *evaluation) read(index int) []Value {
	if e.readings[index] == nil {
		e.readings[index] = e.valuesAt(e.subject(e.paths[index]), e.paths[index].withoutOld())
	}

	return e.readings[index]
}

func (e *evaluation) valuesAt(s *Subject, p Path) []Value {
	switch {
	case p[0] == meName:
		return []Value{Text(e.facts.Me)}
	case !p.InData() && s.Property == nil:
		return []Value{nil}
	case !p.InData():
		return []Value{s.Property(p[0])}
	case e.facts.Renamed.Aliases(p[1:]) == nil:
		return []Value{p.Lookup(s.Data)}
	}

	present := e.facts.Renamed.Of(p[1:]).Present(s.Data)
	if len(present) == 0 {
		return []Value{nil}
	}

	if len(present) == 1 {
		v, _ := lookup(s.Data, present[0])
		return []Value{v}
	}

	values := make([]Value, len(present))
	for i, first := range present {
		values[i], _ = lookup(e.facts.Renamed.Lookup(s.Data, first), nil)
	}

	return slices.CompactFunc(values, func(a, b Value) bool { return bytes.Equal(a, b) })
}

// isSameField reports whether two paths name one field of the data, before and after the change.
func (e *evaluation) isSameField(a, b Path) bool {
	if a.isOld() == b.isOld() {
		return false
	}

	a = a.withoutOld()
	b = b.withoutOld()

	return a.InData() && b.InData() && e.facts.Renamed.Of(a[1:]).Has(b[1:])
}

// isUnchanged compares the whole value of a field, since a list that contains the stored value is another value.
func (e *evaluation) isUnchanged(p Path) bool {
	f := e.facts
	if f.Renamed.Covers(p[1:]) {
		return !f.Renamed.Differs(f.Old.Data, f.New.Data, p[1:])
	}

	return areSame(f.Renamed.Lookup(f.Old.Data, p[1:]), f.Renamed.Lookup(f.New.Data, p[1:]))
}

// areEqual compares the values of two paths. A list equals each of its items; two lists or objects must be the same.
func (e *evaluation) areEqual(c *condition, a, b Value) bool {
	if a.tag() >= tagMap && b.tag() >= tagMap {
		return areSame(e.whole(e.paths[c.path]), e.whole(e.paths[c.other]))
	}

	if isTime(e.paths[c.path]) || isTime(e.paths[c.other]) {
		a = asTimes(a)
		b = asTimes(b)
	}

	for x := range a.elements() {
		for y := range b.elements() {
			if bytes.Equal(x, y) {
				return true
			}
		}
	}

	return false
}

// whole returns the JSON value at a path into the data.
func (e *evaluation) whole(p Path) canon.Value {
	return e.facts.Renamed.Lookup(e.subject(p).Data, p.withoutOld()[1:])
}

// areSame compares two JSON values, and their numbers, texts and times as a filter does.
func areSame(a, b canon.Value) bool {
	sameMember := func(x, y canon.Member) bool { return x.Name == y.Name && areSame(x.Value, y.Value) }

	switch {
	case a.Kind != b.Kind:
		return false
	case a.Kind == canon.Array:
		return slices.EqualFunc(a.Elems, b.Elems, areSame)
	case a.Kind == canon.Object:
		return slices.EqualFunc(a.Members, b.Members, sameMember)
	}

	return a.Equal(b) || bytes.Equal(ValueOf(a), ValueOf(b))
}

// ordered evaluates an order comparison. One pair of items of lists is enough, but all must have one kind.
func ordered(op operator, a, b Value) verdict {
	leastOfA, greatestOfA := a.bounds()
	leastOfB, greatestOfB := b.bounds()
	if leastOfA == nil || leastOfB == nil {
		return no
	}

	kind := leastOfA.tag()
	if kind == tagMap || greatestOfA.tag() != kind || leastOfB.tag() != kind || greatestOfB.tag() != kind {
		return unknown
	}

	order := compare(greatestOfA, leastOfB)
	if op&less != 0 {
		order = compare(leastOfA, greatestOfB)
	}

	return verdictOf(op&(less<<(1+order)) != 0)
}

// bounds returns the least and the greatest element that is not null; nil if there is none.
func (v Value) bounds() (least, greatest Value) {
	for e := range v.elements() {
		if len(e) == 0 {
			continue
		}

		if least == nil {
			least = e
		}

		greatest = e
	}

	return least, greatest
}

func isTime(p Path) bool {
	name := p.withoutOld()[0]

	return name == "created_at" || name == "updated_at"
}

// asTimes returns the times that the elements of a value name, as a list. Any other text becomes a kind without order.
func asTimes(v Value) Value {
	var times []Value
	for e := range v.elements() {
		if e.tag() == tagText {
			t, form := readTime(string(e[1:]))
			e = timeText(t)
			if form == notTime {
				e = Value{tagMap}
			}
		}

		times = append(times, e)
	}

	return listOf(times)
}

package search

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/fault"
)

const (
	// maxGroupKeys is the number of paths in group_by.
	maxGroupKeys = 2
	// maxPairBytes is the size of the groups that one object can be in. That is about 100,000 pairs of short values.
	maxPairBytes = 16 << 20
)

// groupKey is an entry of group_by.
type groupKey struct {
	// name is the entry in a normal spelling.
	name string
	// position is the place of its value among the selected ones. period is nil unless times are grouped.
	position int
	period   *period
}

// GroupBy groups by one or two expressions, each of which can be in day(), month() or year() of a time zone. The tally
// returns up to limit groups.
func (t *Tally) GroupBy(text string, zone *time.Location, limit int) *fault.Fault {
	s := newScanner(text, "group_by")
	s.entries(maxGroupKeys, "paths", "data.status,month(created_at)", func() {
		name, e, form := s.groupKey()
		if s.fault != nil {
			return
		}

		key := groupKey{name: name, position: t.query.selectExpression(e)}
		role := Read
		if form != notTime {
			key.period = &period{form: form, zone: zone}
			role = Timed
		}

		t.keys = append(t.keys, key)
		t.query.mention("group_by", e, role)
	})

	t.limit = limit
	if len(t.keys) == maxGroupKeys {
		t.query.pair = []int{t.keys[0].position, t.keys[1].position}
	}

	return s.fault
}

// groupKey scans an entry of group_by. form is the precision of its period, if it has one.
func (s *scanner) groupKey() (name string, e expression, form timeForm) {
	start := s.skipSpace()
	if s.atFunction(timeFunction) {
		e = s.expression()
		return e.String(), e, notTime
	}

	function := s.function()
	if function != "" && periodForms[function] == notTime {
		s.fail(start, "the functions are day, month and year, such as month(created_at)")
	}

	e = s.expression()
	if function == "" {
		return e.String(), e, notTime
	}

	s.closeArgument()

	return function + "(" + e.String() + ")", e, periodForms[function]
}

// of returns the value of the key for an object. It is valid until the next call.
func (k *groupKey) of(selected []Value) (v Value, work int) {
	if k.period == nil {
		return selected[k.position], 0
	}

	return k.period.of(selected[k.position])
}

// addToGroups adds an object to the group of its value, or to the group of each element of a list. With two keys, a
// group is a pair of these. Maps have no group.
func (t *Tally) addToGroups(selected []Value) {
	first, work := t.keys[0].of(selected)
	t.work += work

	var second Value
	if len(t.keys) > 1 {
		second, work = t.keys[1].of(selected)
		t.work += work
	}

	if first.tag() != tagList && second.tag() != tagList {
		t.addToPair(first, second)
		return
	}

	for a := range first.elements() {
		for b := range second.elements() {
			t.work += workPerLookup
			t.addToPair(a, b)
		}
	}
}

func (t *Tally) addToPair(first, second Value) {
	switch {
	case first.tag() == tagMap, second.tag() == tagMap:
	case len(t.keys) == 1:
		t.addToGroup(first)
	default:
		t.pair = append(appendEscaped(t.pair[:0], nullLast(first)), nullLast(second)...)
		t.work += len(t.pair) / bytesPerWork
		t.addToGroup(t.pair)
	}
}

// lastValue follows all values. It stands for null where that comes last.
var lastValue = Value{0xFF}

func nullLast(v Value) Value {
	if len(v) == 0 {
		return lastValue
	}

	return v
}

// valuesOf returns the value of a group for each key.
func (t *Tally) valuesOf(g *group) []Value {
	if len(t.keys) == 1 {
		return []Value{Value(g.value)}
	}

	first, second, _ := bytes.Cut([]byte(g.value), []byte{0, 0})
	values := []Value{bytes.ReplaceAll(first, []byte{0, 1}, []byte{0}), second}
	for i := range values {
		if bytes.Equal(values[i], lastValue) {
			values[i] = nil
		}
	}

	return values
}

// pairBytes returns the size of the groups of an object with some selected values, if one of two keys is a list;
// otherwise 0.
func (q *Query) pairBytes(selected []Value) int {
	if q.pair == nil {
		return 0
	}

	first := selected[q.pair[0]]
	second := selected[q.pair[1]]
	if first.tag() != tagList && second.tag() != tagList {
		return 0
	}

	length := func(v Value) (n int) {
		for range v.elements() {
			n++
		}

		return n
	}

	return length(first)*(len(second)+groupBytes*length(second)) + length(second)*len(first)
}

// groupTerm is a term in the order of groups: a measure, a key, or else the count.
type groupTerm struct {
	measure    *Measure
	key        int
	descending bool
}

// byCount is groupTerm.key for the other terms.
const byCount = -1

// OrderBy sets the order of the groups, after GroupBy: up to three of count, an entry of group_by, and a function such
// as sum(data.total), each with an optional minus. It adds a function that the tally lacks to its measures.
func (t *Tally) OrderBy(order string) *fault.Fault {
	s := newScanner(order, "order")
	s.entries(maxOrder, "terms", "-sum(data.total),count", func() {
		term := groupTerm{descending: s.take("-"), key: byCount}
		if function, ok := s.measureFunction(); ok {
			term.measure = new(t.measureInOrder(s, function))
			s.closeArgument()
		} else if !s.keyword("count") {
			term.key = t.keyInOrder(s)
		} else if s.take("(") { // as in SQL
			s.take("*")
			s.closeArgument()
		}

		t.order = append(t.order, term)
	})

	return s.fault
}

// OrdersByMeasure reports whether an order of groups has a function such as sum.
func OrdersByMeasure(order string) bool {
	for term := range strings.SplitSeq(order, ",") {
		s := newScanner(term, "order")
		s.take("-")
		if _, ok := s.measureFunction(); ok {
			return true
		}
	}

	return false
}

// measureFunction scans the name of a Function and its opening parenthesis, if they are next.
func (s *scanner) measureFunction() (Function, bool) {
	for _, f := range []Function{Sum, Avg, Min, Max} {
		if s.takeFunction(string(f)) {
			return f, true
		}
	}

	return "", false
}

// measureInOrder scans the argument of a function, and returns its measure.
func (t *Tally) measureInOrder(s *scanner, function Function) Measure {
	m := t.measure(s, function, "order")
	isSame := func(other Measure) bool { return other.Function == function && other.input == m.input }
	if s.fault == nil && !slices.ContainsFunc(t.measures, isSame) {
		t.measures = append(t.measures, m)
	}

	return m
}

// keyInOrder scans an entry of group_by, and returns its index.
func (t *Tally) keyInOrder(s *scanner) int {
	start := s.skipSpace()
	probe := *s
	name, _, _ := probe.groupKey()

	i := slices.IndexFunc(t.keys, func(k groupKey) bool { return k.name == name })
	if probe.fault != nil || i < 0 {
		s.fail(start, "order the groups by count, by an entry of group_by, or by sum, avg, min or max of a path, "+
			"such as -sum(data.total)")
		return 0
	}

	s.at = probe.at

	return i
}

// rankOf returns bytes that are in the order of the groups. Null comes last in both directions.
func (t *Tally) rankOf(g *group) (rank []byte) {
	for _, term := range t.order {
		var v Value
		switch {
		case term.measure != nil:
			v = g.summaries[term.measure.input].result(term.measure.Function)
		case term.key == byCount:
			v = newDecimal(int64(g.count), 0).value()
		default:
			v = t.valuesOf(g)[term.key]
		}

		if len(v) == 0 {
			rank = append(rank, lastValue...)
			continue
		}

		start := len(rank)
		rank = appendEscaped(rank, v)
		if term.descending {
			invert(rank[start:])
		}
	}

	return rank
}

// compareGroups orders by the rank, or without an order frequent values first. Ties are in the order of the values,
// with null last.
func (t *Tally) compareGroups(a, b *group) int {
	order := cmp.Compare(b.count, a.count)
	if t.order != nil {
		order = bytes.Compare(a.rank, b.rank)
	}

	if order != 0 {
		return order
	}

	return cmp.Compare(cmp.Or(a.value, "\xff"), cmp.Or(b.value, "\xff"))
}

package search

import (
	"encoding/binary"

	"github.com/weir-store/weir/core/fault"
)

// OrderBy sets the order: terms with commas between them, each with an optional minus. A term is an expression, which
// can be in lower(), or the number of some referrers.
func (q *Query) OrderBy(order string) *fault.Fault {
	s := newScanner(order, "/order") // an invalid order has always been a malformed request
	for more := true; more; more = s.take(",") {
		if len(q.order) == maxOrder {
			s.fail(s.skipSpace(), "an order has at most 3 paths")
		}

		q.order = append(q.order, q.orderTerm(s))
	}

	s.end("put commas between paths, and a minus before one to reverse it, such as -data.due,data.title")

	return s.fault
}

func (q *Query) orderTerm(s *scanner) orderTerm {
	term := orderTerm{descending: s.take("-")}
	if s.takeFunction("referrers") {
		term.referrers = &ReferrerCounts{Referrer: s.referrer(), counts: map[ID]uint32{}}
		s.closeArgument()
		q.mentions = append(q.mentions, term.referrers.Mention("order"))

		return term
	}

	term.plain = s.takeFunction("lower")
	start := s.skipSpace()
	if !s.atFunction(timeFunction) && s.function() != "" {
		s.fail(start, "the functions in an order are lower, time and referrers, such as lower(data.name)")
	}

	e := s.expression()
	if term.plain {
		s.closeArgument()
	}

	term.path = q.useExpression(e)
	q.mention("order", e, Read)

	return term
}

// isStored reports whether an index can have the order of the term.
func (t orderTerm) isStored(q *Query) bool { return t.referrers == nil && !q.isDerived(t.path) }

// ReferrerCounts has the number of referrers of each object, for an order. The caller of the query fills it before the
// run.
type ReferrerCounts struct {
	Referrer
	counts map[ID]uint32
}

// OrderedReferrers returns the referrers by whose number the query orders.
func (q *Query) OrderedReferrers() (all []*ReferrerCounts) {
	for _, t := range q.order {
		if t.referrers != nil {
			all = append(all, t.referrers)
		}
	}

	return all
}

// Collect implements Options.Collect, for a query with SelectReferences.
func (c *ReferrerCounts) Collect(_ ID, values []Value) (work int) {
	for e := range either(values).elements() {
		if id, ok := e.objectID(); ok {
			c.counts[id]++
		}
	}

	return 0
}

// Size estimates the memory of the counts.
func (c *ReferrerCounts) Size() int {
	const perObject = 48

	return perObject * len(c.counts)
}

// appendKey appends the position of an object in the order of the term.
func (c *ReferrerCounts) appendKey(b []byte, id ID, descending bool) []byte {
	n := c.counts[id]
	if descending {
		n = ^n
	}

	return binary.BigEndian.AppendUint32(b, n)
}

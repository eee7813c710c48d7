package sync

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/protocol"
)

// maxHeld limits the items that a partner can report for one interval, which may have grown since it was counted.
const maxHeld = 64 * wire.IntervalSize

// comparison finds the objects in which the partner differs, newest first, in steps of about one interval.
type comparison struct {
	round uint64
	// upto is the highest ID that is not compared yet, and stored the value of it that the state has; an empty bound does not limit.
	upto, stored string
	// intervals are the partner's intervals from upto on.
	intervals []wire.Interval
	// own are the objects of the first interval from upto down to below, where the scan continues.
	own   []wire.Held
	below string
	// held are the partner's objects of the first interval from upto on, if listed.
	held   []wire.Held
	listed bool
	files  exchange.FileSearch

	differences []string
	dropped     connector.Counts
	done        bool
}

func newComparison(round uint64, upto string) *comparison {
	return &comparison{round: round, upto: upto, stored: upto, below: step16(upto, 1)}
}

// step16 returns the ID after or before another one; empty if there is none.
func step16(id string, by int) string {
	b, ok := urn.ID(id).Bytes()
	for i := len(b) - 1; ok && i >= 0; i-- {
		sum := int(b[i]) + by
		b[i] = byte(sum)
		if sum >= 0 && sum <= 0xFF {
			return string(urn.FromBytes(urn.PrefixObject, b))
		}
	}
	return ""
}

type (
	askFunc  func(wire.CompareRequest) (wire.CompareAnswer, error)
	scanFunc func(below, above string) (exchange.Part, error)
)

// advance compares the next objects. After an error it can be called again.
func (c *comparison) advance(ask askFunc, scan scanFunc) error {
	if len(c.intervals) == 0 {
		return c.askIntervals(ask)
	}
	interval := c.intervals[0]
	part, err := scan(c.below, interval.Above)
	if err != nil {
		return err
	}
	own, complete := slices.Concat(c.own, part.Objects), part.Last == ""
	equal := complete && !c.listed && len(own) == interval.Count && wire.HeldDigest(own) == interval.Digest
	if !equal && !c.listed && (complete || len(own) > interval.Count) {
		if err := c.askItems(ask, interval); err != nil {
			return err
		}
	}
	c.own, c.below, c.dropped = own, part.Last, c.dropped.Plus(part.Dropped)
	if c.listed {
		c.diff(part.Last)
	}
	if complete {
		c.intervals, c.own, c.listed = c.intervals[1:], nil, false
		c.upto, c.below, c.done = interval.Above, step16(interval.Above, 1), interval.Above == ""
	}
	return nil
}

func (c *comparison) askIntervals(ask askFunc) error {
	answer, err := ask(wire.CompareRequest{Upto: c.upto})
	if err != nil {
		return err
	}
	upto := c.upto
	for i, interval := range answer.Intervals {
		unbounded := interval.Above == "" && i == len(answer.Intervals)-1
		descends := wire.IsObjectID(interval.Above) && (upto == "" || interval.Above < upto)
		if !unbounded && !descends || interval.Count < 0 || interval.Count > wire.IntervalSize {
			return protocol.ErrAnswer
		}
		upto = interval.Above
	}
	if c.intervals = answer.Intervals; len(c.intervals) == 0 || answer.Next == "" && upto != "" {
		c.intervals = append(c.intervals, wire.Interval{Digest: wire.HeldDigest(nil)}) // the partner holds nothing below
	}
	return nil
}

func (c *comparison) askItems(ask askFunc, interval wire.Interval) error {
	var held []wire.Held
	for upto, more := c.upto, interval.Count > 0; more; {
		answer, err := ask(wire.CompareRequest{Above: interval.Above, Upto: upto, Items: true})
		if err != nil {
			return err
		}
		items := slices.DeleteFunc(answer.Items, func(h wire.Held) bool { return h.ObjectID <= interval.Above || upto != "" && h.ObjectID > upto })
		slices.SortFunc(items, func(a, b wire.Held) int { return strings.Compare(b.ObjectID, a.ObjectID) })
		held = append(held, items...)
		if len(held) > maxHeld {
			return protocol.ErrAnswer
		}
		if more = len(items) >= wire.IntervalSize; more {
			upto = step16(items[len(items)-1].ObjectID, -1)
			more = upto > interval.Above
		}
	}
	c.held, c.listed = held, true
	return nil
}

// diff moves the own and the held objects down to an ID into the differences; all if it is empty.
func (c *comparison) diff(lowest string) {
	for len(c.own) > 0 || len(c.held) > 0 && c.held[0].ObjectID >= lowest {
		switch {
		case len(c.held) == 0 || len(c.own) > 0 && c.own[0].ObjectID > c.held[0].ObjectID:
			c.differences, c.own = append(c.differences, c.own[0].ObjectID), c.own[1:]
		case len(c.own) == 0 || c.own[0].ObjectID < c.held[0].ObjectID:
			c.differences, c.held = append(c.differences, c.held[0].ObjectID), c.held[1:]
		default:
			if c.own[0] != c.held[0] {
				c.differences = append(c.differences, c.own[0].ObjectID)
			}
			c.own, c.held = c.own[1:], c.held[1:]
		}
	}
	if lowest != "" {
		c.upto = step16(lowest, -1)
	}
}

// due returns the next differences, or the end of the comparison; nil if there is nothing to commit.
func (c *comparison) due() *exchange.Comparison {
	switch {
	case len(c.differences) > wire.MaxItems:
		return &exchange.Comparison{Differences: c.differences[:wire.MaxItems], Upto: c.stored}
	case len(c.differences) > 0 || c.done:
		return &exchange.Comparison{Differences: c.differences, Upto: c.upto, Done: c.done, Dropped: c.dropped}
	}
	return nil
}

// committed records that the first n differences of a result of due are in a batch.
func (c *comparison) committed(due *exchange.Comparison, n int) {
	if c.differences = c.differences[n:]; len(c.differences) == 0 {
		c.stored, c.dropped = due.Upto, nil
	}
}

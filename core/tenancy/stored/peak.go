package stored

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Cut begins a new interval for the peaks of an organization, now or at a later time. It replaces a cut that has not been reached.
func Cut(tx *op.Tx, org urn.ID, at state.Time) {
	k := counterKey("", string(org))
	c, ok := counters.Get(tx, k)
	if !ok {
		c = &counter{Name: string(org)}
	}
	c.advance(tx, tx.Time())
	c.Cut = at
	counters.PutWithoutHistory(tx.Tx, k, c)
}

// advance moves the counter of an organization to the interval of a time. It is called before the amount changes.
func (c *counter) advance(tx *op.Tx, at state.Time) {
	start := at.Month(0)
	if c.Cut != 0 && c.Cut <= at {
		start, c.Cut = max(start, c.Cut), 0
	}
	if start <= c.Since {
		return
	}
	if c.Since != 0 {
		intervals.Insert(tx.Tx, c)
	}
	switch month := start.Month(0); {
	case start == month:
		c.Earlier = nil
	case c.Since < month:
		c.Earlier = new(c.Amount)
	default:
		c.Earlier = new(c.peakOfMonth())
	}
	c.Since, c.Peak = start, c.Amount
}

// peakOfMonth returns the highest amount from the start of the month until the end of the interval.
func (c *counter) peakOfMonth() Amount {
	if c.Earlier == nil {
		return c.Peak
	}
	return c.Peak.max(*c.Earlier)
}

// lastBefore returns the counter of an organization at the end of its last interval that begins before a time.
func lastBefore(v state.View, org urn.ID, at state.Time) (*counter, bool) {
	state.Charge(v, state.RecordWork)
	c, ok := counters.Get(v, counterKey("", string(org)))
	if !ok || c.Since < at {
		return c, ok
	}
	return state.First(intervals.Scan(v, state.Range{Prefix: intervals.Key(string(org)), After: intervals.Key(string(org), at), Reverse: true}))
}

// Peak returns the highest amount of an organization from one time until before another, within one month. Each time is the
// start of a month or a cut. v must be the newest state.
func Peak(v state.View, org urn.ID, from, until state.Time) (peak Amount) {
	for {
		c, ok := lastBefore(v, org, until)
		switch {
		case !ok:
			return peak
		case c.Since < from:
			return peak.max(c.Amount)
		case from == from.Month(0):
			return c.peakOfMonth()
		case c.Since == from:
			return peak.max(c.Peak)
		}
		peak, until = peak.max(c.Peak), c.Since
	}
}

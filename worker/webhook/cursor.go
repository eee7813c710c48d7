package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/feed"
)

// readAtOnce limits the entries or events that one endpoint reads before the others have their turn.
const readAtOnce = 256

// window limits the events of a cursor that are in memory.
const window = 1024

// cursor is the position of an endpoint or its replay, with the events that were read but not reported.
type cursor struct {
	read       uint64
	deliveries []*delivery
}

// behind reports whether the cursor can read entries up to end.
func (c *cursor) behind(end uint64) bool { return c.read < end && len(c.deliveries) < window }

// fill reads some entries up to end, and adds the deliveries that admit returns.
func (c *cursor) fill(v state.View, t *feed.Feed, end uint64, admit func(*events.Event) *delivery) {
	c.read = max(c.read, t.Pruned)
	for left := readAtOnce; left > 0 && c.behind(end); {
		c.read++
		all := t.At(v, c.read).Events(v)
		for _, event := range all {
			if d := admit(event); d != nil {
				c.deliveries = append(c.deliveries, d)
			}
		}
		left -= max(len(all), 1)
	}
}

// rewind returns to the first of the last entries whose events are not started, so that new filters apply from there.
func (c *cursor) rewind(started uint64) {
	all := c.deliveries
	for i, d := range slices.Backward(all) {
		if d.phase != ready || d.event.Sequence <= started {
			return
		}
		if i == 0 || all[i-1].event.Sequence != d.event.Sequence {
			c.read, c.deliveries = d.event.Sequence-1, all[:i]
		}
	}
}

// position returns the entry up to which all events are in a report.
func (c *cursor) position() uint64 {
	for _, d := range c.deliveries {
		if d.phase != reported {
			return d.event.Sequence - 1
		}
	}
	return c.read
}

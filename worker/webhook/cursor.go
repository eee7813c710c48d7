package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/feed"
)

// readAtOnce limits the entries that one endpoint reads before the others have their turn.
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
	for end = min(end, c.read+readAtOnce); c.behind(end); {
		c.read++
		if event := t.At(v, c.read).Event; event != nil {
			if d := admit(event); d != nil {
				c.deliveries = append(c.deliveries, d)
			}
		}
	}
}

// rewind returns to the first of the last events that are not started, so that new filters apply from there.
func (c *cursor) rewind(started uint64) {
	for _, d := range slices.Backward(c.deliveries) {
		if d.phase != ready || d.event.Sequence <= started {
			return
		}
		c.read, c.deliveries = d.event.Sequence-1, c.deliveries[:len(c.deliveries)-1]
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

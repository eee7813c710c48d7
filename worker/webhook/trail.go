package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/state"
)

const (
	// cachedEntries covers the entries that a new leader reads again for all endpoints.
	cachedEntries = 1 << 14
	// readAtOnce limits the entries that one endpoint reads before the others have their turn.
	readAtOnce = 256
)

// trail caches entries and their events, so that each is parsed once for all endpoints.
type trail struct {
	// The entries after pruned and up to end can be read.
	pruned uint64
	end    audit.Position
	slots  [cachedEntries]slot
}

type slot struct {
	entry *chain.Entry
	event *events.Event // nil if the entry has none
}

func (t *trail) at(v state.View, sequence uint64) slot {
	s := &t.slots[sequence%cachedEntries]
	if s.entry == nil || s.entry.Sequence != sequence {
		for _, entry := range audit.After(v, audit.Position{Incarnation: t.end.Incarnation, Sequence: sequence - 1}, readAtOnce).Entries {
			event, _ := events.Of(entry)
			t.slots[entry.Sequence%cachedEntries] = slot{entry, event}
		}
	}
	return *s
}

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
func (c *cursor) fill(v state.View, t *trail, end uint64, admit func(*events.Event) *delivery) {
	c.read = max(c.read, t.pruned)
	for end = min(end, c.read+readAtOnce); c.behind(end); {
		c.read++
		if event := t.at(v, c.read).event; event != nil {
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

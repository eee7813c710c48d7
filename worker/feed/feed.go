// Package feed reads the audit trail for background tasks that follow it from many positions.
package feed

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// cacheSize covers the entries that a new leader reads again for all positions.
	cacheSize = 1 << 14
	readAhead = 256
)

// Feed caches entries and their events, so that each is parsed once for all positions. It belongs to one goroutine.
type Feed struct {
	// The entries after Pruned and up to End can be read. Advance sets both.
	Pruned uint64
	End    audit.Position
	items  []Item
}

// Item is an entry of the trail. It is shared and must not be changed.
type Item struct {
	Entry *chain.Entry
	Event *events.Event // nil if the entry has none of its own
}

// Events returns all events of the entry. The events of the changes that a statement lists are too many to cache.
func (i Item) Events(v state.View) []*events.Event {
	if i.Event != nil {
		return []*events.Event{i.Event}
	}
	return events.All(v, i.Entry)
}

// New returns a feed without entries.
func New() *Feed { return &Feed{items: make([]Item, cacheSize)} }

// Advance extends the feed to the end of the trail in a view of the newest state.
func (f *Feed) Advance(v state.View) {
	if end := audit.End(v); end != f.End {
		f.End, f.Pruned = end, audit.Pruned(v)
	}
}

// At returns the entry with a sequence. The view must come from the last Advance.
func (f *Feed) At(v state.View, sequence uint64) Item {
	item := &f.items[sequence%cacheSize]
	if item.Entry == nil || item.Entry.Sequence != sequence {
		for _, entry := range audit.After(v, audit.Position{Incarnation: f.End.Incarnation, Sequence: sequence - 1}, readAhead).Entries {
			event, _ := events.Of(entry)
			f.items[entry.Sequence%cacheSize] = Item{entry, event}
		}
	}
	return *item
}

// Watch signals revisions after seen on a buffered channel, at most once for each pause, until the context ends.
func Watch(ctx context.Context, s runner.Store, seen uint64, pause time.Duration, changed chan<- struct{}) {
	for s.WaitChange(ctx, seen) == nil {
		seen = s.Published()
		sleep.Wake(changed)
		sleep.For(ctx, pause)
	}
}

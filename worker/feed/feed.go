// Package feed reads the audit trail in order, and waits for new entries.
package feed

import (
	"context"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// coalesce is the time within which published revisions wake a reader once.
const coalesce = 10 * time.Millisecond

// cacheSize is the number of recent entries that readers share.
const cacheSize = 4096

// Feed reads the published trail of a node. Recent entries are read and parsed once for all readers, and a feed without
// readers does no work. It is safe for concurrent use.
type Feed struct {
	store runner.Store

	mu sync.Mutex // held while recent entries are read, so that other readers wait for them
	// end is the end of the trail, read at the revision or later.
	end      audit.Position
	revision uint64
	// recent contains entries of the incarnation of end, at their sequence modulo cacheSize.
	recent [cacheSize]*chain.Entry
}

// New returns the feed of a node.
func New(s runner.Store) *Feed { return &Feed{store: s} }

// Read returns up to limit entries after a position, or a gap. It waits until there is one of them. The entries must not be
// changed.
func (f *Feed) Read(ctx context.Context, after audit.Position, limit int) (audit.Span, error) {
	for {
		seen := f.store.Published()
		s, recent, err := f.readRecent(seen, after, limit)
		if err == nil && !recent {
			s, err = f.readStored(after, limit)
		}
		if err != nil || s.Next != after {
			return s, err
		}
		if err := f.store.WaitChange(ctx, seen); err != nil {
			return s, err
		}
		runner.Sleep(ctx, coalesce)
	}
}

// readRecent reads through the cache. It returns false for a reader that is further behind, which must not delay the others.
func (f *Feed) readRecent(revision uint64, after audit.Position, limit int) (s audit.Span, recent bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s.Next = after
	if err := f.findEnd(revision); err != nil || after.Incarnation != f.end.Incarnation || after.Sequence+cacheSize < f.end.Sequence {
		return s, false, err
	}
	for len(s.Entries) < limit && s.Next.Sequence < f.end.Sequence {
		next := s.Next.Sequence + 1
		if e := f.recent[next%cacheSize]; e != nil && e.Sequence == next {
			s.Entries, s.Next.Sequence = append(s.Entries, e), next
			continue
		}
		stored, err := f.readStored(s.Next, min(limit-len(s.Entries), cacheSize))
		if err != nil || len(stored.Entries) == 0 { // a gap
			return audit.Span{Next: after}, false, err
		}
		for _, e := range stored.Entries {
			f.recent[e.Sequence%cacheSize] = e
		}
	}
	return s, true, nil
}

// findEnd updates the end of the trail, once for each revision.
func (f *Feed) findEnd(revision uint64) error {
	if revision <= f.revision {
		return nil
	}
	return f.store.Look(func(v state.View) error {
		end := audit.End(v)
		if end.Incarnation != f.end.Incarnation {
			clear(f.recent[:])
		}
		f.end, f.revision = end, revision
		return nil
	})
}

func (f *Feed) readStored(after audit.Position, limit int) (audit.Span, error) {
	s := audit.Span{Next: after}
	err := f.store.Look(func(v state.View) error {
		s = audit.After(v, after, limit)
		return nil
	})
	return s, err
}

// Package feed reads the audit trail in order, and waits for new entries.
package feed

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// coalesce is the time within which published revisions wake a reader once.
const coalesce = 10 * time.Millisecond

// Feed reads the published trail of a node. It is safe for concurrent use.
type Feed struct{ store runner.Store }

// New returns the feed of a node.
func New(s runner.Store) *Feed { return &Feed{store: s} }

// Read returns up to limit entries after a position, or a gap. It waits until there is one of them. The entries must not be
// changed.
func (f *Feed) Read(ctx context.Context, after audit.Position, limit int) (audit.Span, error) {
	for {
		seen, s := f.store.Published(), audit.Span{Next: after}
		err := f.store.Look(func(v state.View) error {
			s = audit.After(v, after, limit)
			return nil
		})
		if err != nil || s.Next != after {
			return s, err
		}
		if err := f.store.WaitChange(ctx, seen); err != nil {
			return s, err
		}
		runner.Sleep(ctx, coalesce)
	}
}

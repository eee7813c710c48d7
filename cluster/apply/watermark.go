package apply

import (
	"context"
	"errors"
	"sync"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/wakeup"
)

// Watermark is the position of the published state. Callers can wait for it. The zero value is
// the position of an empty state.
type Watermark struct {
	mu          sync.Mutex
	index       uint64
	revision    uint64
	changed     wakeup.Signal
	interrupted wakeup.Signal
}

var errInterrupted = errors.New("cluster: the disk of this node hangs")

// Set must be called after the state was published.
func (w *Watermark) Set(p machine.Position) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.index, w.revision = p.Index, p.Revision
	w.changed.Broadcast()
}

// Index returns the index of the newest entry that readers see.
func (w *Watermark) Index() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.index
}

// Published returns the index and the revision that readers see.
func (w *Watermark) Published() (index, revision uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.index, w.revision
}

// WaitIndex returns when the entry at index, and all before it, are published.
func (w *Watermark) WaitIndex(ctx context.Context, index uint64) error {
	return w.wait(ctx, func() bool { return w.index >= index })
}

// WaitRevision returns when a revision is published.
func (w *Watermark) WaitRevision(ctx context.Context, revision uint64) error {
	return w.wait(ctx, func() bool { return w.revision >= revision })
}

// Interrupt ends the current waits with an error.
func (w *Watermark) Interrupt() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.interrupted.Broadcast()
}

func (w *Watermark) wait(ctx context.Context, reached func() bool) error {
	for {
		w.mu.Lock()
		if reached() {
			w.mu.Unlock()
			return nil
		}
		changed := w.changed.Next()
		interrupted := w.interrupted.Next()
		w.mu.Unlock()
		select {
		case <-changed:
		case <-interrupted:
			return errInterrupted
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

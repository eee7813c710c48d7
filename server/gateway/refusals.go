package gateway

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// A node collects refusals for refusalDelay, and pauses for refusalPause after each log entry with them. A query that
	// waits for them ends the pause.
	refusalDelay = 200 * time.Millisecond
	refusalPause = 2 * time.Second
	// maxRefusals bounds the different failures in one log entry; further ones are dropped.
	maxRefusals    = 500
	refusalTimeout = 2 * time.Second
)

// refusalLog stores the failures of inbound sources in the state. The rate and the size of its log entries do not depend on
// the number of requests.
type refusalLog struct {
	system op.Runner
	logger *slog.Logger
	wake   chan struct{}
	asked  chan struct{}
	closed <-chan struct{}
	cancel context.CancelFunc
	ended  sync.WaitGroup

	mu               sync.Mutex // guards the fields below
	waiting, storing refusalBatch
}

// refusalBatch contains the failures for one log entry.
type refusalBatch struct {
	sources map[urn.ID]inbox.Failures
	size    int
	// done is closed after the attempt to store them.
	done chan struct{}
}

func newRefusalBatch() refusalBatch {
	return refusalBatch{sources: map[urn.ID]inbox.Failures{}, done: make(chan struct{})}
}

func newRefusalLog(system op.Runner, hold time.Duration, logger *slog.Logger) *refusalLog {
	ctx, cancel := context.WithCancel(context.Background())
	l := &refusalLog{
		system: system, logger: logger, wake: make(chan struct{}, 1), asked: make(chan struct{}, 1),
		closed: ctx.Done(), cancel: cancel, waiting: newRefusalBatch(),
	}
	l.ended.Go(func() {
		l.pause(ctx, hold)
		for sleep.Until(ctx, l.wake) && sleep.For(ctx, refusalDelay) {
			l.flush(ctx)
			l.pause(ctx, hold+refusalPause)
		}
	})
	return l
}

// pause returns after d, or when a query waits.
func (l *refusalLog) pause(ctx context.Context, d time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	sleep.Until(ctx, l.asked)
}

func (l *refusalLog) close() {
	l.cancel()
	l.ended.Wait()
	l.flush(context.Background())
}

func (l *refusalLog) add(source urn.ID, f inbox.Failure) {
	l.mu.Lock()
	defer l.mu.Unlock()
	failures := l.waiting.sources[source]
	before := len(failures.Recent)
	failures.ID = source
	failures.Add(f)
	if size := l.waiting.size + len(failures.Recent) - before; size <= maxRefusals {
		l.waiting.sources[source], l.waiting.size = failures, size
		sleep.Wake(l.wake)
	}
}

// beforeGet implements Before, so that a source shows its failures on this node. It precedes authorization, so it only waits for
// the next log entry.
func (l *refusalLog) beforeGet(ctx context.Context, in any) (changed bool, _ error) {
	id := in.(inbox.Input).ID
	var done chan struct{}
	l.mu.Lock()
	if _, ok := l.waiting.sources[id]; ok {
		done = l.waiting.done
		sleep.Wake(l.asked)
	} else if _, ok := l.storing.sources[id]; ok {
		done = l.storing.done
	}
	l.mu.Unlock()
	if done == nil {
		return false, nil
	}
	select {
	case <-done:
	case <-l.closed:
	case <-ctx.Done():
	}
	return true, nil
}

// flush commits the waiting failures. Its calls must not overlap.
func (l *refusalLog) flush(ctx context.Context) {
	l.mu.Lock()
	batch := l.waiting
	l.waiting, l.storing = newRefusalBatch(), batch
	l.mu.Unlock()
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.storing = refusalBatch{}
		close(batch.done)
	}()
	if len(batch.sources) == 0 {
		return
	}
	in := inbox.ReportInput{Sources: slices.Collect(maps.Values(batch.sources))}
	ctx, cancel := context.WithTimeout(ctx, refusalTimeout)
	defer cancel()
	if _, err := inbox.Report.Call(ctx, l.system, in); err != nil && !fault.Is(err, fault.FeatureLevel) {
		l.logger.Warn("failed to store the failures of inbound sources", "error", err)
	}
}

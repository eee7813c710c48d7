package gateway

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// A node collects refusals for refusalDelay, and pauses for refusalPause after each log entry with them.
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
	cancel context.CancelFunc
	ended  sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	waiting map[urn.ID]inbox.Failures
	size    int
}

func newRefusalLog(system op.Runner, logger *slog.Logger) *refusalLog {
	ctx, cancel := context.WithCancel(context.Background())
	l := &refusalLog{system: system, logger: logger, wake: make(chan struct{}, 1), cancel: cancel, waiting: map[urn.ID]inbox.Failures{}}
	l.ended.Go(func() {
		for sleep.Until(ctx, l.wake) && sleep.For(ctx, refusalDelay) {
			l.flush(ctx, "")
			sleep.For(ctx, refusalPause)
		}
	})
	return l
}

func (l *refusalLog) close() {
	l.cancel()
	l.ended.Wait()
	l.flush(context.Background(), "")
}

func (l *refusalLog) add(source urn.ID, f inbox.Failure) {
	l.mu.Lock()
	defer l.mu.Unlock()
	failures := l.waiting[source]
	before := len(failures.Recent)
	failures.ID = source
	failures.Add(f)
	if size := l.size + len(failures.Recent) - before; size <= maxRefusals {
		l.waiting[source], l.size = failures, size
		signal(l.wake)
	}
}

// beforeGet implements Before, so that a source shows the failures on this node at once.
func (l *refusalLog) beforeGet(ctx context.Context, in any) (changed bool, _ error) {
	return l.flush(ctx, in.(inbox.Input).ID), nil
}

// flush commits the failures of one source, or of all if the ID is empty. It reports whether there were any.
func (l *refusalLog) flush(ctx context.Context, only urn.ID) bool {
	var in inbox.ReportInput
	l.mu.Lock()
	for id, failures := range l.waiting {
		if only == "" || only == id {
			in.Sources, l.size = append(in.Sources, failures), l.size-len(failures.Recent)
			delete(l.waiting, id)
		}
	}
	l.mu.Unlock()
	if len(in.Sources) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, refusalTimeout)
	defer cancel()
	if _, err := inbox.Report.Call(ctx, l.system, in); err != nil && !fault.Is(err, fault.FeatureLevel) {
		l.logger.Warn("failed to store the failures of inbound sources", "error", err)
	}
	return true
}

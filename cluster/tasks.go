package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// stopTimeout is how long a transfer of the leadership waits for canceled tasks to return.
const stopTimeout = time.Second

// termTasks runs Config.Lead during one term, except while the leadership is being transferred.
type termTasks struct {
	mu        sync.Mutex
	transfers int
	// cancel ends the last call of Lead, and returned is closed after it.
	cancel   context.CancelFunc
	returned chan struct{}
	resumed  chan struct{}
}

func newTermTasks() *termTasks { return &termTasks{resumed: make(chan struct{}, 1)} }

// run calls lead, and again after each transfer that has failed, until ctx ends.
func (t *termTasks) run(ctx context.Context, lead func(context.Context)) {
	for ctx.Err() == nil {
		t.runOnce(ctx, lead)
		sleep.Until(ctx, t.resumed)
	}
}

func (t *termTasks) runOnce(ctx context.Context, lead func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	returned := make(chan struct{})
	defer close(returned)
	t.mu.Lock()
	t.cancel, t.returned = cancel, returned
	suspended := t.transfers > 0
	t.mu.Unlock()
	if !suspended {
		lead(ctx)
	}
}

// suspend cancels the tasks and waits for them. They do not run until resume is called.
func (t *termTasks) suspend() (resume func()) {
	t.mu.Lock()
	t.transfers++
	cancel, returned := t.cancel, t.returned
	t.mu.Unlock()
	if cancel != nil {
		cancel()
		select {
		case <-returned:
		case <-time.After(stopTimeout):
		}
	}
	return t.resume
}

func (t *termTasks) resume() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.transfers--
	select {
	case t.resumed <- struct{}{}:
	default:
	}
}

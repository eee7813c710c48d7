package gateway

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

// turns orders the calls of this node that change the same object, once the basis of one of them was outdated. Otherwise n
// concurrent patches would need about n²/2 log entries, since each one outdates all others.
type turns struct {
	mu     sync.Mutex // guards queues and their calls
	queues map[urn.ID]*turnQueue
}

// turnQueue exists while calls have or await a turn for an object.
type turnQueue struct {
	// next passes the turn on, with the pause before it begins.
	next  chan time.Duration
	calls int
}

// maxTurnPause bounds the pause between two turns.
const maxTurnPause = 50 * time.Millisecond

// take waits for a turn, and returns the function that ends it. If the object has no queue, it starts one or returns nil.
// A random pause precedes each turn: without it, the leader would always be ahead of the calls of other nodes.
func (t *turns) take(ctx context.Context, object urn.ID, start bool) (leave func(), err error) {
	q := t.join(object, start)
	if q == nil {
		return nil, nil
	}
	select {
	case pause := <-q.next:
		sleep.For(ctx, pause)
	case <-ctx.Done():
		t.quit(object, q)
		return nil, ctx.Err()
	}
	began := time.Now()
	return func() {
		q.next <- rand.N(min(2*time.Since(began), maxTurnPause) + 1)
		t.quit(object, q)
	}, nil
}

func (t *turns) join(object urn.ID, start bool) *turnQueue {
	if object == "" {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	q := t.queues[object]
	if q == nil {
		if !start {
			return nil
		}
		q = &turnQueue{next: make(chan time.Duration, 1)}
		q.next <- 0
		t.queues[object] = q
	}
	q.calls++
	return q
}

func (t *turns) quit(object urn.ID, q *turnQueue) {
	t.mu.Lock()
	defer t.mu.Unlock()
	q.calls--
	if q.calls == 0 {
		delete(t.queues, object)
	}
}

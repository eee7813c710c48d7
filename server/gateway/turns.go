package gateway

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

// turns orders the calls that change the same object. Otherwise n concurrent changes with a basis would need about n²/2 log
// entries, since each one outdates all others.
type turns struct {
	mu     sync.Mutex // guards queues and their counts, and waiting
	queues map[urn.ID]*turnQueue
	// waiting counts the calls of each tenant that wait for a turn.
	waiting map[string]int
}

func newTurns() *turns { return &turns{queues: map[urn.ID]*turnQueue{}, waiting: map[string]int{}} }

// maxWaitingForTurns bounds the waiting calls of a tenant. Forwarded ones occupy the connections between nodes, which all tenants share.
const maxWaitingForTurns = 4096

// admit counts a call of a tenant until it calls done, or refuses it.
func (t *turns) admit(tenant string) (done func(), _ error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting[tenant] >= maxWaitingForTurns {
		return nil, fault.New(fault.RateLimited, "too many of your commands are waiting for other changes of their objects, and this one was not applied; send fewer at once").
			With("policy", "waiting_commands").With("retry_after", int64(1))
	}
	t.waiting[tenant]++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.waiting[tenant]--
		if t.waiting[tenant] == 0 {
			delete(t.waiting, tenant)
		}
	}, nil
}

// turnQueue exists while calls have or await a turn for an object.
type turnQueue struct {
	// next passes the turn on, with the pause before it begins.
	next chan time.Duration
	// calls is the number of calls, and withBasis the number of those that another change can outdate.
	calls, withBasis int
}

// ticket is the place of one call in the queues of its objects.
type ticket struct {
	turns *turns
	// objects are in the order of their IDs, so that two batches never wait for each other.
	objects   []urn.ID
	queues    []*turnQueue
	withBasis bool
	// held is the number of queues whose turn the call has.
	held int
	// waited reports that another call had one of the turns.
	waited bool
	began  time.Time
}

// contended reports whether a call with a basis has or awaits the turn of one of the objects.
func (t *turns) contended(objects []urn.ID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(objects, func(id urn.ID) bool { return t.queues[id] != nil && t.queues[id].withBasis > 0 })
}

// join adds a call to the queues of objects, which must be sorted and distinct. The caller must call leave.
func (t *turns) join(objects []urn.ID, withBasis bool) *ticket {
	k := &ticket{turns: t, objects: objects, withBasis: withBasis}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range objects {
		q := t.queues[id]
		if q == nil {
			q = &turnQueue{next: make(chan time.Duration, 1)}
			q.next <- 0
			t.queues[id] = q
		}
		q.calls++
		if withBasis {
			q.withBasis++
		}
		k.queues = append(k.queues, q)
	}
	return k
}

// wait returns when the call has the turns of all its objects. It gives up after three quarters of the remaining time, so that a
// caller learns that nothing was changed, and a call that gets its turns can finish.
func (k *ticket) wait(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*3/4)
		defer cancel()
	}
	for _, q := range k.queues {
		k.waited = k.waited || len(q.next) == 0
		select {
		case pause := <-q.next:
			k.held++
			sleep.For(ctx, pause)
		case <-ctx.Done():
			return fault.New(fault.DependencyUnavailable, "too many calls are changing the same object; nothing was changed, try again").With("retry_after", int64(1))
		}
	}
	k.began = time.Now()
	return nil
}

// maxTurnPause bounds the pause between two turns.
const maxTurnPause = 50 * time.Millisecond

// leave passes the turns on, and removes the call from the queues. With pause, the next calls wait for a random time, in which the
// calls of other nodes can succeed.
func (k *ticket) leave(pause bool) {
	var d time.Duration
	if pause {
		d = rand.N(min(time.Since(k.began), maxTurnPause/2)*2 + 1)
	}
	k.turns.mu.Lock()
	defer k.turns.mu.Unlock()
	for i, q := range k.queues {
		if i < k.held {
			q.next <- d // has room, since this call has the turn
		}
		if k.withBasis {
			q.withBasis--
		}
		q.calls--
		if q.calls == 0 {
			delete(k.turns.queues, k.objects[i])
		}
	}
}

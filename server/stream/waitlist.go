package stream

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// Limits of the long polls of one node.
	maxWaiters             = 10_000
	maxWaitersPerPrincipal = 2000
	// waitRoundInterval is the time between read rounds, by which waiting calls learn of a lost quorum.
	waitRoundInterval = time.Second
	// The pause after a pass collects revisions. It is a multiple of the pass, which bounds the cost on a busy cluster.
	passPause       = time.Millisecond
	passPauseFactor = 9
)

// finding records whether a call has items.
type finding int32

const (
	pending finding = iota // the call sleeps
	unknown
	someItems
	noItems // in a state that was confirmed during the call
)

// waiter is a long poll in a wait list.
type waiter struct {
	*longPoll
	// The first call of wake sets found and err, and then closes done.
	found atomic.Int32
	err   error
	done  chan struct{}
	// empty is set once the call had no items in a confirmed state.
	empty atomic.Bool
	// committed is the revision of the command. The waiter stays listed until this node has published it.
	committed atomic.Uint64
	// checked is how long the call is known to have no items. Only passes use it.
	checked validity
}

func (w *waiter) wake(found finding, err error) {
	if w.found.CompareAndSwap(int32(pending), int32(found)) {
		w.err = err
		close(w.done)
	}
}

func (w *waiter) sleeps() bool { return finding(w.found.Load()) == pending }

// promised returns the number of items that the call was woken for.
func (w *waiter) promised() int {
	if finding(w.found.Load()) != someItems {
		return 0
	}
	return w.Items
}

// wait returns when it is the turn of the call, or the context has ended.
func (w *waiter) wait(ctx context.Context) (finding, error) {
	select {
	case <-w.done:
	case <-ctx.Done():
		found := unknown
		if w.empty.Load() {
			found = noItems
		}
		w.wake(found, nil)
		<-w.done
	}
	return finding(w.found.Load()), w.err
}

// waitList wakes the long polls of a node in the order of their arrival, and only as many as the ready items need. A woken call
// stays listed until it ends, so that later calls of its topic are not woken for the same items.
type waitList struct {
	store   Store
	changed chan struct{}
	stop    context.CancelFunc
	running sync.WaitGroup

	mu        sync.Mutex // guards the fields below
	topics    map[string][]*waiter
	waiters   int
	waitersOf map[urn.ID]int
	closed    bool
}

func newWaitList(store Store) *waitList {
	ctx, stop := context.WithCancel(context.Background())
	l := &waitList{store: store, changed: make(chan struct{}, 1), stop: stop, topics: map[string][]*waiter{}, waitersOf: map[urn.ID]int{}}
	l.running.Go(func() {
		for sleep.Until(ctx, l.changed) {
			l.run(ctx)
		}
	})
	return l
}

// join lists a call. It requests a pass only if the call may have to be woken before the next read round.
func (l *waitList) join(ctx context.Context, p *longPoll) (*waiter, error) {
	w := &waiter{longPoll: p, done: make(chan struct{})}
	promised, first, err := l.add(w)
	if err != nil {
		return nil, err
	}
	l.inNewest(ctx, []*waiter{w}, func(s op.View) {
		switch ready, err := p.ready(s, promised+1); {
		case err == nil && first && ready.Items > promised:
			w.wake(someItems, nil)
		case err != nil, first, ready.Items > 0, ready.Next != 0, p.repeated(s):
			sleep.Wake(l.changed)
		}
	})
	return w, nil
}

// add appends a waiter to its topic. It returns the items that earlier calls may take, and whether all of these are woken.
func (l *waitList) add(w *waiter) (promised int, first bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
		return 0, false, draining()
	case l.waitersOf[w.tenant] == maxWaitersPerPrincipal:
		return 0, false, fault.New(fault.RateLimited, "a principal can have %d waiting calls on a node; reserve several jobs with each", maxWaitersPerPrincipal).With("retry_after", int64(1))
	case l.waiters == maxWaiters:
		return 0, false, fault.New(fault.RateLimited, "this node has %d waiting calls; use another node", maxWaiters).With("retry_after", int64(1))
	}
	earlier := l.topics[w.Topic]
	l.topics[w.Topic] = append(earlier, w)
	l.waiters++
	l.waitersOf[w.tenant]++
	for _, e := range earlier {
		if e.sleeps() {
			return 0, false, nil
		}
		promised += e.promised()
	}
	return promised, true, nil
}

// leave ends the call of a waiter. The reply is nil if it failed.
func (l *waitList) leave(w *waiter, reply *op.Reply) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if w.promised() > 0 && slices.ContainsFunc(l.topics[w.Topic], (*waiter).sleeps) {
		defer sleep.Wake(l.changed)
		if reply != nil && reply.Revision > 0 {
			w.committed.Store(reply.Revision)
			return
		}
	}
	l.remove(w)
}

// remove requires the lock.
func (l *waitList) remove(w *waiter) {
	listed := l.topics[w.Topic]
	i := slices.Index(listed, w)
	l.topics[w.Topic] = slices.Delete(listed, i, i+1)
	l.waiters--
	if len(listed) == 1 {
		delete(l.topics, w.Topic)
	}
	l.waitersOf[w.tenant]--
	if l.waitersOf[w.tenant] == 0 {
		delete(l.waitersOf, w.tenant)
	}
}

// all returns a copy of the waiters, topic by topic.
func (l *waitList) all() []*waiter {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(l.topics))...)
}

// close ends all waits and rejects new ones.
func (l *waitList) close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	for _, w := range l.all() {
		w.wake(unknown, draining())
	}
	l.stop()
	l.running.Wait()
}

// run serves the waiters until none is left.
func (l *waitList) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	seen := l.store.Published()
	l.running.Go(func() {
		for l.store.WaitChange(ctx, seen) == nil {
			seen = l.store.Published()
			sleep.Wake(l.changed)
		}
	})
	rounds := time.NewTicker(waitRoundInterval)
	defer rounds.Stop()
	for confirm := false; ctx.Err() == nil; {
		waiters := l.all()
		if len(waiters) == 0 {
			return
		}
		if confirm && l.store.Confirm(ctx) != nil {
			for _, w := range waiters {
				w.wake(unknown, fault.New(fault.NoQuorum, "this node lost contact with a quorum while the call waited; repeat it on another node"))
			}
		}
		began, due := time.Now(), waitRoundInterval
		l.inNewest(ctx, waiters, func(s op.View) { due = l.pass(s, waiters, confirm) })
		timer := time.NewTimer(due)
		sleep.For(ctx, passPause+passPauseFactor*time.Since(began))
		confirm = false
		select {
		case <-rounds.C:
			confirm = true
		case <-l.changed:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
	}
}

// inNewest calls fn with the newest published state. If that fails or panics, the waiters decide for themselves.
func (l *waitList) inNewest(ctx context.Context, waiters []*waiter, fn func(s op.View)) {
	err := runner.Recover(func() error {
		return l.store.Newest(ctx, func(s op.View) error {
			fn(s)
			return nil
		})
	})
	if err != nil {
		for _, w := range waiters {
			w.wake(unknown, nil)
		}
	}
}

// pass wakes the waiters that have items, and returns the time until more may be ready.
func (l *waitList) pass(s op.View, waiters []*waiter, confirmed bool) time.Duration {
	due := s.Time + state.Time(waitRoundInterval.Microseconds())
	var t *turn
	for i, w := range waiters {
		if i == 0 || w.Topic != waiters[i-1].Topic {
			t = &turn{state: s}
		}
		if revision := w.committed.Load(); revision > 0 && revision <= s.Revision() {
			l.mu.Lock()
			l.remove(w)
			l.mu.Unlock()
			continue
		}
		if w.sleeps() && !w.checked.covers(s) {
			t.offer(w)
		}
		if !w.sleeps() {
			t.promised += w.promised()
		} else if w.checked.covers(s) {
			due = min(due, w.checked.until)
			if confirmed {
				w.empty.Store(true)
			}
		}
	}
	return time.Duration(due-s.Time) * time.Microsecond
}

// turn distributes the ready items of one topic in one state.
type turn struct {
	state op.View
	// promised is the number of items that earlier calls may take. Later ones do not count, so that no call starves.
	promised int
	// counted has the answers that were below their limit.
	counted map[pollQuestion]op.Ready
}

// offer wakes a waiter if it has more items than earlier calls may take.
func (t *turn) offer(w *waiter) {
	ready, known := t.counted[w.question()]
	if !known {
		var err error
		if ready, err = w.ready(t.state, t.promised+w.Items+1); err != nil {
			w.wake(unknown, nil) // only a confirmed state may reject the call
			return
		}
		if ready.Items <= t.promised+w.Items {
			if t.counted == nil {
				t.counted = map[pollQuestion]op.Ready{}
			}
			t.counted[w.question()] = ready
		}
	}
	switch {
	case ready.Items > t.promised || !w.empty.Load() && w.repeated(t.state):
		w.wake(someItems, nil)
	case ready.Items == 0:
		w.checked = validity{t.state.Revision(), ready.Next}
		if ready.Next == 0 {
			w.checked.until = t.state.Time + state.Time(checkAhead.Microseconds())
		}
	}
}

package search

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
)

const (
	// sliceCost is the cost after which work in the background lets other work take its turn.
	sliceCost = 1024
	// maxLoads is the number of loads that one caller can have in the background.
	maxLoads = 16
)

// caller has the large loads of a principal. They share its turns, so a small load ends soon beside a large one.
type caller struct {
	turn  chan struct{}
	loads map[string]*background
}

// background is work that takes turns on one core with all other such work. A channel serves its senders in order.
type background struct {
	cache *Cache
	// own is the turn among the work of the same caller. running reports that the work has both turns.
	own     chan struct{}
	running bool
	cost    int
	// activity is the number of calls and revisions before the current block.
	activity uint64

	// done is closed when a load has ended with err. percent estimates its progress, and sources counts those that are done and all.
	done    chan struct{}
	started time.Time
	err     error
	percent atomic.Int64
	sources struct{ done, all int }
}

// acquire takes a place in a channel. If the cache is closed, it ends the work as a failed read does.
func (b *background) acquire(place chan<- struct{}) {
	select {
	case place <- struct{}{}:
	case <-b.cache.stopped:
		panic(&state.EngineError{Err: stopping()})
	}
}

func stopping() error { return fault.New(fault.Draining, "the node is stopping") }

// resume waits for the turn.
func (b *background) resume() {
	b.acquire(b.own)
	defer func() {
		if !b.running {
			<-b.own
		}
	}()
	b.acquire(b.cache.turn)
	b.running, b.cost = true, 0
}

// pause gives up the turn.
func (b *background) pause() {
	if b.running {
		b.running = false
		<-b.cache.turn
		<-b.own
	}
}

// pace counts work, and lets others take their turns at the end of a slice.
func (b *background) pace(cost int) {
	b.cost += cost
	if b.cost >= sliceCost {
		b.pause()
		b.resume()
	}
}

// run calls work with a load that has no limit and takes turns. The work parses the content of tenants, so a panic must not stop the node.
func (b *background) run(l *load, work func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("search: a load has panicked: %v\n%s", p, debug.Stack())
		}
	}()
	defer state.Guard(&err)
	defer b.pause()
	l.background, l.room, l.pace = b, math.MaxInt, b.pace
	b.resume()
	work()
	return nil
}

// hasSecondCore reports whether the next block may use two cores: others remain, or the node has had no other work during the last block.
func (b *background) hasSecondCore() bool {
	before := b.activity
	b.activity = b.cache.Calls() + b.cache.queuedUpTo()
	return runtime.GOMAXPROCS(0) > 2 || b.activity == before
}

// fillAlone is fill for the current table of a shard, once no other large load fills it.
func (l *load) fillAlone(s *shard, needs *search.Needs) *search.Table {
	b := l.background
	waits := false
	select {
	case s.filling <- struct{}{}:
	default:
		waits = true
		b.pause()
		b.acquire(s.filling)
	}
	defer func() { <-s.filling }()
	if waits {
		b.resume()
	}
	t, revision := s.current()
	return l.fill(s, t, revision, needs)
}

// identity returns a text that is equal for loads of the same.
func (l *load) identity() string {
	var b strings.Builder
	for _, r := range l.requests {
		b.WriteString(r.key)
		for i := range r.sources {
			b.Write(r.sources[i].Prefix)
		}
	}
	return b.String()
}

// start runs a load in the background. It returns an earlier load of the caller instead if that loads the same, or if there are too many.
func (c *Cache) start(l *load) *background {
	identity := l.identity()
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.callers[l.caller]
	if own == nil {
		own = &caller{turn: make(chan struct{}, 1), loads: map[string]*background{}}
	}
	if same := own.loads[identity]; same != nil {
		return same
	}
	if len(own.loads) == maxLoads {
		return own.furthest()
	}
	b := &background{cache: c, own: own.turn, done: make(chan struct{}), started: time.Now()}
	if c.isStopped() {
		b.err = stopping()
		close(b.done)
		return b
	}
	c.callers[l.caller], own.loads[identity] = own, b
	c.running.Go(func() {
		b.err = b.run(l, l.large)
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(own.loads, identity)
		if len(own.loads) == 0 {
			delete(c.callers, l.caller)
		}
		close(b.done)
	})
	return b
}

func (c *Cache) isStopped() bool {
	select {
	case <-c.stopped:
		return true
	default:
		return false
	}
}

// furthest returns the load that will probably end first.
func (c *caller) furthest() (first *background) {
	for _, b := range c.loads {
		if first == nil || b.percent.Load() > first.percent.Load() {
			first = b
		}
	}
	return first
}

// large loads all sources of the requests.
func (l *load) large() {
	b := l.background
	for i := range l.requests {
		b.sources.all += len(l.requests[i].sources)
	}
	for i := range l.requests {
		r := &l.requests[i]
		for j := range r.sources {
			l.table(&r.sources[j], r)
			b.sources.done++
			b.report(0, 1)
		}
	}
}

// report sets the progress, given the part of the current source that is done.
func (b *background) report(done, all int) {
	b.percent.Store(int64((100*b.sources.done + 100*done/all) / b.sources.all))
}

// wait returns when the load has ended, or with its progress at the deadline.
func (b *background) wait(ctx context.Context, deadline <-chan time.Time) error {
	select {
	case <-b.done:
		if f, ok := fault.Of(b.err); ok && f.Code == fault.Draining {
			return f
		}
		return b.err
	case <-deadline:
	case <-ctx.Done():
	}
	percent := min(b.percent.Load(), 99)
	return fault.New(fault.IndexNotReached, "this node is loading the objects for the query, and has %d %% of them; try again, or ask another node", percent).
		With("retry_after", int64(1)).With("progress", percent)
}

func isStillLoading(err error) bool { return fault.Is(err, fault.IndexNotReached) }

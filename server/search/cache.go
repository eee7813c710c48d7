// Package search keeps the values and the words of queried objects in memory. It writes nothing, and contains no access decisions.
package search

import (
	"container/list"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
)

const (
	// patience is how long a query waits for a load.
	patience = 5 * time.Second
	// smallLoad is the number of objects that a query loads itself, without waiting for its turn.
	smallLoad = 2000
	// largeScan is the number of rows from which a query needs a place of the scanLimit.
	largeScan = 100_000
)

// Cache implements objects.Cache.
type Cache struct {
	engine storage.Engine
	wiring *state.Wiring
	// Limit is the size in bytes. Loaded is called with the duration of each load of a shard, a column or words. Both can be
	// set before the first query.
	Limit  int64
	Loaded func(time.Duration)

	// turn is held for one step of a large load.
	turn    chan struct{}
	scans   *scanLimit
	stopped chan struct{}
	running sync.WaitGroup
	// applying is held from before a batch is published until its changes are queued.
	applying sync.Mutex

	mu sync.Mutex // guards the following fields, and some fields of each shard
	// revision is the last one whose changes were queued; queued is the number of changes in all queues.
	revision uint64
	queued   int64
	shards   map[string]*shard // by prefix
	holders  holders
	tenants  map[urn.ID]*tenant
	loads    map[urn.ID]*load // by caller
	refused  map[refusal]time.Time
	stats    Stats
}

// Stats describe a cache.
type Stats struct {
	Bytes            int64
	Loads, Evictions uint64
}

// tenant has the shards of an organization or an owner, the least recently used one last.
type tenant struct {
	bytes  int64
	shards list.List
}

// New returns a cache of about limit bytes, and the engine through which all writes must go from now on.
func New(engine storage.Engine, wiring *state.Wiring, limit int64) (*Cache, storage.Engine) {
	c := &Cache{
		engine: engine, wiring: wiring, Limit: limit, Loaded: func(time.Duration) {}, revision: engine.Published(),
		turn: make(chan struct{}, 1), scans: newScanLimit(), stopped: make(chan struct{}),
		shards: map[string]*shard{}, tenants: map[urn.ID]*tenant{}, loads: map[urn.ID]*load{}, refused: map[refusal]time.Time{},
	}
	return c, &observed{engine, c}
}

// Close ends the loads. It must be called once, before the engine is closed.
func (c *Cache) Close() {
	c.mu.Lock()
	close(c.stopped)
	c.mu.Unlock()
	c.running.Wait()
}

// Stats returns the current numbers.
func (c *Cache) Stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stats
}

// Tables implements objects.Cache.
func (c *Cache) Tables(v *op.View, sources []objects.Source, needs search.Needs) (tables []*search.Table, done func(), err error) {
	revision, turn := v.Now.Revision(), op.TurnOf(v)
	if c.queuedUpTo() < revision { // the batch is published, and Apply has not returned yet
		turn.Pause()
		c.applying.Lock()
		c.applying.Unlock() //nolint:staticcheck,gocritic // only waits
	}
	if c.queuedUpTo() < revision {
		return nil, nil, fmt.Errorf("search: revision %d was written without the cache", revision)
	}
	var deadline <-chan time.Time
	for {
		l := &load{cache: c, caller: v.Caller.ID, sealer: v.Sealer, parts: make([]Part, len(sources))}
		for i := range sources {
			l.parts[i] = Part{sources[i], needs}
		}
		result, err := l.small(turn)
		switch {
		case err != nil:
			return nil, nil, err
		case result.complete && result.oldest > revision:
			return nil, nil, op.ErrNewerState
		case result.complete && result.rows < largeScan:
			return result.tables, func() {}, nil
		case result.complete:
			done, err := c.scans.take(v.Context, turn)
			return result.tables, done, err
		case deadline == nil:
			deadline = time.After(patience)
		}
		turn.Pause()
		if err := c.start(l).wait(v.Context, deadline); err != nil {
			return nil, nil, err
		}
	}
}

func (c *Cache) queuedUpTo() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.revision
}

// Part is a shard with some of its columns, and perhaps its words.
type Part struct {
	objects.Source
	search.Needs
}

// use returns the shard of a part, which may be new; nil if it has recently not fitted for this caller.
func (c *Cache) use(caller urn.ID, p *Part) *shard {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.refused) > 0 && time.Now().Before(c.refused[refusalOf(caller, p)]) {
		return nil
	}
	s := c.shards[string(p.Prefix)]
	if s != nil {
		s.tenant.shards.MoveToFront(s.place)
		return s
	}
	if c.tenants[p.Tenant] == nil {
		c.tenants[p.Tenant] = &tenant{}
	}
	s = &shard{source: p.Source, tenant: c.tenants[p.Tenant], rows: scanStep}
	s.number, s.place = c.holders.enroll(s), s.tenant.shards.PushFront(s)
	c.shards[string(p.Prefix)] = s
	return s
}

// refusal is a part that did not fit into the cache. It names the caller, so that its demands do not affect other readers of the shard.
type refusal struct {
	caller        urn.ID
	prefix, needs string
}

// refusalTime is how long a part that did not fit is read from the state.
const refusalTime = time.Minute

func refusalOf(caller urn.ID, p *Part) refusal {
	return refusal{caller, string(p.Prefix), fmt.Sprint(p.Needs)}
}

// resize records the size of a shard, and evicts shards until the cache is within its limit.
func (c *Cache) resize(s *shard, bytes int64, rows int, l *load) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.dropped {
		return
	}
	c.stats.Bytes, s.tenant.bytes = c.stats.Bytes+bytes-s.bytes, s.tenant.bytes+bytes-s.bytes
	s.bytes, s.rows = bytes, rows
	if bytes > min(c.Limit, search.MaxBytes) {
		c.evict(s, l)
	}
	for c.stats.Bytes > c.Limit {
		largest := &tenant{}
		for _, t := range c.tenants {
			if t.bytes > largest.bytes {
				largest = t
			}
		}
		c.evict(largest.shards.Back().Value.(*shard), l)
	}
}

// evict drops a shard. If the load that needs the room needs the shard too, it would never end, so the shard is refused.
func (c *Cache) evict(s *shard, l *load) {
	c.drop(s)
	c.stats.Evictions++
	now := time.Now()
	if !l.evicting {
		maps.DeleteFunc(c.refused, func(_ refusal, until time.Time) bool { return now.After(until) })
	}
	l.evicting = true
	for i := range l.parts {
		if string(l.parts[i].Prefix) == string(s.source.Prefix) {
			c.refused[refusalOf(l.caller, &l.parts[i])] = now.Add(refusalTime)
		}
	}
}

// drop removes a shard. The caller holds c.mu.
func (c *Cache) drop(s *shard) {
	delete(c.shards, string(s.source.Prefix))
	delete(c.holders.shards, s.number)
	c.stats.Bytes, s.tenant.bytes, c.queued = c.stats.Bytes-s.bytes, s.tenant.bytes-s.bytes, c.queued-int64(len(s.queue))
	s.tenant.shards.Remove(s.place)
	if s.tenant.shards.Len() == 0 {
		delete(c.tenants, s.source.Tenant)
	}
	s.dropped = true
	go c.forget(s)
}

// forget removes the objects of a dropped shard from the holders, in steps, so that Apply does not wait.
func (c *Cache) forget(s *shard) {
	s.mu.Lock()
	table, queue := s.table, s.queue
	s.mu.Unlock()
	for i := range table.Len() + len(queue) {
		c.mu.Lock()
		if i < len(queue) {
			c.holders.remove(queue[i].ID, s)
		} else {
			c.holders.remove(table.ID(i-len(queue)), s)
		}
		c.mu.Unlock()
	}
}

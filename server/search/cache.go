// Package search keeps the values and the words of queried objects in memory. It writes nothing, and contains no access decisions.
package search

import (
	"bytes"
	"container/list"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
)

// Cache implements objects.Cache.
type Cache struct {
	engine storage.Engine
	wiring *state.Wiring
	// Limit is the size in bytes. Loaded is called with the duration of each load of a shard, a column or words. Calls returns the
	// number of calls that the node has computed for. All can be set before the first query.
	Limit  int64
	Loaded func(time.Duration)
	Calls  func() uint64

	// turn is held for one slice of the work in the background.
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
	callers  map[urn.ID]*caller
	refused  map[refusal]time.Time
	stats    Stats
	// purged has the objects whose rows must be removed. purging reports that a goroutine does so.
	purged  []search.ID
	purging bool
	// importKeyChanges counts the writes of the content keys of connectors.
	importKeyChanges uint64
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
		engine: engine, wiring: wiring, Limit: limit, revision: engine.Published(),
		Loaded: func(time.Duration) {}, Calls: func() uint64 { return 0 },
		turn: make(chan struct{}, 1), scans: newScanLimit(), stopped: make(chan struct{}),
		shards: map[string]*shard{}, tenants: map[urn.ID]*tenant{}, callers: map[urn.ID]*caller{}, refused: map[refusal]time.Time{},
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

func (c *Cache) queuedUpTo() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.revision
}

// use returns the shard of a source, which may be new; nil if it has recently not fitted for this caller.
func (c *Cache) use(caller urn.ID, source *objects.Source, r *request) *shard {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.refused) > 0 && c.isRefused(refusal{caller, string(source.Prefix), r.key}) {
		return nil
	}
	s := c.shards[string(source.Prefix)]
	if s != nil {
		s.tenant.shards.MoveToFront(s.place)
		return s
	}
	if c.tenants[source.Tenant] == nil {
		c.tenants[source.Tenant] = &tenant{}
	}
	s = newShard(source, c.tenants[source.Tenant])
	s.number, s.place = c.holders.enroll(s), s.tenant.shards.PushFront(s)
	c.shards[string(source.Prefix)] = s
	return s
}

// shardsOf returns the shards that the cache has for the sources of a load.
func (c *Cache) shardsOf(l *load) (shards []*shard) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range l.requests {
		for i := range r.sources {
			if s := c.shards[string(r.sources[i].Prefix)]; s != nil {
				shards = append(shards, s)
			}
		}
	}
	return shards
}

// refusal is a source that did not fit into the cache. It names the caller, so that its demands do not affect other readers of the shard.
type refusal struct {
	caller        urn.ID
	prefix, needs string
}

// refusalTime is how long a source that did not fit is read from the state.
const refusalTime = time.Minute

func (c *Cache) isRefused(r refusal) bool {
	until, known := c.refused[r]
	return known && time.Now().Before(until)
}

// isShort reports whether three quarters of the cache are used if a shard grows to a size.
func (c *Cache) isShort(s *shard, size int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stats.Bytes+max(size-s.bytes, 0) > c.Limit/4*3 || size > search.MaxBytes/4*3
}

// resize records the size of a shard, and evicts shards until the cache is within its limit. The caller holds s.mu.
func (c *Cache) resize(s *shard, l *load) {
	size, rows := s.size(), s.table.Len()
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.dropped {
		return
	}
	c.stats.Bytes, s.tenant.bytes = c.stats.Bytes+size-s.bytes, s.tenant.bytes+size-s.bytes
	s.bytes, s.rows = size, rows
	if size > min(c.Limit, search.MaxBytes) {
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
	for _, r := range l.requests {
		if slices.ContainsFunc(r.sources, func(source objects.Source) bool { return bytes.Equal(source.Prefix, s.source.Prefix) }) {
			c.refused[refusal{l.caller, string(s.source.Prefix), r.key}] = now.Add(refusalTime)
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
	remove := func(id search.ID) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.holders.remove(id, s)
	}
	for _, change := range queue {
		remove(change.ID)
	}
	for id := range table.IDs() {
		remove(id)
	}
}

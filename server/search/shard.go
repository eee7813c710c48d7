package search

import (
	"container/list"
	"fmt"
	"sync"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// scanStep is the number of keys that one step reads from an index, and keysPerObject how many of them cost as much as an object.
	scanStep      = 4096
	keysPerObject = 16
	// shardSize is the memory of a shard without rows.
	shardSize = 1024
)

// shard has the objects of one source.
type shard struct {
	source objects.Source
	number uint32
	tenant *tenant
	place  *list.Element

	// Cache.mu guards these. A dropped shard gets no more changes.
	queue   []search.Change
	bytes   int64
	rows    int
	dropped bool

	mu    sync.Mutex // guards what follows; it is taken before Cache.mu
	table search.Table
	// The table can answer for the revisions from oldest to newest. Both are 0 until the index was read to its end.
	oldest, newest uint64
	// loading is the time that the current load has taken so far.
	loading time.Duration
}

// progress is the state of a shard after a step.
type progress struct {
	// table is set once it has all that is needed; oldest is shard.oldest then.
	table  *search.Table
	oldest uint64
	// cost is the number of objects that the step has read. filled and rows count the complete rows and all rows.
	cost, filled, rows int
}

// step does a bounded part of the work that a shard needs, unless more than room objects are missing.
func (l *load) step(s *shard, needs search.Needs, room int) (p progress, err error) {
	defer state.Guard(&err)
	s.mu.Lock()
	defer s.mu.Unlock()
	begin, c := time.Now(), l.cache
	loading := s.newest == 0 || s.loading > 0 || !s.table.Covers(needs)
	if s.newest == 0 {
		p.cost = c.readIndex(s) / keysPerObject
	}
	current := s.newest != 0 && c.update(s)
	if current {
		s.table.Use(needs, string(l.caller))
		if missing := s.table.Len() - s.table.Filled(needs); missing > 0 && missing <= room {
			p.cost += l.fill(s, needs)
		}
		p.filled = s.table.Filled(needs)
	}
	if p.rows = s.table.Len(); current && p.filled == p.rows {
		p.table, p.oldest = new(s.table), s.oldest
	}
	if loading {
		c.countLoad(s, time.Since(begin), p.table != nil)
	}
	c.resize(s, shardSize+s.table.Bytes()+int64(p.rows)*holderSize, p.rows, l)
	return p, nil
}

func (c *Cache) countLoad(s *shard, took time.Duration, complete bool) {
	s.loading += max(took, 1)
	if complete {
		c.Loaded(s.loading)
		s.loading = 0
		c.mu.Lock()
		defer c.mu.Unlock()
		c.stats.Loads++
	}
}

// open returns the state at a revision, without the cache of rows, which a load would only displace.
func (c *Cache) open(revision uint64) (v state.View, release func()) {
	snapshot, err := c.engine.Snapshot(revision)
	if err != nil {
		panic(&state.EngineError{Err: fmt.Errorf("search: open revision %d: %w", revision, err)})
	}
	return state.NewView(snapshot, c.wiring), snapshot.Close
}

// readIndex adds the next objects of the index, and returns their number. The steps read different revisions; the
// queue has all changes between them.
func (c *Cache) readIndex(s *shard) int {
	v, release := c.open(c.queuedUpTo())
	defer release()
	first, after := s.table.Len(), urn.ID("")
	if first > 0 {
		after = urn.FromBytes(urn.PrefixObject, s.table.ID(first-1))
	}
	for id := range s.source.IDs(v, after, false) {
		s.table.Add(id)
		if s.table.Len() == first+scanStep {
			break
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for row := first; row < s.table.Len() && !s.dropped; row++ {
		c.holders.add(s.table.ID(row), s)
	}
	if s.table.Len() < first+scanStep { // changes of the objects are queued only from now on
		s.oldest, s.newest = c.revision, c.revision
	}
	return s.table.Len() - first
}

// update applies the queue to the table. It returns false if the shard was dropped.
func (c *Cache) update(s *shard) bool {
	c.mu.Lock()
	if s.dropped {
		c.mu.Unlock()
		return false
	}
	changes := s.queue
	s.queue, s.newest, c.queued = nil, c.revision, c.queued-int64(len(changes))
	c.mu.Unlock()
	if len(changes) > 0 {
		s.table.Apply(changes)
		if s.table.Compact() {
			s.oldest = s.newest
		}
	}
	return true
}

// fill reads the next objects as of the table's revision.
func (l *load) fill(s *shard, needs search.Needs) (cost int) {
	rows, release := l.cache.open(s.newest)
	defer release()
	newest, releaseNewest := l.cache.open(l.cache.engine.Published()) // versions and keys have no reliable history
	defer releaseNewest()
	r := objects.NewReader(&op.View{View: rows, Now: newest, Sealer: l.sealer})
	defer r.Close()
	return s.table.Fill(needs, func(id search.ID) *search.Document {
		h, ok := r.Header(id)
		if !ok {
			panic(&state.EngineError{Err: fmt.Errorf("search: the indexed object %x has no row", id)})
		}
		return &search.Document{Data: r.Unmasked(id, h), Property: func(name string) search.Value {
			if name == objects.Class {
				return access.ClassOf(r.View(), h)
			}
			return h.Property(name)
		}}
	})
}

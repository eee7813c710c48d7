package search

import (
	"container/list"
	"fmt"
	"sync"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// keysPerObject is the number of keys of an index that cost as much as an object.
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
	// filling is held while a large load fills a block, so that two of them do not read the same objects.
	filling chan struct{}

	// Cache.mu guards these. A dropped shard gets no more changes.
	queue   []search.Change
	bytes   int64
	rows    int
	dropped bool
	// hasImports reports that a load has read an import, which can be shared into any scope.
	hasImports bool

	mu    sync.Mutex // guards what follows; it is taken before Cache.mu, and never held while objects are read
	table *search.Table
	usage search.Usage
	// revision is the table's revision; 0 until the index was read to its end. last is the last object that was read from it.
	revision uint64
	last     urn.ID
	// spare reports that the table may have columns that no query has needed.
	spare bool
	// loading is the time that the current load has taken so far.
	loading time.Duration
}

func newShard(source *objects.Source, owner *tenant) *shard {
	return &shard{source: *source, tenant: owner, filling: make(chan struct{}, 1), rows: search.BlockRows, table: &search.Table{}}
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
// queue has all changes between them. The caller holds s.mu.
func (c *Cache) readIndex(s *shard) int {
	v, release := c.open(c.queuedUpTo())
	defer release()
	var ids []search.ID
	for id := range s.source.IDs(v, s.last, false) {
		ids = append(ids, id)
		if len(ids) == search.BlockRows {
			s.last = urn.FromBytes(urn.PrefixObject, id)
			break
		}
	}
	c.mu.Lock()
	for i := 0; i < len(ids) && !s.dropped; i++ {
		c.holders.add(ids[i], s)
	}
	if len(ids) < search.BlockRows { // changes of the objects are queued only from now on
		s.revision = c.revision
	}
	c.mu.Unlock()
	s.table = s.table.Add(ids, s.revision)
	return len(ids)
}

// update applies the queue to the table. It returns false if the shard was dropped. The caller holds s.mu.
func (c *Cache) update(s *shard) bool {
	c.mu.Lock()
	if s.dropped {
		c.mu.Unlock()
		return false
	}
	changes := s.queue
	s.queue, s.revision, c.queued = nil, c.revision, c.queued-int64(len(changes))
	c.mu.Unlock()
	if len(changes) > 0 {
		s.table = s.table.Apply(changes)
	}
	return true
}

// current returns the table of a shard with its revision.
func (s *shard) current() (*search.Table, uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.table, s.revision
}

// size returns the memory of a shard. The caller holds s.mu.
func (s *shard) size() int64 {
	return shardSize + s.table.Bytes() + int64(s.table.Len())*holderSize
}

func (c *Cache) isDropped(s *shard) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return s.dropped
}

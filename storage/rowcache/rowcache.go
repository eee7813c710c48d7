// Package rowcache caches the newest rows of an engine in memory, with their decoded form.
// Every call reads the same few rows for authorization; the engine's own caches save neither
// the search through its levels nor the decoding.
//
// A row is valid from the revision at which it was read until a batch writes its key. Apply
// drops it before the batch is published, and readers add rows only while no newer batch is
// being applied. So no reader ever gets a row of another revision, and the cache needs neither
// expiry nor invalidation from outside.
package rowcache

import (
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// shards reduces lock contention between readers.
const shards = 64

// largeShard is the number of a further shard, which has only the results of each largeQuestion.
const largeShard = shards

// Engine adds a cache to an engine.
type Engine struct {
	storage.Engine
	cacheable func(key []byte) bool
	// revision is the newest revision that is published or being applied.
	revision atomic.Uint64
	lengths  prefixLengths
	seed     maphash.Seed
	shards   [shards + 1]shard
}

// shard is a part of the cache with its own lock.
type shard struct {
	mu sync.Mutex // guards what follows
	// generation is odd while the content is being replaced. Snapshots of another generation
	// do not use the cache.
	generation uint64
	rows       *twoQueues
	limit      int
	results    *simplelru.LRU[any, *cachedResult] // by result key
	// resultBytes is the size of results, at most half of limit.
	resultBytes int
	// Hits and misses of rows and results.
	rowCount, resultCount Count
}

// New adds a cache to an engine that is not in use yet, for roughly the given size of rows, half
// as much of results, and a quarter of large results. Only keys for which cacheable returns true are cached. Keys must not
// begin with the byte 0.
func New(engine storage.Engine, bytes int, cacheable func(key []byte) bool) *Engine {
	e := &Engine{Engine: engine, cacheable: cacheable, seed: maphash.MakeSeed()}
	for i := range e.shards {
		s := &e.shards[i]
		s.limit = bytes / shards
		s.rows = newTwoQueues(s.limit)
		// NewLRU fails only for sizes below 1.
		s.results, _ = simplelru.NewLRU(1<<30, func(_ any, r *cachedResult) { s.resultBytes -= r.weight })
	}
	e.shards[largeShard].limit = bytes / 2
	e.revision.Store(engine.Published())
	return e
}

// Apply implements storage.Engine.
func (e *Engine) Apply(b *storage.Batch) error {
	if n := len(b.Commits); n > 0 {
		e.revision.Store(b.Commits[n-1].Revision)
	}
	for _, c := range b.Commits {
		for i := range c.Writes {
			if k := c.Writes[i].Key; e.cacheable(k) {
				e.drop(string(k))
				for _, n := range e.lengths.of(key.SpaceID(k)) {
					if n <= len(k) {
						e.drop(prefixName(k[:n]))
					}
				}
			}
		}
	}
	err := e.Engine.Apply(b)
	if errors.Is(err, storage.ErrRevision) {
		e.revision.Store(e.Published())
	}
	return err
}

// Replace implements storage.Engine.
func (e *Engine) Replace(revision uint64, fill func(add func(storage.Version) error) error) error {
	e.invalidateAll()
	defer e.invalidateAll()
	err := e.Engine.Replace(revision, fill)
	e.revision.Store(e.Published())
	return err
}

// invalidateAll drops all rows at the start and at the end of a replacement.
func (e *Engine) invalidateAll() {
	for i := range e.shards {
		s := &e.shards[i]
		s.mu.Lock()
		s.generation++
		s.rows.purge()
		s.results.Purge()
		s.mu.Unlock()
	}
}

// Snapshot implements storage.Engine.
func (e *Engine) Snapshot(revision uint64) (storage.Snapshot, error) {
	first := &e.shards[0]
	first.mu.Lock()
	generation := first.generation
	first.mu.Unlock()
	inner, err := e.Engine.Snapshot(revision)
	if err != nil {
		return nil, err
	}
	return &snapshot{Snapshot: inner, engine: e, generation: generation, revision: revision}, nil
}

func (e *Engine) shard(name string) *shard {
	return &e.shards[maphash.String(e.seed, name)%shards]
}

func (e *Engine) drop(name string) {
	s := e.shard(name)
	s.mu.Lock()
	s.rows.remove(name)
	s.mu.Unlock()
}

// Each calls fn with every cached row and its decoded form, which is nil if there is none. It
// is for tests.
func (e *Engine) Each(fn func(key, value []byte, decoded any)) {
	for i := range e.shards {
		s := &e.shards[i]
		s.mu.Lock()
		all := s.rows.values()
		s.mu.Unlock()
		for _, row := range all {
			visit(row, fn)
		}
	}
}

// EachWith is like Each for the rows and scans that can contain k.
func (e *Engine) EachWith(k []byte, fn func(key, value []byte, decoded any)) {
	if !e.cacheable(k) {
		return
	}
	names := []string{string(k)}
	for _, n := range e.lengths.of(key.SpaceID(k)) {
		names = append(names, prefixName(k[:min(n, len(k))]))
	}
	for _, name := range names {
		s := e.shard(name)
		s.mu.Lock()
		row := s.rows.peek(name)
		s.mu.Unlock()
		visit(row, fn)
	}
}

func visit(row entry, fn func(key, value []byte, decoded any)) {
	switch row := row.(type) {
	case *cachedRow:
		if row.live {
			fn(row.key, row.value, row.memo.Load())
		}
	case *cachedScan:
		for i := range row.rows {
			fn(row.rows[i].key, row.rows[i].value, row.rows[i].memo.Load())
		}
	}
}

// prefixLengths holds, for each key space, the lengths of the prefixes under which scans
// are cached. A write must drop the scans of all prefixes of its key.
type prefixLengths struct {
	mu      sync.Mutex // held by writers of bySpace
	bySpace atomic.Pointer[map[uint16][]int]
}

// of returns the lengths for a key of the space.
func (l *prefixLengths) of(space uint16) []int {
	if m := l.bySpace.Load(); m != nil {
		return (*m)[space]
	}
	return nil
}

// maxLengths limits the prefixes that a write has to look up. Scans of prefixes with
// further lengths are not cached.
const maxLengths = 32

// add records the length of a prefix and reports whether its scan may be cached.
func (l *prefixLengths) add(prefix []byte) bool {
	space, n := key.SpaceID(prefix), len(prefix)
	if slices.Contains(l.of(space), n) {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	have := l.of(space)
	if slices.Contains(have, n) {
		return true
	}
	if space == 0 || len(have) == maxLengths {
		return false
	}
	next := map[uint16][]int{}
	if m := l.bySpace.Load(); m != nil {
		maps.Copy(next, *m)
	}
	next[space] = append(slices.Clone(have), n)
	l.bySpace.Store(&next)
	return true
}

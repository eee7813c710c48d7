package rowcache

import (
	"hash/maphash"
	"slices"

	"github.com/weir-store/weir/storage"
)

// cachedResult is a result computed from rows. It is valid while all of these rows are cached:
// Apply drops the rows that it writes before it publishes them.
type cachedResult struct {
	made   any
	from   uint64
	of     []*validity
	weight int
}

const (
	// maxRows limits the number of rows and scans that a cached result may depend on.
	maxRows = 512
	// resultSize is the approximate size in bytes of a result and its key. Results with more data
	// have a method CacheSize, which returns its size.
	resultSize = 400
	// maxResultSize limits the size of a cached result in bytes.
	maxResultSize = 16 << 10
	// maxLargeRows is maxRows for a largeQuestion.
	maxLargeRows = 1 << 14
)

// largeQuestion is a key whose results may exceed maxRows and maxResultSize. They have a shard of their own, so they displace no others.
type largeQuestion interface{ HasLargeResult() }

// fits reports whether a result is small enough for the cache.
func (e *Engine) fits(question any, rows, weight int) bool {
	if _, large := question.(largeQuestion); large {
		return weight <= e.shards[largeShard].limit/8
	}
	return rows <= maxRows && weight <= maxResultSize
}

func weightOf(made any) int {
	if r, ok := made.(interface{ CacheSize() int }); ok {
		return resultSize + r.CacheSize()
	}
	return resultSize
}

func (a *cachedResult) validAt(revision uint64) bool {
	if a.from > revision {
		return false
	}
	for _, l := range a.of {
		if l.dropped.Load() {
			return false
		}
	}
	return true
}

func (e *Engine) resultShard(question any) *shard {
	if _, large := question.(largeQuestion); large {
		return &e.shards[largeShard]
	}
	return &e.shards[maphash.Comparable(e.seed, question)%shards]
}

// LoadResult implements storage.ResultCache.
func (s *snapshot) LoadResult(question any) (any, bool) {
	a, ok := s.result(question)
	if !ok {
		return nil, false
	}
	return a.made, true
}

// result returns a cached result if it is valid for this snapshot.
func (s *snapshot) result(question any) (*cachedResult, bool) {
	d := s.engine.resultShard(question)
	d.mu.Lock()
	a, ok := d.results.Get(question)
	ok = ok && d.generation == s.generation
	d.resultCount.note(ok)
	d.mu.Unlock()
	if !ok {
		return nil, false
	}
	if a.validAt(s.revision) {
		return a, true
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.resultCount.Hits--
	d.resultCount.Misses++
	if now, _ := d.results.Peek(question); now == a && a.from <= s.revision { // it stays invalid
		d.results.Remove(question)
	}
	return nil, false
}

// TrackReads implements storage.ResultCache.
func (s *snapshot) TrackReads() storage.ReadTracker { return &readTracker{snapshot: s} }

// readTracker is a snapshot that records the cached rows that are read. If a row was not
// cached yet, the result is cached only the next time it is computed.
type readTracker struct {
	*snapshot
	of          []*validity
	uncacheable bool
	// loaded are the cached results whose rows are in of.
	loaded []*cachedResult
	// outer tracks the result that this one is a part of, if any.
	outer *readTracker
}

// LoadResult implements storage.ResultCache.
func (a *readTracker) LoadResult(question any) (any, bool) {
	part, ok := a.result(question)
	if !ok {
		return nil, false
	}
	if !slices.Contains(a.loaded, part) {
		a.loaded = append(a.loaded, part)
		a.dependOn(part.of...)
	}
	return part.made, true
}

// TrackReads implements storage.ResultCache.
func (a *readTracker) TrackReads() storage.ReadTracker {
	return &readTracker{snapshot: a.snapshot, outer: a}
}

func (a *readTracker) dependOn(rows ...*validity) {
	if a.uncacheable = a.uncacheable || len(a.of)+len(rows) > maxLargeRows; !a.uncacheable {
		a.of = append(a.of, rows...)
	}
}

// MarkUncacheable implements storage.ReadTracker.
func (a *readTracker) MarkUncacheable() { a.uncacheable = true }

// Get implements storage.Reader.
func (a *readTracker) Get(k []byte) ([]byte, error) {
	value, _, err := a.GetWithMemo(k)
	return value, err
}

// GetWithMemo implements storage.RowCache.
func (a *readTracker) GetWithMemo(k []byte) ([]byte, *storage.Memo, error) {
	if a.engine.cacheable(k) {
		if c, ok := find[*cachedRow](a.snapshot, string(k)); ok {
			a.dependOn(c.validity)
			return c.get()
		}
	}
	a.uncacheable = true
	return a.snapshot.GetWithMemo(k)
}

// Scan implements storage.Reader.
func (a *readTracker) Scan(start, end []byte, reverse bool) storage.Iterator {
	it := a.snapshot.Scan(start, end, reverse)
	switch it := it.(type) {
	case *scanIterator:
		a.dependOn(it.run.validity)
	case *scanRecorder:
		if it.watched != nil {
			a.dependOn(it.watched.validity)
			break
		}
		a.add(it.name, &cachedScan{validity: &validity{from: a.revision}, watchOnly: true})
		a.uncacheable = true
	default:
		a.uncacheable = true
	}
	return it
}

// StoreResult implements storage.ReadTracker.
func (a *readTracker) StoreResult(question, made any) {
	if a.outer != nil {
		a.outer.uncacheable = a.outer.uncacheable || a.uncacheable
		a.outer.dependOn(a.of...)
	}
	weight := weightOf(made) + 8*len(a.of)
	if a.uncacheable || !a.engine.fits(question, len(a.of), weight) {
		return
	}
	d := a.engine.resultShard(question)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.generation != a.generation {
		return
	}
	d.results.Remove(question) // another reader may have added it meanwhile
	d.results.Add(question, &cachedResult{made: made, from: a.revision, of: a.of, weight: weight})
	for d.resultBytes += weight; d.resultBytes > d.limit/2 && d.results.Len() > 1; {
		d.results.RemoveOldest()
	}
}

// Results calls fn with every cached result that is valid for a snapshot. It is for tests.
func Results(s storage.Snapshot, fn func(question, made any)) {
	of, ok := s.(*snapshot)
	if !ok {
		return
	}
	for i := range of.engine.shards {
		d := &of.engine.shards[i]
		d.mu.Lock()
		questions, answers := d.results.Keys(), d.results.Values()
		d.mu.Unlock()
		for i, a := range answers {
			if a.validAt(of.revision) {
				fn(questions[i], a.made)
			}
		}
	}
}

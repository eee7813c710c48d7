package rowcache

import (
	"bytes"
	"errors"
	"sync/atomic"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// entry is a cached row or scan.
type entry interface {
	// weight returns the approximate size in bytes. The decoded form is about as large as the
	// encoded one, but has more parts.
	weight(name string) int
	// since returns a revision at which the entry was read.
	since() uint64
	// end marks the entry as dropped.
	end()
}

// validity records whether an entry is still cached, that is, whether no batch has written it.
// It is a separate object so that results do not keep the rows in memory.
type validity struct {
	from    uint64
	dropped atomic.Bool
}

func (l *validity) since() uint64 { return l.from }
func (l *validity) end()          { l.dropped.Store(true) }

// cachedRow is the value of a key, or the fact that it has none.
type cachedRow struct {
	*validity
	key, value []byte
	live       bool
	memo       storage.Memo
}

// cachedScan contains all rows whose keys begin with a prefix.
type cachedScan struct {
	*validity
	rows []scannedRow
	// watchOnly marks an entry without the rows. A write to the prefix drops it like any other, so
	// a result can depend on a scan that is too long to cache or that was not read to its end.
	watchOnly bool
}

// scannedRow is a row of a cached scan.
type scannedRow struct {
	key, value []byte
	memo       storage.Memo
}

// Scans with more rows or bytes are not cached.
const (
	maxScanRows  = 64
	maxScanBytes = 16 << 10
)

// prefixName returns the cache key of a scan. It begins with the byte 0, unlike all keys of
// rows.
func prefixName(prefix []byte) string { return "\x00" + string(prefix) }

func (c *cachedRow) weight(name string) int { return 200 + 2*len(name) + 3*len(c.value) }

func (r *cachedScan) weight(name string) int {
	n := 200 + len(name)
	for i := range r.rows {
		n += 150 + len(r.rows[i].key) + 3*len(r.rows[i].value)
	}
	return n
}

// snapshot is a Reader that looks in the cache first.
type snapshot struct {
	storage.Snapshot
	engine     *Engine
	generation uint64
	revision   uint64
}

// Uncached returns the reader of the underlying engine. It is for tests.
func (s *snapshot) Uncached() storage.Snapshot { return s.Snapshot }

// find returns a cached entry if it is valid for this snapshot.
func find[T entry](s *snapshot, name string) (found T, ok bool) {
	d := s.engine.shard(name)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.generation == s.generation {
		if kept, known := d.rows.get(name); known {
			found, ok = kept.(T)
			ok = ok && found.since() <= s.revision
		}
	}
	d.rowCount.note(ok)
	return found, ok
}

// add caches an entry that was read at this snapshot's revision, unless a newer revision is
// published or being applied.
func (s *snapshot) add(name string, r entry) {
	d := s.engine.shard(name)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.generation != s.generation || d.generation%2 == 1 || s.engine.revision.Load() != s.revision {
		return
	}

	d.rows.add(name, r)
}

// Get implements storage.Reader.
func (s *snapshot) Get(k []byte) ([]byte, error) {
	value, _, err := s.GetWithMemo(k)
	return value, err
}

// GetWithMemo implements storage.RowCache.
func (s *snapshot) GetWithMemo(k []byte) ([]byte, *storage.Memo, error) {
	if !s.engine.cacheable(k) {
		value, err := s.Snapshot.Get(k)
		return value, nil, err
	}
	c, ok := find[*cachedRow](s, string(k)) // short keys need no memory here
	if !ok {
		name := string(k)
		value, err := s.Snapshot.Get(k)
		if err != nil && !errors.Is(err, storage.ErrNotFound) {
			return nil, nil, err
		}
		c = &cachedRow{key: []byte(name), value: bytes.Clone(value), live: err == nil, validity: &validity{from: s.revision}}
		s.add(name, c)
	}
	return c.get()
}

func (c *cachedRow) get() ([]byte, *storage.Memo, error) {
	if !c.live {
		return nil, nil, storage.ErrNotFound
	}
	return c.value, &c.memo, nil
}

// Scan implements storage.Reader. It caches short scans over all keys with a prefix.
func (s *snapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	if len(start) == 0 || !s.engine.cacheable(start) {
		return s.Snapshot.Scan(start, end, reverse)
	}
	if _, all := key.Prefix(start); !bytes.Equal(end, all) || (end == nil) != (all == nil) {
		return s.Snapshot.Scan(start, end, reverse)
	}
	name := prefixName(start)
	r, ok := find[*cachedScan](s, name)
	if ok && !r.watchOnly {
		return &scanIterator{run: r, reverse: reverse}
	}
	inner := s.Snapshot.Scan(start, end, reverse)
	if reverse || !s.engine.lengths.add(start) {
		return inner
	}
	if !ok {
		r = nil
	}
	return &scanRecorder{Iterator: inner, snapshot: s, name: name, watched: r, run: &cachedScan{validity: &validity{from: s.revision}}}
}

// scanIterator iterates over a cached scan.
type scanIterator struct {
	run     *cachedScan
	reverse bool
	next    int
	at      *scannedRow
}

func (k *scanIterator) Next() bool {
	if k.next == len(k.run.rows) {
		k.at = nil
		return false
	}
	k.at = &k.run.rows[k.next]
	if k.reverse {
		k.at = &k.run.rows[len(k.run.rows)-1-k.next]
	}
	k.next++
	return true
}

func (k *scanIterator) Key() []byte         { return k.at.key }
func (k *scanIterator) Value() []byte       { return k.at.value }
func (k *scanIterator) Memo() *storage.Memo { return &k.at.memo }
func (k *scanIterator) Err() error          { return nil }
func (k *scanIterator) Close()              {}

// scanRecorder records the rows of a scan, and caches them if the scan reaches its end.
type scanRecorder struct {
	storage.Iterator
	snapshot *snapshot
	name     string
	watched  *cachedScan // the entry of the prefix, if it has one without rows
	run      *cachedScan // nil if the scan is too long to cache
	bytes    int
}

func (r *scanRecorder) Next() bool {
	if !r.Iterator.Next() {
		if r.run != nil && r.Err() == nil {
			r.snapshot.add(r.name, r.run)
		}
		r.run = nil
		return false
	}
	if r.run == nil {
		return true
	}
	k, v := r.Key(), r.Value()
	r.bytes += len(k) + len(v)
	if len(r.run.rows) == maxScanRows || r.bytes > maxScanBytes {
		r.run = nil
		return true
	}
	r.run.rows = append(r.run.rows, scannedRow{key: bytes.Clone(k), value: bytes.Clone(v)})
	return true
}

// Package memdb is the reference engine: a sorted slice in memory with all versions of all
// keys. It is simple enough to be obviously correct, and fast enough for tests.
package memdb

import (
	"bytes"
	"context"
	"slices"
	"sort"
	"sync"

	"github.com/weir-store/weir/storage"
)

// DB implements storage.Engine in memory.
type DB struct {
	mu        sync.RWMutex // guards all fields below and the content
	content   *content
	published uint64
	closed    bool
}

// content holds the keys in order, and the versions of each key by ascending revision.
// Replace creates a new one; open snapshots continue to use the old one.
type content struct {
	keys     []string
	versions map[string][]storage.Version
}

// New returns an empty engine.
func New() *DB { return &DB{content: newContent()} }

func newContent() *content { return &content{versions: map[string][]storage.Version{}} }

// Clone returns an independent engine with the same content.
func (d *DB) Clone() *DB {
	d.mu.RLock()
	defer d.mu.RUnlock()
	c := &content{keys: slices.Clone(d.content.keys), versions: make(map[string][]storage.Version, len(d.content.versions))}
	for k, versions := range d.content.versions {
		c.versions[k] = slices.Clip(versions) // an append must not write into the array of the original
	}
	return &DB{content: c, published: d.published}
}

// Published implements storage.Engine.
func (d *DB) Published() uint64 {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.published
}

// Durable implements storage.Engine. Nothing survives a crash, so it equals Published.
func (d *DB) Durable() uint64 { return d.Published() }

// Flush implements storage.Engine.
func (d *DB) Flush() error { return d.err() }

// Scrub implements storage.Engine.
func (d *DB) Scrub(context.Context, func(int) error) error { return d.err() }

func (d *DB) err() error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed {
		return storage.ErrClosed
	}
	return nil
}

// Close implements storage.Engine.
func (d *DB) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	return nil
}

// Snapshot implements storage.Engine.
func (d *DB) Snapshot(revision uint64) (storage.Snapshot, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed {
		return nil, storage.ErrClosed
	}
	if revision == 0 || revision > d.published {
		return nil, storage.ErrRevision
	}
	return &snapshot{db: d, content: d.content, revision: revision}, nil
}

// Apply implements storage.Engine.
func (d *DB) Apply(b *storage.Batch) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return storage.ErrClosed
	}
	last := d.published
	for _, c := range b.Commits {
		if c.Revision <= last {
			return storage.ErrRevision
		}
		last = c.Revision
	}
	if writes, size := b.Size(); writes > storage.MaxWrites || size > storage.MaxBytes {
		return storage.ErrTooLarge
	}
	for _, c := range b.Commits {
		for _, w := range c.Writes {
			if len(w.Key) > storage.MaxKey || len(w.Value) > storage.MaxValue {
				return storage.ErrTooLarge
			}
			d.content.add(storage.Version{
				Key: bytes.Clone(w.Key), Value: bytes.Clone(w.Value), Revision: c.Revision, Delete: w.Delete, Volatile: w.Volatile,
			})
		}
	}
	d.published = last
	return nil
}

func (c *content) add(v storage.Version) {
	k := string(v.Key)
	old, known := c.versions[k]
	if !known {
		at, _ := slices.BinarySearch(c.keys, k)
		c.keys = slices.Insert(c.keys, at, k)
	}
	c.versions[k] = append(old, v)
}

// upTo returns the versions of a key that are not newer than a revision.
func (c *content) upTo(k string, revision uint64) []storage.Version {
	all := c.versions[k]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].Revision > revision })]
}

// Dump implements storage.Engine.
func (d *DB) Dump(ctx context.Context, revision uint64, start []byte, fn func(storage.Version) error) error {
	versions, err := d.versions(revision, start)
	for i := 0; err == nil && i < len(versions); i++ {
		if err = ctx.Err(); err == nil {
			err = fn(versions[i])
		}
	}
	return err
}

// versions returns the content of a dump, so that a slow caller does not block writes.
func (d *DB) versions(revision uint64, start []byte) (all []storage.Version, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed {
		return nil, storage.ErrClosed
	}
	if revision == 0 || revision > d.published {
		return nil, storage.ErrRevision
	}
	first, _ := slices.BinarySearch(d.content.keys, string(start))
	for _, k := range d.content.keys[first:] {
		for _, v := range slices.Backward(d.content.upTo(k, revision)) {
			if !v.Volatile || !v.Delete {
				all = append(all, v)
			}
			if v.Volatile {
				break
			}
		}
	}
	return all, nil
}

// Replace implements storage.Engine.
func (d *DB) Replace(revision uint64, fill func(add func(storage.Version) error) error) error {
	if err := d.err(); err != nil {
		return err
	}
	if revision == 0 {
		return storage.ErrRevision
	}
	next := newContent()
	err := fill(func(v storage.Version) error {
		if v.Revision > revision {
			return storage.ErrRevision
		}
		k := string(v.Key)
		if _, known := next.versions[k]; !known {
			next.keys = append(next.keys, k)
		}
		v.Key, v.Value = bytes.Clone(v.Key), bytes.Clone(v.Value)
		next.versions[k] = append(next.versions[k], v)
		return nil
	})
	if err != nil {
		return err
	}
	slices.Sort(next.keys)
	for _, versions := range next.versions {
		slices.Reverse(versions) // a dump has the newest first
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.content, d.published = next, revision
	return nil
}

// snapshot reads under the engine's lock.
type snapshot struct {
	db       *DB
	content  *content
	revision uint64
}

func (s *snapshot) Revision() uint64 { return s.revision }

func (s *snapshot) Close() {}

func (s *snapshot) Get(key []byte) ([]byte, error) {
	s.db.mu.RLock()
	defer s.db.mu.RUnlock()
	if s.db.closed {
		return nil, storage.ErrClosed
	}
	if v, ok := s.at(string(key)); ok {
		return v.Value, nil
	}
	return nil, storage.ErrNotFound
}

func (s *snapshot) VersionAt(key []byte, revision uint64) (storage.Version, error) {
	s.db.mu.RLock()
	defer s.db.mu.RUnlock()
	if s.db.closed {
		return storage.Version{}, storage.ErrClosed
	}
	earlier := snapshot{content: s.content, revision: min(revision, s.revision)}
	if v, ok := earlier.at(string(key)); ok {
		return v, nil
	}
	return storage.Version{}, storage.ErrNotFound
}

// at returns the version of a key at the snapshot's revision, if it is not a deletion.
func (s *snapshot) at(k string) (storage.Version, bool) {
	versions := s.content.upTo(k, s.revision)
	if len(versions) == 0 {
		return storage.Version{}, false
	}
	v := versions[len(versions)-1]
	return v, !v.Delete
}

func (s *snapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	return &iterator{snapshot: s, low: string(start), high: string(end), bounded: end != nil, reverse: reverse}
}

// iterator narrows the range [low, high) from one side. Each step searches its position again,
// so concurrent writes are safe.
type iterator struct {
	snapshot  *snapshot
	low, high string
	bounded   bool
	reverse   bool
	current   storage.Version
	err       error
}

func (i *iterator) Next() bool {
	i.snapshot.db.mu.RLock()
	defer i.snapshot.db.mu.RUnlock()
	if i.snapshot.db.closed {
		i.err = storage.ErrClosed
		return false
	}
	for {
		k, ok := i.step()
		if !ok {
			return false
		}
		if v, live := i.snapshot.at(k); live {
			i.current = v
			return true
		}
	}
}

func (i *iterator) step() (string, bool) {
	keys := i.snapshot.content.keys
	from, to := sort.SearchStrings(keys, i.low), len(keys)
	if i.bounded {
		to = sort.SearchStrings(keys, i.high)
	}
	if from >= to {
		return "", false
	}
	if i.reverse {
		k := keys[to-1]
		i.high, i.bounded = k, true
		return k, true
	}
	k := keys[from]
	i.low = k + "\x00"
	return k, true
}

func (i *iterator) Key() []byte   { return i.current.Key }
func (i *iterator) Value() []byte { return i.current.Value }
func (i *iterator) Err() error    { return i.err }
func (i *iterator) Close()        {}

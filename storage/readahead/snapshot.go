package readahead

import (
	"bytes"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Snapshot is storage.Engine.Snapshot with the rows of the cache.
func (c *Cache) Snapshot(revision uint64) (storage.Snapshot, error) {
	switch {
	case revision == 0 || revision > c.Published():
		return nil, storage.ErrRevision
	case revision == c.Published():
		return newestSnapshot{c}, nil
	}
	return &pastSnapshot{cache: c, revision: revision}, nil
}

// find returns the run and the position of a key in the newest revision, or storage.ErrNotFound.
func (c *Cache) find(k []byte) (*run, int, error) {
	r, err := c.runAt(k)
	if err != nil {
		return nil, 0, err
	}

	i := r.seek(k)
	if i == len(r.rows) || !bytes.Equal(r.key(i), k) {
		return nil, 0, storage.ErrNotFound
	}
	return r, i, nil
}

// memo returns the memo of a row. Only hot spaces have memos, as on a node: the readers of other rows may change them.
func (r *run) memo(i int) *storage.Memo {
	if !key.Hot(r.key(i)) {
		return nil
	}
	return &r.memos[i]
}

// newestSnapshot reads the newest revision. It implements storage.ResultCache.
type newestSnapshot struct{ cache *Cache }

func (s newestSnapshot) Revision() uint64 { return s.cache.Published() }
func (s newestSnapshot) Close()           {}

func (s newestSnapshot) Get(k []byte) ([]byte, error) {
	value, _, err := s.GetWithMemo(k)
	return value, err
}

func (s newestSnapshot) GetWithMemo(k []byte) ([]byte, *storage.Memo, error) {
	r, i, err := s.cache.find(k)
	if err != nil {
		return nil, nil, err
	}
	return r.value(i), r.memo(i), nil
}

func (s newestSnapshot) VersionAt(k []byte, revision uint64) (storage.Version, error) {
	return s.cache.newest.VersionAt(k, revision)
}

func (s newestSnapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	if reverse {
		return s.cache.newest.Scan(start, end, reverse)
	}
	return newIterator(s.cache, start, end)
}

// pastSnapshot reads an earlier revision. The cache has the rows that have not changed since, and the engine the rest.
type pastSnapshot struct {
	cache    *Cache
	revision uint64
	// stored is the snapshot of the engine; nil until a scan needs it.
	stored storage.Snapshot
}

func (s *pastSnapshot) Revision() uint64 { return s.revision }

func (s *pastSnapshot) Close() {
	if s.stored != nil {
		s.stored.Close()
	}
}

func (s *pastSnapshot) Get(k []byte) ([]byte, error) {
	if r, i, err := s.cache.find(k); err == nil && r.rows[i].revision <= s.revision {
		return r.value(i), nil
	}

	v, err := s.VersionAt(k, s.revision)
	return v.Value, err
}

func (s *pastSnapshot) VersionAt(k []byte, revision uint64) (storage.Version, error) {
	return s.cache.newest.VersionAt(k, min(revision, s.revision))
}

func (s *pastSnapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	if s.stored == nil {
		stored, err := s.cache.engine.Snapshot(s.revision)
		if err != nil {
			return &iterator{done: true, err: err}
		}
		s.stored = stored
	}
	return s.stored.Scan(start, end, reverse)
}

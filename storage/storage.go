// Package storage defines an ordered map from bytes to bytes. Every write has a revision, and
// the map can be read as of any earlier one. The package knows nothing about tables,
// operations or Raft.
package storage

import (
	"context"
	"errors"
	"sync/atomic"
)

// Errors of an engine. After any other error the engine is unreliable, and the process must
// stop; see Corruption.
var (
	// ErrNotFound is returned by Get if the key has no value at the reader's revision.
	ErrNotFound = errors.New("storage: key not found")
	// ErrRevision is returned for revision 0, for a revision above the published one, and for
	// one that does not ascend.
	ErrRevision = errors.New("storage: revision out of range")
	// ErrClosed is returned by all calls after Close.
	ErrClosed = errors.New("storage: engine is closed")
)

// Corruption reports stored bytes that differ from what was written. After returning one, an
// engine rejects all calls.
type Corruption struct { //nolint:errname // describes damage that callers inspect
	// Where is the file or key, What the failed check.
	Where, What string
}

func (c *Corruption) Error() string { return "storage: corrupt " + c.Where + ": " + c.What }

// Write is a change of one key.
type Write struct {
	Key   []byte
	Value []byte
	// Delete removes the key. In a historic key space it leaves a tombstone, so that earlier
	// revisions stay readable.
	Delete bool
	// Volatile keeps only the newest value. Reads of earlier revisions return whatever
	// compaction has left and must not be relied on.
	Volatile bool
}

// Commit contains the writes of one revision. Each key occurs at most once.
type Commit struct {
	// Revision is above all revisions that the engine has seen.
	Revision uint64
	Writes   []Write
}

// Batch is applied atomically, also across a crash. Its commits have ascending revisions, and
// the last revision is published when all are written.
type Batch struct {
	Commits []Commit
}

// Reader reads the state of one revision. It is not safe for concurrent use.
type Reader interface {
	// Revision returns the revision of the reader.
	Revision() uint64
	// Get returns the value of a key, or ErrNotFound. The bytes are valid until the reader is
	// closed and must not be changed.
	Get(key []byte) ([]byte, error)
	// VersionAt returns the value that a key had at a revision up to the reader's, with the revision that wrote it, or
	// ErrNotFound. It is reliable only back to the newest volatile write of the key.
	VersionAt(key []byte, revision uint64) (Version, error)
	// Scan iterates over the keys in [start, end) with a value, in byte order or in reverse. A
	// nil end means no upper bound. Scans of one reader may be interleaved.
	Scan(start, end []byte, reverse bool) Iterator
}

// RowCache is a Reader that caches values for other readers.
type RowCache interface {
	Reader
	// GetWithMemo is Get with the Memo of the value; the Memo is nil if the value is not
	// cached.
	GetWithMemo(key []byte) ([]byte, *Memo, error)
}

// Memo stores the decoded form of a cached value. Readers share it and must not change it.
type Memo struct{ made atomic.Pointer[any] }

// Load returns the stored value, or nil.
func (m *Memo) Load() any {
	if p := m.made.Load(); p != nil {
		return *p
	}
	return nil
}

// Store stores the decoded form of the value.
func (m *Memo) Store(made any) { m.made.Store(&made) }

// ResultCache is a RowCache that also caches results computed from its rows, until one of
// these rows changes. Readers share a result and must not change it.
type ResultCache interface {
	RowCache
	// LoadResult returns the cached result for a key, which must be comparable.
	LoadResult(key any) (result any, ok bool)
	// TrackReads returns a reader of the same rows that records which ones are read.
	TrackReads() ReadTracker
}

// ReadTracker records the rows that a result is computed from. They include the rows of other
// results that are loaded or computed through it.
type ReadTracker interface {
	ResultCache
	// MarkUncacheable prevents caching, because the result also depends on other data.
	MarkUncacheable()
	// StoreResult caches a result, unless it is uncacheable or one of its rows is not cached.
	StoreResult(key, result any)
}

// Iterator is positioned before its first key. Key and Value are valid until the next call of
// Next. Callers must check Err after Next has returned false: an incomplete scan would
// otherwise look complete.
type Iterator interface {
	Next() bool
	Key() []byte
	Value() []byte
	Err() error
	Close()
}

// Snapshot is a Reader that holds resources until Close.
type Snapshot interface {
	Reader
	Close()
}

// Version is a stored version of a key, as Dump returns it.
type Version struct {
	Key      []byte
	Value    []byte
	Revision uint64
	Delete   bool
	Volatile bool
}

// Engine stores the map. Apply, Replace and Close must be called from one goroutine; all other
// methods are safe for concurrent use.
type Engine interface {
	// Published returns the newest readable revision; 0 if the engine is empty.
	Published() uint64
	// Snapshot opens a reader at a revision from 1 to Published, otherwise it returns
	// ErrRevision.
	Snapshot(revision uint64) (Snapshot, error)
	// Apply writes a batch and then publishes its last revision. After an error other than
	// ErrRevision the engine must not be used any more. Batches must be within the limits of
	// limits.go.
	Apply(b *Batch) error
	// Durable returns the newest revision up to which everything survives a crash. The caller
	// must replay later revisions.
	Durable() uint64
	// Flush makes everything up to Published durable.
	Flush() error
	// Scrub reads and verifies all stored data. It calls read with the number of bytes read,
	// to limit the rate, and stops at the first error. A nil read means full speed.
	Scrub(ctx context.Context, read func(bytes int) error) error
	// Dump calls fn with all kept versions up to a revision, for keys from start on. They are
	// sorted by key and then by descending revision. The bytes are valid only during the call.
	Dump(ctx context.Context, revision uint64, start []byte, fn func(Version) error) error
	// Replace replaces the whole content with the versions that fill adds, in the order of
	// Dump, and publishes the revision. After a crash, the engine has either the old or the
	// new content. Open snapshots continue to read the old content.
	Replace(revision uint64, fill func(add func(Version) error) error) error
	// Close flushes and releases the engine.
	Close() error
}

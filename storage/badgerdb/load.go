package badgerdb

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/ristretto/v2/z"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/storage"
)

// ErrOrder is returned by Replace if the versions are not in the order of Dump. Nothing was
// replaced.
var ErrOrder = errors.New("badgerdb: versions are not in the order of a dump")

// Replace implements storage.Engine. It fills a new generation and then switches the pointer
// to it. The old generation is removed with its last snapshot. Replace returns ENOSPC before the
// disk is full.
func (d *DB) Replace(revision uint64, fill func(add func(storage.Version) error) error) error {
	if revision == 0 {
		return storage.ErrRevision
	}
	d.writing.Lock()
	defer d.writing.Unlock()
	old, err := d.acquire()
	if err != nil {
		return err
	}
	defer d.release(old)
	next := d.nextGeneration()
	if err := next.openWith(next.loading()); err != nil {
		return err
	}
	if err = pointReplace.Hit(); err == nil {
		err = next.load(revision, fill)
	}
	if err == nil {
		err = errors.Join(atomicfile.SyncDir(d.dir), pointPointer.Hit())
	}
	if err != nil {
		return errors.Join(err, next.close(), os.RemoveAll(next.dir))
	}
	return d.switchTo(old, next, revision)
}

// nextGeneration returns a generation with an unused number, since Replace may run during a Rewrite.
func (d *DB) nextGeneration() *generation {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.numbered = max(d.numbered, d.current.number) + 1
	return newGeneration(d.dir, d.numbered, d.opts)
}

// switchTo makes a durable generation current. The caller holds writing and a reference to old.
func (d *DB) switchTo(old, next *generation, revision uint64) error {
	if err := errors.Join(writePointer(d.dir, next.number), pointPointed.Hit()); err != nil {
		// It is unknown which of the two a restart would open.
		return d.fail(errors.Join(err, next.close()))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.retired[old] = struct{}{}
	d.current, d.published, d.durable = next, revision, revision
	return nil
}

// loading returns the options for a generation that is being filled. Tables are small, because
// up to sixteen of them are in memory while the disk is slow. There is nothing to compact.
func (g *generation) loading() badger.Options {
	s := g.settings().WithBaseTableSize(g.opts.MemTableSize / 4).WithNumCompactors(0)
	s.TableSizeMultiplier = 1
	return s
}

// load fills an empty generation and makes it durable.
func (g *generation) load(revision uint64, fill func(add func(storage.Version) error) error) error {
	w := tableWriter{to: g.db.NewStreamWriter(), frames: &g.frames, revision: revision, limit: g.db.Opts().ValueThreshold}
	w.budget = loadBudget{gen: g, sent: []loadTotal{{}}}
	err := w.begin()
	if err == nil {
		err = fill(w.add)
	}
	if err := w.end(err); err != nil {
		return err
	}
	if err := pointLoaded.Hit(); err != nil {
		return err
	}
	return g.seal(revision)
}

// seal makes a generation durable, and checks that it ends at a revision.
func (g *generation) seal(revision uint64) error {
	if err := g.flush(0); err != nil { // reopens it with the normal options
		return err
	}
	found, err := g.readMarker()
	if err == nil && found != revision {
		err = &storage.Corruption{Where: "replace", What: "the loaded revision is not on disk"}
	}
	return err
}

// Flags of stored versions in Badger, which its API does not export.
const (
	metaDeleted = 1 << 0
	metaDiscard = 1 << 2 // compaction may drop all earlier versions
)

const (
	// writeSize is the number of bytes passed to Badger at once.
	writeSize = 4 << 20
	// maxKey is Badger's limit for a key, including the prefix and the timestamp.
	maxKey = 65000
)

// tableWriter writes sorted versions directly to tables, so each byte is written once. Batches
// would pass through a log, a memtable and several compactions.
type tableWriter struct {
	to       *badger.StreamWriter
	frames   *framer
	revision uint64
	limit    int64
	budget   loadBudget

	waiting *z.Buffer
	count   int64  // of the versions that are waiting
	key     []byte // of the last version, in its stored form
	last    uint64 // its revision
	frame   []byte
}

// begin writes the marker, whose key is the lowest.
func (w *tableWriter) begin() error {
	w.waiting = z.NewBuffer(writeSize, "load")
	if err := w.to.Prepare(); err != nil {
		return fmt.Errorf("badgerdb: load: %w", err)
	}
	w.key, w.last = []byte{markPrefix}, w.revision
	w.frame = appendFrame(nil, kindVolatile, w.key, nil, w.revision)
	return w.put(metaDiscard)
}

func (w *tableWriter) add(v storage.Version) error {
	switch order := bytes.Compare(v.Key, w.key[1:]); {
	case v.Revision == 0 || v.Revision > w.revision:
		return storage.ErrRevision
	case int64(len(v.Value)+frameOverhead) >= w.limit || len(v.Key)+1 > maxKey:
		return fmt.Errorf("%w: the key has %d bytes, the value %d", ErrTooLarge, len(v.Key), len(v.Value))
	case w.key[0] == dataPrefix && (order < 0 || order == 0 && v.Revision >= w.last):
		return ErrOrder // Badger would panic
	}
	w.key, w.last = append(append(w.key[:0], dataPrefix), v.Key...), v.Revision
	kind, meta := byte(kindLive), byte(0)
	switch {
	case v.Volatile && v.Delete:
		w.frame = w.frame[:0]
		return w.put(metaDeleted)
	case v.Delete:
		kind, v.Value = kindTombstone, nil
	case v.Volatile:
		kind, meta = kindVolatile, metaDiscard
	}
	w.frame = w.frames.append(w.frame[:0], kind, v.Key, v.Value, v.Revision)
	return w.put(meta)
}

// put adds the version to the buffer.
func (w *tableWriter) put(meta byte) error {
	badger.KVToBuffer(&pb.KV{Key: w.key, Value: w.frame, Version: w.last, Meta: []byte{meta}}, w.waiting)
	w.count++
	if w.waiting.LenNoPadding() < writeSize {
		return nil
	}
	return w.flush()
}

func (w *tableWriter) flush() error {
	// The buffer has about as many bytes for each version as a table.
	if err := w.budget.spend(w.count, int64(w.waiting.LenNoPadding())); err != nil {
		return err
	}
	err := w.to.Write(w.waiting)
	w.waiting.Reset()
	w.count = 0
	if err != nil {
		return fmt.Errorf("badgerdb: load: %w", err)
	}
	return nil
}

// end writes the rest to tables and syncs them, or cleans up after an error.
func (w *tableWriter) end(err error) error {
	if err == nil {
		if err = w.flush(); err == nil {
			err = w.to.Flush()
		}
	}
	if err != nil {
		w.to.Cancel()
	}
	return errors.Join(err, w.waiting.Release())
}

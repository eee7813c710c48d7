package badgerdb

import (
	"errors"
	"fmt"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/weir-store/weir/storage"
)

// Apply implements storage.Engine. The batch is one request to Badger, so it is in one
// memtable and reaches the disk atomically.
func (d *DB) Apply(b *storage.Batch) error {
	d.writing.Lock()
	defer d.writing.Unlock()
	d.mu.Lock()
	g, last, err := d.current, d.published, d.checkUsable()
	d.mu.Unlock()
	if err != nil || len(b.Commits) == 0 {
		return err
	}
	for _, c := range b.Commits {
		if c.Revision <= last {
			return storage.ErrRevision
		}
		last = c.Revision
	}
	if d.opts.faults.halfVisible {
		d.publish(g, last)
	}

	begin := time.Now()
	d.awaitThaw()
	if err := errors.Join(pointApply.Hit(), g.compactIfCrowded(), g.write(b, last), pointApplied.Hit()); err != nil {
		return d.fail(err)
	}
	d.writeTime += time.Since(begin)

	d.publish(g, last)
	return pointPublished.Hit()
}

func (d *DB) publish(g *generation, revision uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.published = revision
	g.setDiscard(g.discardable(revision))
}

// write sends a batch and its marker to Badger as one request.
func (g *generation) write(b *storage.Batch, last uint64) error {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.db == nil {
		return storage.ErrClosed
	}
	count, size := b.Size()
	if maxCount, maxSize := g.opts.limits(); int64(count) >= maxCount || int64(size) >= maxSize {
		return fmt.Errorf("%w: %d writes, %d bytes", ErrTooLarge, count, size)
	}
	g.pacer.noteWrite()
	l := loader{
		batch: g.db.NewManagedWriteBatch(), frames: &g.frames, arena: make([]byte, 0, size),
		entries: make([]badger.Entry, 0, count), limit: g.db.Opts().ValueThreshold,
	}
	defer l.batch.Cancel()
	for _, c := range b.Commits {
		for i := range c.Writes {
			if err := l.add(&c.Writes[i], c.Revision); err != nil {
				return err
			}
		}
	}
	return l.finish(last)
}

// loader converts writes to entries of a Badger batch. It allocates keys and frames from one
// buffer, and entries from one slice, which Badger uses until the batch is flushed.
type loader struct {
	batch   *badger.WriteBatch
	frames  *framer
	arena   []byte
	entries []badger.Entry
	limit   int64
}

func (l *loader) add(w *storage.Write, revision uint64) error {
	if int64(len(w.Value)+frameOverhead) >= l.limit || len(w.Key)+1 > maxKey {
		return fmt.Errorf("%w: the key has %d bytes, the value %d", ErrTooLarge, len(w.Key), len(w.Value))
	}
	start := len(l.arena)
	l.arena = append(append(l.arena, dataPrefix), w.Key...)
	key := l.arena[start:len(l.arena):len(l.arena)]
	if w.Volatile && w.Delete {
		return wrapWrite(l.batch.DeleteAt(key, revision))
	}
	kind, value := byte(kindLive), w.Value
	switch {
	case w.Delete:
		kind, value = kindTombstone, nil
	case w.Volatile:
		kind = kindVolatile
	}
	return l.set(key, kind, w.Key, value, revision)
}

func (l *loader) set(stored []byte, kind byte, key, value []byte, revision uint64) error {
	start := len(l.arena)
	l.arena = l.frames.append(l.arena, kind, key, value, revision)
	l.entries = append(l.entries, badger.Entry{Key: stored, Value: l.arena[start:len(l.arena):len(l.arena)]})
	e := &l.entries[len(l.entries)-1]
	if kind == kindVolatile {
		e = e.WithDiscard()
	}
	return wrapWrite(l.batch.SetEntryAt(e, revision))
}

// finish writes the marker and waits until everything is in the memtable.
func (l *loader) finish(revision uint64) error {
	mark := []byte{markPrefix}
	if err := l.set(mark, kindVolatile, mark, nil, revision); err != nil {
		return err
	}
	return wrapWrite(l.batch.Flush())
}

func wrapWrite(err error) error {
	if errors.Is(err, badger.ErrTxnTooBig) {
		return ErrTooLarge
	}
	if err != nil {
		return fmt.Errorf("badgerdb: write: %w", err)
	}
	return nil
}

// Flush implements storage.Engine. Reads wait for it; open snapshots and iterators continue
// afterwards.
func (d *DB) Flush() error {
	d.mu.Lock()
	current := d.current
	d.mu.Unlock()
	current.awaitCompaction()
	d.writing.Lock()
	defer d.writing.Unlock()
	g, err := d.acquire()
	if err != nil {
		return err
	}
	defer d.release(g)
	d.mu.Lock()
	published, discard := d.published, g.discardable(d.published)
	d.mu.Unlock()
	if err := g.flush(discard); err != nil {
		return d.fail(err)
	}
	found, err := g.readMarker()
	if err == nil && found != published {
		err = &storage.Corruption{Where: "flush", What: "the newest revision is not on disk"}
	}
	if err != nil {
		return d.fail(err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.durable = max(d.durable, published)
	return nil
}

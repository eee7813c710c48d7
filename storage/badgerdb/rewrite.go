package badgerdb

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/storage"
)

// ErrReplaced is returned by Rewrite if Replace ran meanwhile. Nothing was changed.
var ErrReplaced = errors.New("badgerdb: the state was replaced during a rewrite")

const (
	// readerGrace is the time that a reader has between asking for the published revision and opening its snapshot.
	readerGrace = 300 * time.Millisecond
	pollEvery   = 20 * time.Millisecond
	// Writes wait while Rewrite copies the last revisions: up to lastRevisions, or the rest after maxRounds.
	lastRevisions = 256
	maxRounds     = 8
)

// Rewrite copies the content to a new generation while the engine is in use. When it returns, no file has a
// version that was discarded before the call. It waits for snapshots that are open. It calls read as Scrub does.
func (d *DB) Rewrite(ctx context.Context, read func(bytes int) error) error {
	base := d.Published()
	if base == 0 {
		return nil
	}
	old, err := d.pin(base) // compaction keeps all later versions
	if err != nil {
		return err
	}
	next := d.nextGeneration()
	err = d.rewrite(ctx, old, next, base, untilDone(ctx, read))
	d.unpin(old, base)
	if err != nil {
		return err
	}
	return errors.Join(poll(ctx, func() bool { return removedBefore(d.dir, next.number) }), atomicfile.SyncDir(d.dir))
}

// Rewritten returns the revision below which this process has dropped discarded versions without delay.
func (d *DB) Rewritten() uint64 { return d.rewritten.Load() }

func (d *DB) rewrite(ctx context.Context, old, next *generation, base uint64, read func(int) error) (err error) {
	grace, keep := time.Now().Add(readerGrace), false
	defer func() {
		if err != nil && !keep {
			err = errors.Join(err, next.close(), os.RemoveAll(next.dir))
		}
	}()
	if err := next.openWith(next.loading()); err != nil {
		return err
	}
	err = next.load(base, func(add func(storage.Version) error) error {
		return d.dump(ctx, old, base, nil, func(v storage.Version) error { return errors.Join(read(len(v.Key)+len(v.Value)), add(v)) })
	})
	if err != nil {
		return err
	}
	// Badger skips a block that it cannot read, and the copy would hide the loss.
	if err := d.verify(old, read); err != nil {
		return err
	}
	if err := errors.Join(poll(ctx, func() bool { return time.Now().After(grace) }), d.awaitReaders(ctx, old, base)); err != nil {
		return err
	}
	if err := d.Flush(); err != nil { // a round reads the whole memtable, but only recent tables
		return err
	}
	copied := base
	for round := 0; round == 0 || round < maxRounds && d.Published()-copied > lastRevisions; round++ {
		if copied, err = d.copySince(ctx, old, next, copied); err != nil {
			return err
		}
	}
	if err := next.flush(0); err != nil {
		return err
	}

	d.writing.Lock()
	defer d.writing.Unlock()
	if copied, err = d.copySince(ctx, old, next, copied); err != nil {
		return err
	}
	if err := errors.Join(next.seal(copied), atomicfile.SyncDir(d.dir), pointPointer.Hit()); err != nil {
		return err
	}
	keep, next.open = true, old.open // a reader of the old generation may call Dump again
	d.rewritten.Store(base)
	return d.switchTo(old, next, copied)
}

// awaitReaders waits until the snapshots below a revision that are open now have been closed. The copy lacks
// their volatile rows, and a backup or an export reads its revision several times.
func (d *DB) awaitReaders(ctx context.Context, g *generation, base uint64) error {
	d.mu.Lock()
	open := slices.Collect(maps.Keys(g.open))
	d.mu.Unlock()
	return poll(ctx, func() bool {
		d.mu.Lock()
		defer d.mu.Unlock()
		open = slices.DeleteFunc(open, func(revision uint64) bool { return revision >= base || g.open[revision] == 0 })
		return len(open) == 0
	})
}

// copySince copies all versions after a revision, and returns the revision that it has reached.
func (d *DB) copySince(ctx context.Context, from, to *generation, since uint64) (uint64, error) {
	d.mu.Lock()
	current, last, err := d.current, d.published, d.checkUsable()
	d.mu.Unlock()
	if err == nil && current != from {
		err = ErrReplaced
	}
	if err != nil || last == since {
		return since, err
	}
	c := newCursor(d, from, last, nil, nil)
	c.every, c.since = true, since
	defer c.close()
	maxCount, maxSize := d.opts.limits()
	var batch storage.Batch
	var versions []storage.Commit // of one key, newest first
	for size, more := int64(0), true; more; {
		more = c.next()
		if len(versions) > 0 && (!more || !bytes.Equal(versions[0].Writes[0].Key, c.key[1:])) {
			// Oldest first: a compaction could drop a deletion before it has seen the value.
			for _, v := range slices.Backward(versions) {
				n := int64(len(v.Writes[0].Key) + len(v.Writes[0].Value) + 64)
				size += n
				if size > maxSize/2 || int64(len(batch.Commits)) > maxCount/2 {
					if err := errors.Join(ctx.Err(), to.write(&batch, last)); err != nil {
						return since, err
					}
					batch, size = storage.Batch{}, n
				}
				batch.Commits = append(batch.Commits, v)
			}
			versions = nil
		}
		if more {
			versions = append(versions, storage.Commit{Revision: c.version, Writes: []storage.Write{{
				Key: bytes.Clone(c.key[1:]), Value: bytes.Clone(c.value),
				Delete: c.deleted || c.kind == kindTombstone, Volatile: c.deleted || c.kind == kindVolatile,
			}}})
		}
	}
	return last, errors.Join(c.err, to.write(&batch, last))
}

// removedBefore reports whether the directories of all earlier generations are gone.
func removedBefore(dir string, number uint64) bool {
	entries, err := os.ReadDir(dir)
	kept := filepath.Base(generationDir(dir, number))
	return err == nil && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.IsDir() && e.Name() > dirPrefix && e.Name() < kept })
}

// poll waits until done returns true.
func poll(ctx context.Context, done func() bool) error {
	for tick := time.Tick(pollEvery); !done(); {
		select {
		case <-tick:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

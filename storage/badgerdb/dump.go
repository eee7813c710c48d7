package badgerdb

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/weir-store/weir/storage"
)

// Dump implements storage.Engine.
func (d *DB) Dump(ctx context.Context, revision uint64, start []byte, fn func(storage.Version) error) error {
	g, err := d.pin(revision)
	if err != nil {
		return err
	}
	defer d.unpin(g, revision)
	return d.dump(ctx, g, revision, start, fn)
}

func (d *DB) dump(ctx context.Context, g *generation, revision uint64, start []byte, fn func(storage.Version) error) error {
	c := newCursor(d, g, revision, start, nil)
	c.every = true
	defer c.close()
	var page dumpPage
	for more := true; more; {
		if err := ctx.Err(); err != nil {
			return err
		}
		more = page.read(c)
		c.pause()
		for _, v := range page.versions {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := fn(v); err != nil {
				return err
			}
		}
	}
	return c.err
}

// pageBytes is how much Dump reads with one iterator. An iterator keeps all tables on disk, also
// those that compactions have replaced, so none may be open while a slow caller works.
const pageBytes = 1 << 20

// dumpPage contains the next versions of a dump.
type dumpPage struct {
	versions []storage.Version
	arena    []byte // their keys and values
	done     []byte // a volatile key, whose older versions are skipped
}

// read fills the page and reports whether the cursor may have more.
func (p *dumpPage) read(c *cursor) bool {
	p.versions, p.arena = p.versions[:0], p.arena[:0]
	for size := 0; size < pageBytes; size += len(c.key) + len(c.value) {
		if !c.next() {
			return false
		}
		if bytes.Equal(c.key, p.done) {
			continue
		}
		if c.deleted || c.kind == kindVolatile {
			p.done = append(p.done[:0], c.key...)
		}
		if !c.deleted {
			p.versions = append(p.versions, storage.Version{
				Key: p.keep(c.key[1:]), Value: p.keep(c.value), Revision: c.version,
				Delete: c.kind == kindTombstone, Volatile: c.kind == kindVolatile,
			})
		}
	}
	return true
}

func (p *dumpPage) keep(b []byte) []byte {
	start := len(p.arena)
	p.arena = append(p.arena, b...)
	return slices.Clip(p.arena[start:])
}

// VerifyTables is the first half of Scrub, at full speed.
func (d *DB) VerifyTables(ctx context.Context) error {
	g, err := d.acquire()
	if err != nil {
		return err
	}
	defer d.release(g)
	return d.verify(g, untilDone(ctx, nil))
}

func (d *DB) verify(g *generation, read func(bytes int) error) error {
	err := g.verifyTables(read)
	if _, damaged := errors.AsType[*storage.Corruption](err); damaged {
		return d.fail(err)
	}
	return err
}

// untilDone returns a function that calls read, unless that is nil or the context has ended.
func untilDone(ctx context.Context, read func(bytes int) error) func(bytes int) error {
	return func(n int) error {
		if err := ctx.Err(); err != nil || read == nil {
			return err
		}
		return read(n)
	}
}

// Scrub implements storage.Engine. It verifies the checksums of all tables, then the frames of
// all versions. It does not block other calls, and reads each byte of the tables twice.
func (d *DB) Scrub(ctx context.Context, read func(bytes int) error) error {
	going := untilDone(ctx, read)
	g, err := d.acquire()
	if err != nil {
		return err
	}
	defer d.release(g)
	if err := d.verify(g, going); err != nil {
		return err
	}
	c := newCursor(d, g, d.Published(), nil, nil)
	c.every = true
	defer c.close()
	for size := 0; c.next(); {
		size += len(c.key) + len(c.frame)
		if size >= pageBytes {
			size = 0
			c.pause()
		}
		if err := going(len(c.key) + len(c.frame)); err != nil {
			return err
		}
	}
	return c.err
}

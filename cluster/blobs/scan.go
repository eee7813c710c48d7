package blobs

import (
	"context"
	"errors"
	"iter"
	"math"
	"time"

	"github.com/weir-store/weir/storage/blobfs"
)

const (
	scanEvery = time.Second
	// sweepChunks is the number of old chunks that are looked up each time: a million take four hours.
	sweepChunks = 64
	// batchChunks is the number of chunks that are read from the state at once.
	batchChunks = 1024
	// restFactor is the pause after a pass over all chunks, in multiples of its duration.
	restFactor = 4
)

// scanner compares the state with the disk.
type scanner struct {
	*Store
	// followed is the revision up to which all parts were looked up, swept the position of the slow pass that repeats that.
	followed, swept uint64
	// stale reports that chunks are missing which the backlog does not contain. They are not searched before rested.
	stale  bool
	rested time.Time
}

// scan adds the missing chunks to the backlog, each second and whenever a status is requested.
func (s *Store) scan(ctx context.Context) {
	c, tick := scanner{Store: s}, time.Tick(scanEvery)
	for {
		var reply chan<- checked
		select {
		case reply = <-s.checks:
		case <-tick:
		case <-ctx.Done():
			return
		}
		err := c.step(ctx)
		if err != nil && ctx.Err() == nil {
			s.Log.Warn("failed to look for missing chunks", "error", err)
		}
		if reply != nil {
			status := s.Known()
			status.Counting = err != nil || c.stale
			reply <- checked{status, c.followed}
		}
	}
}

// step looks up the chunks of new entries and some old ones. If an old one is gone, more may be, so it looks up all.
func (c *scanner) step(ctx context.Context) error {
	if c.followed > 0 && !c.stale {
		if err := c.sweep(); err != nil {
			return err
		}
	}
	if began := time.Now(); c.stale && !began.Before(c.rested) {
		c.lacking.recount()
		c.followed, c.stale = 0, false
		defer func() { c.rested = time.Now().Add(restFactor * time.Since(began)) }()
	}
	return c.walk(ctx, &c.followed, func(id blobfs.ChunkID) error {
		if !c.Dir.Has(id) {
			c.lacking.add(id, false)
		}
		return nil
	})
}

func (c *scanner) sweep() error {
	batch, err := c.State.Parts(c.swept, c.followed, sweepChunks)
	if err != nil {
		return err
	}
	c.swept = batch.Through
	if batch.Last {
		c.swept = 0
	}
	if missing, _, forgotten := c.lacking.count(); forgotten > 0 { // a pass is of use once the backlog has room
		c.stale = missing == forgotten || batch.Last
		return nil
	}
	for id := range chunksOf(batch.Parts) {
		if !c.lacking.has(id) && !c.Dir.Has(id) {
			c.stale = true
		}
	}
	return nil
}

// walk calls fn for the referenced chunks of the entries after a revision, which it advances.
func (s *Store) walk(ctx context.Context, revision *uint64, fn func(blobfs.ChunkID) error) error {
	for ctx.Err() == nil {
		batch, err := s.State.Parts(*revision, math.MaxUint64, batchChunks)
		if err != nil {
			return err
		}
		for id := range chunksOf(batch.Parts) {
			if err := fn(id); err != nil {
				return err
			}
		}
		*revision = batch.Through
		if batch.Last {
			return nil
		}
	}
	return ctx.Err()
}

func chunksOf(parts []blobfs.Part) iter.Seq[blobfs.ChunkID] {
	return func(yield func(blobfs.ChunkID) bool) {
		for _, p := range parts {
			for n := range p.Chunks() {
				if !yield(blobfs.ChunkID{Part: p.ID, Number: n}) {
					return
				}
			}
		}
	}
}

// minRead is the least that a chunk counts towards the rate of a scrub, because small files cost a seek each.
const minRead = 16 << 10

// Scrub reads all referenced chunks, and has those repaired that are damaged or missing. Damage is not an error, because the node
// can continue.
func (s *Store) Scrub(ctx context.Context, read func(bytes int) error) error {
	err := s.walk(ctx, new(uint64), func(id blobfs.ChunkID) error {
		chunk, err := s.read(ctx, id)
		if err != nil {
			s.lacking.add(id, !errors.Is(err, blobfs.ErrMissing))
		}
		return read(max(len(chunk), minRead))
	})
	if err != nil && ctx.Err() == nil {
		s.Log.Warn("failed to scrub the chunks", "error", err)
	}
	return ctx.Err()
}

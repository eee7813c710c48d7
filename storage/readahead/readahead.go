// Package readahead speeds up work that reads most of a state which does not change, such as a verification.
//
// Such work walks one table and looks up related rows in others. IDs ascend with time, so the lookups also move
// through their tables nearly in order, but the engine searches for each one from the top. A Cache keeps runs of
// consecutive rows instead. A run answers all gets and scans in its range, including those that find nothing.
//
// The length of a new run follows from the reads that the run before it has answered. Reads in order therefore get
// long runs, and random reads load only a few rows each.
package readahead

import (
	"bytes"
	"context"
	"slices"
	"sort"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

const (
	// minRows and maxRows limit the rows of a run. A run also ends after maxRunBytes.
	minRows     = 4
	maxRows     = 512
	maxRunBytes = 128 << 10
	// maxRuns limits the time to insert a run.
	maxRuns = 2048
	// maxResults is the number of cached results.
	maxResults = 1024
)

// Cache reads the newest revision of an engine, which must not change until Close. It is not safe for concurrent use.
type Cache struct {
	ctx    context.Context
	engine storage.Engine
	newest storage.Snapshot

	// runs are sorted and do not overlap.
	runs []*run
	// recent has the last run that was used for each first byte of a key.
	recent [256]*run
	// size is the sum of the sizes of the runs, and limit its maximum.
	size, limit int
	// clock counts the reads.
	clock uint64
	// buffer collects the rows of a run while it is loaded.
	buffer run

	results map[any]any
}

// Open returns a cache for about limit bytes of rows. Its reads of the engine fail once ctx is done.
func Open(ctx context.Context, engine storage.Engine, limit int) (*Cache, error) {
	newest, err := engine.Snapshot(engine.Published())
	if err != nil {
		return nil, err
	}
	return &Cache{ctx: ctx, engine: engine, newest: newest, limit: limit, results: map[any]any{}}, nil
}

// Close releases the revision. Snapshots must be closed before.
func (c *Cache) Close() { c.newest.Close() }

// Published returns the newest revision.
func (c *Cache) Published() uint64 { return c.newest.Revision() }

// runAt returns the run that covers a key, and loads it if necessary.
func (c *Cache) runAt(k []byte) (*run, error) {
	var first byte
	if len(k) > 0 {
		first = k[0]
	}

	r := c.recent[first]
	if r == nil || !r.covers(k) {
		var err error
		if r, err = c.search(k); err != nil {
			return nil, err
		}
		c.recent[first] = r
	}

	c.clock++
	r.usedAt = c.clock
	r.reads++
	return r, nil
}

// search is runAt for a key that is not in a recent run.
func (c *Cache) search(k []byte) (*run, error) {
	next := sort.Search(len(c.runs), func(i int) bool { return bytes.Compare(c.runs[i].start, k) > 0 })
	if next > 0 && c.runs[next-1].covers(k) {
		return c.runs[next-1], nil
	}
	if err := c.ctx.Err(); err != nil {
		return nil, err
	}

	// Each read pays for two rows once, so the loaded rows grow linearly with the reads in any order.
	rows := minRows
	if next > 0 && key.SpaceID(c.runs[next-1].start) == key.SpaceID(k) {
		before := c.runs[next-1]
		rows = min(max(2*before.reads, minRows), maxRows)
		before.reads = 0
	}

	end := endOfSpace(k)
	if next < len(c.runs) && (end == nil || bytes.Compare(c.runs[next].start, end) < 0) {
		end = c.runs[next].start
	}

	r, err := c.load(k, end, rows)
	if err != nil {
		return nil, err
	}

	c.runs = slices.Insert(c.runs, next, r)
	c.size += r.size()
	r.usedAt = c.clock + 1
	c.evict()
	return r, nil
}

// endOfSpace returns the key after all that have the first byte of k; nil if there is none.
func endOfSpace(k []byte) []byte {
	if len(k) == 0 || k[0] == 0xFF {
		return nil
	}
	return []byte{k[0] + 1}
}

// evict drops the half of the runs that was used least recently, until the cache is within its limits.
func (c *Cache) evict() {
	for len(c.runs) > maxRuns || (c.size > c.limit && len(c.runs) > 1) {
		times := make([]uint64, len(c.runs))
		for i, r := range c.runs {
			times[i] = r.usedAt
		}
		slices.Sort(times)
		median := times[(len(times)-1)/2]

		c.runs = slices.DeleteFunc(c.runs, func(r *run) bool { return r.usedAt <= median })
		c.size = 0
		for _, r := range c.runs {
			c.size += r.size()
		}
		clear(c.recent[:])
	}
}

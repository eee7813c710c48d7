package badgerdb

import (
	"context"
	"math"
	"time"
)

const (
	// The base level is the one into which Badger merges new tables. Each such compaction rewrites it, and a larger one saves the
	// levels between it and the last. BenchmarkBaseLevel compares sizes; the smallest is Badger's default.
	minBaseLevel = 10 << 20
	maxBaseLevel = 512 << 20
	// compactionWait bounds the time for which Flush lets a compaction finish first.
	compactionWait = 30 * time.Second
)

// baseLevelSize returns the size of the base level. A compaction needs disk space for a second copy of the new tables and of
// that level, which can have three times its size while compactions fall behind. Badger ends the process if there is no space.
func (o *Options) baseLevelSize() int64 { return min(max(o.Headroom/8, minBaseLevel), maxBaseLevel) }

// awaitCompaction lets a compaction of new tables finish without pauses. Closing the handle would wait for it too, but block
// all reads and writes meanwhile. Compactions of other levels are short.
func (g *generation) awaitCompaction() {
	g.mu.RLock()
	p, oldest := g.pacer, g.dueTable()
	g.mu.RUnlock()
	if oldest == 0 || !g.opts.Serving {
		return
	}
	p.stop() // the next handle has another one
	ctx, cancel := context.WithTimeout(context.Background(), compactionWait)
	defer cancel()
	_ = poll(ctx, func() bool { // after the time limit, closing the handle waits for the rest
		g.mu.RLock()
		defer g.mu.RUnlock()
		return g.dueTable() != oldest
	})
}

// dueTable returns the ID of the oldest uncompacted table if there are enough for a compaction, and otherwise 0. g.mu must be held.
func (g *generation) dueTable() uint64 {
	if g.db == nil {
		return 0
	}
	oldest, count := uint64(math.MaxUint64), 0
	for _, t := range g.db.Tables() {
		if t.Level == 0 {
			oldest, count = min(oldest, t.ID), count+1
		}
	}
	if count < relaxedTables {
		return 0
	}
	return oldest
}

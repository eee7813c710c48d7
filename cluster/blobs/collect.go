package blobs

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage/blobfs"
)

const (
	// Grace is the age from which an unreferenced chunk is deleted. Apply refuses an upload four hours earlier, so that no entry
	// can refer to such a chunk any more.
	Grace = 24 * time.Hour
	// listEvery is the time between two listings. It is short enough to find the parts of an expired upload before Grace ends.
	listEvery = 3 * time.Hour
	// The pause between two rounds grows from firstCollect, by which the nodes have compared their clocks, to collectEvery.
	firstCollect = 3 * time.Second
	collectEvery = time.Minute
	// maxStep is how far the wall clock may move against the monotonic clock before the ages of chunks count as unknown.
	maxStep = time.Hour
	// maxGarbage is the number of unreferenced parts that are remembered until they are old enough.
	maxGarbage = 100_000
	// confirmParts is the number of parts that one confirmation covers.
	confirmParts = 1024
)

// Garbage is a part to which the state had no reference, with the time of its newest chunk.
type Garbage struct {
	Part    blobfs.Part
	Written time.Time
}

// Collector deletes the chunks of a backend that are older than Grace and unreferenced.
type Collector struct {
	Chunks blobfs.Lister
	// Active reports whether this node is to collect at the moment.
	Active func() bool
	// References looks at the newest state of this node. It only selects candidates.
	References func(blobfs.PartID) (bool, error)
	// Confirm returns the candidates that may be deleted according to a confirmed state.
	Confirm func(ctx context.Context, candidates []Garbage) ([]Garbage, error)
	// Wall reads the wall clock.
	Wall func() time.Time
	Log  *slog.Logger

	garbage map[blobfs.PartID]Garbage
}

// Run collects until ctx ends. After a step of the wall clock it waits for Grace, until all uploads that began before have ended.
func (c *Collector) Run(ctx context.Context) {
	anchor, wall := time.Now(), c.Wall().Round(0)
	var trusted, nextList time.Time
	for pause := firstCollect; sleep.For(ctx, pause); pause = min(pause+time.Second, collectEvery) {
		now := c.Wall().Round(0)
		if step := now.Sub(wall) - time.Since(anchor); step.Abs() > maxStep {
			c.Log.Warn("the clock has changed; unreferenced chunks are kept for another day", "step", step.String())
			anchor, wall, trusted = time.Now(), now, time.Now().Add(Grace)
		}
		if time.Now().Before(trusted) || !c.Active() {
			continue
		}
		var err error
		if !time.Now().Before(nextList) {
			if err = c.list(ctx, now.Add(-Grace)); err == nil {
				nextList = time.Now().Add(listEvery)
			} else {
				nextList = time.Now().Add(listEvery / 12)
			}
		}
		if err == nil {
			err = c.collect(ctx, now.Add(-Grace))
		}
		if err != nil && ctx.Err() == nil {
			c.Log.Warn("failed to delete unreferenced chunks", "error", err)
		}
	}
}

// list finds the unreferenced parts that will be old enough before the next listing.
func (c *Collector) list(ctx context.Context, cutoff time.Time) error {
	c.garbage = map[blobfs.PartID]Garbage{}
	return c.Chunks.List(ctx, func(id blobfs.ChunkID, written time.Time) error {
		if written.After(cutoff.Add(listEvery)) {
			return nil
		}
		if referenced, err := c.References(id.Part); referenced || err != nil {
			return err
		}
		g := c.garbage[id.Part]
		g.Part = blobfs.Part{ID: id.Part, Size: max(g.Part.Size, upTo(id).Size)}
		if written.After(g.Written) {
			g.Written = written
		}
		c.garbage[id.Part] = g
		if len(c.garbage) < maxGarbage {
			return nil
		}
		defer clear(c.garbage) // the next listing finds the younger ones again
		return c.collect(ctx, cutoff)
	})
}

// collect deletes the known garbage that was written before the cutoff. The cutoff is older than the confirmation.
func (c *Collector) collect(ctx context.Context, cutoff time.Time) error {
	var due []Garbage
	for _, g := range c.garbage {
		if !g.Written.After(cutoff) {
			due = append(due, g)
		}
	}
	for candidates := range slices.Chunk(due, confirmParts) {
		confirmed, err := c.Confirm(ctx, slices.Clone(candidates))
		if err != nil {
			return err
		}
		for _, g := range confirmed {
			if err := c.Chunks.Delete(ctx, g.Part); err != nil {
				return err
			}
		}
		for _, g := range candidates {
			delete(c.garbage, g.Part.ID)
		}
		if len(confirmed) > 0 {
			c.Log.Info("deleted unreferenced chunks", "parts", len(confirmed))
		}
	}
	return nil
}

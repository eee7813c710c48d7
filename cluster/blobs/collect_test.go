package blobs

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/storage/blobfs"
)

// collecting is a running collector of the first node.
type collecting struct {
	*testCluster
	skew                         atomic.Int64
	inactive, behind, noMajority atomic.Bool
}

func (c *collecting) wall() time.Time { return time.Now().Add(time.Duration(c.skew.Load())) }

func (c *collecting) start() {
	collector := Collector{
		Chunks: c.nodes[0].Dir, Wall: c.wall, Log: slog.New(slog.DiscardHandler),
		Active: func() bool { return !c.inactive.Load() },
		References: func(id blobfs.PartID) (bool, error) {
			referenced, err := c.References(id)
			return referenced && !c.behind.Load(), err
		},
		Confirm: func(_ context.Context, candidates []Garbage) ([]Garbage, error) {
			if c.noMajority.Load() {
				return nil, errors.New("no quorum")
			}
			return slices.DeleteFunc(candidates, func(g Garbage) bool { referenced, _ := c.References(g.Part.ID); return referenced }), nil
		},
	}
	go collector.Run(c.t.Context())
	synctest.Wait()
}

// write stores the third chunk of a new part, at the time of the wall clock.
func (c *collecting) write() blobfs.ChunkID {
	id, chunk := newChunk(1)
	id.Number = 2
	dir := c.nodes[0].Dir
	if err := errors.Join(dir.Put(c.t.Context(), id, chunk), os.Chtimes(dir.File(id), c.wall(), c.wall())); err != nil {
		c.t.Fatal(err)
	}
	return id
}

func TestCollectorDeletesOnlyOldUnreferencedChunks(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// slow is how far the clock is behind for two days before the chunks are written.
		slow  time.Duration
		after func(c *collecting)
		kept  bool
	}{
		"as usual":                 {},
		"on a node that is behind": {after: func(c *collecting) { c.behind.Store(true) }},
		"without a majority":       {after: func(c *collecting) { c.noMajority.Store(true) }, kept: true},
		"while inactive":           {after: func(c *collecting) { c.inactive.Store(true) }, kept: true},
		"after the clock jumps":    {after: func(c *collecting) { c.skew.Add(int64(48 * time.Hour)) }},
		"after the clock was slow": {slow: 48 * time.Hour, after: func(c *collecting) { c.skew.Store(0) }},
	} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newCluster(t, "v")
			c, has := &collecting{testCluster: cluster}, cluster.nodes[0].Dir.Has
			c.start()
			time.Sleep(100 * time.Second)
			if tc.slow > 0 {
				c.skew.Store(-int64(tc.slow))
				time.Sleep(2 * Grace)
			}
			garbage, slow := c.write(), c.write()
			if tc.after != nil {
				tc.after(c)
			}
			time.Sleep(Grace - time.Second)
			c.commit(slow)
			if !has(garbage) {
				t.Errorf("%s: deleted too early", name)
			}
			time.Sleep(2 * collectEvery)
			synctest.Wait()
			if has(garbage) != tc.kept {
				t.Errorf("%s: the unreferenced chunk exists: %t", name, has(garbage))
			}
			time.Sleep(2 * Grace)
			if !has(slow) {
				t.Errorf("%s: a referenced chunk was deleted", name)
			}
		})
	}
}

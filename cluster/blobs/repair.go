package blobs

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/buffer"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage/blobfs"
)

const (
	// fetchers is the number of chunks that are repaired at once.
	fetchers = 4
	// The pause after a round with failures doubles from the first to the longest.
	firstPause   = time.Second
	longestPause = 16 * time.Second
)

// repair works off the backlog in rounds.
func (s *Store) repair(ctx context.Context) {
	for pause := firstPause; sleep.Until(ctx, s.lacking.added); pause = firstPause {
		for ctx.Err() == nil {
			began := time.Now()
			repaired, err := s.round(ctx)
			if err == nil || ctx.Err() != nil {
				break
			}
			if pause == longestPause/2 && repaired == 0 { // once for each outage
				s.Log.Warn("failed to fetch chunks", "error", err)
			}
			pause = min(2*pause, longestPause)
			if repaired > 0 {
				pause, began = firstPause, time.Now()
			}
			sleep.For(ctx, pause+restFactor*time.Since(began))
		}
	}
}

// round tries each chunk of the backlog once, and returns the first error.
func (s *Store) round(ctx context.Context) (int64, error) {
	var repaired atomic.Int64
	var fetches errgroup.Group
	fetches.SetLimit(fetchers)
	for _, id := range s.lacking.list() {
		if ctx.Err() != nil {
			break
		}
		fetches.Go(func() error {
			err := s.repairChunk(ctx, id)
			if err == nil {
				s.lacking.remove(id)
				repaired.Add(1)
			}
			return err
		})
	}
	err := fetches.Wait()
	return repaired.Load(), err
}

// repairChunk returns nil if the chunk is intact afterwards, or no longer needed.
func (s *Store) repairChunk(ctx context.Context, id blobfs.ChunkID) error {
	if referenced, err := s.State.References(id.Part); !referenced || err != nil {
		return err
	}
	if _, err := s.Dir.Get(ctx, id); err == nil {
		return nil
	}
	if err := s.local.room(0, repairFloor); err != nil {
		return err
	}
	chunk, err := s.fetch(ctx, id)
	if err != nil {
		return err
	}
	defer buffer.Release(chunk)
	return s.keep(ctx, id, chunk)
}

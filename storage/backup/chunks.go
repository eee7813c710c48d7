package backup

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"path"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/storage/blobfs"
)

// chunksFolder has the chunks of all backups in a depot. Their names are random and their bytes never change, so backups share them.
const chunksFolder = "chunks"

const (
	maxChunk = blobfs.ChunkSize + blobfs.Overhead
	// partsPerRequest keeps the URL of a request below the limits of common proxies.
	partsPerRequest = 100
)

func chunkName(id blobfs.ChunkID) string {
	name := id.String()
	return path.Join(chunksFolder, name[:2], name)
}

// Chunks counts the chunks that the state of a backup refers to.
type Chunks struct {
	Count int64 `json:"count"`
	// Copied were new to the depot. Missing could not be copied.
	Copied  int64 `json:"copied"`
	Missing int64 `json:"missing,omitempty"`
	// Omitted is set if the backup was made without files.
	Omitted bool `json:"omitted,omitempty"`
}

// ChunksOf returns the chunks of parts.
func ChunksOf(parts iter.Seq[blobfs.Part]) iter.Seq[blobfs.ChunkID] {
	return func(yield func(blobfs.ChunkID) bool) {
		for part := range parts {
			for n := range part.Chunks() {
				if !yield(blobfs.ChunkID{Part: part.ID, Number: n}) {
					return
				}
			}
		}
	}
}

// ReadChunks reads and verifies chunks in a depot. It calls found concurrently for the intact ones, and damaged for
// each other one. It returns errors of the depot and of found.
func ReadChunks(ctx context.Context, d Depot, ids iter.Seq[blobfs.ChunkID], found func(blobfs.ChunkID, []byte) error, damaged func(blobfs.ChunkID, *Damage)) error {
	group, until := errgroup.WithContext(ctx)
	group.SetLimit(chunksInFlight)
	var mu sync.Mutex // serializes damaged
	for id := range ids {
		if until.Err() != nil {
			break
		}
		group.Go(func() error {
			chunk, err := getChunk(until, d, id)
			if damage, ok := errors.AsType[*Damage](err); ok {
				mu.Lock()
				defer mu.Unlock()
				damaged(id, damage)
				return nil
			}
			if err != nil {
				return err
			}
			return found(id, chunk)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

func getChunk(ctx context.Context, d Depot, id blobfs.ChunkID) ([]byte, error) {
	name := chunkName(id)
	chunk, err := get(ctx, d, name, maxChunk)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, &Damage{name, "is missing"}
	case err == nil && !blobfs.Valid(id, chunk):
		return nil, &Damage{name, "is damaged: its checksum does not match"}
	}
	return chunk, err
}

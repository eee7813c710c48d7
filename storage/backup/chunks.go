package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"path"
	"slices"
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

// ChunkSource opens a stream of WriteChunks.
type ChunkSource func(ctx context.Context, wanted ChunkSet) (io.ReadCloser, error)

// ErrChunks is returned together with a finished backup that lacks chunks.
var ErrChunks = errors.New("chunks of files could not be copied")

// copyChunks copies the chunks that the depot lacks, and removes all that it has then from the set. It counts them also after an error.
func (c *Creation) copyChunks(ctx context.Context, lacking ChunkSet) (*Chunks, error) {
	counts := &Chunks{Count: lacking.Len(), Omitted: c.Chunks == nil}
	if counts.Omitted {
		return counts, nil
	}
	err := c.Depot.Walk(ctx, chunksFolder, func(name string) {
		if id, ok := blobfs.ParseChunkID(path.Base(name)); ok && name == chunkName(id) {
			lacking.remove(id)
		}
	})
	before := lacking.Len()
	for parts := range slices.Chunk(slices.Collect(maps.Keys(lacking)), partsPerRequest) {
		if err != nil {
			break
		}
		err = c.copyParts(ctx, parts, lacking)
	}
	counts.Missing = lacking.Len()
	counts.Copied = before - counts.Missing
	for id := range lacking.all {
		if err == nil {
			err = fmt.Errorf("the node cannot read them, for example %s", id)
		}
		return counts, fmt.Errorf("%d of %d %w: %w", counts.Missing, counts.Count, ErrChunks, err)
	}
	return counts, nil
}

// copyParts copies the lacking chunks of some parts in one request.
func (c *Creation) copyParts(ctx context.Context, parts []blobfs.PartID, lacking ChunkSet) error {
	wanted := ChunkSet{}
	for _, part := range parts {
		wanted[part] = lacking[part]
	}
	stream, err := c.Chunks(ctx, wanted)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }() // each chunk was verified
	group, until := errgroup.WithContext(ctx)
	group.SetLimit(chunksInFlight)
	var mu sync.Mutex // guards lacking
	for until.Err() == nil {
		id, chunk, failed := readFrame(stream)
		if err = failed; err != nil || !wanted.remove(id) {
			break
		}
		c.progress(len(chunk))
		group.Go(func() error {
			if err := c.Depot.Put(until, chunkName(id), chunk); err != nil && !errors.Is(err, fs.ErrExist) { // of a concurrent backup
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			lacking.remove(id)
			return nil
		})
	}
	if failed := group.Wait(); failed != nil || errors.Is(err, io.EOF) {
		return failed
	}
	if err == nil || errors.Is(err, ErrFormat) {
		return errors.New("the node ended the stream early")
	}
	return err
}

// ReadChunks reads and verifies the chunks of parts in a depot. It calls found concurrently for the intact ones, and damaged for
// each other one. It returns errors of the depot and of found.
func ReadChunks(ctx context.Context, d Depot, parts iter.Seq[blobfs.Part], found func(blobfs.ChunkID, []byte) error, damaged func(*Damage)) error {
	group, until := errgroup.WithContext(ctx)
	group.SetLimit(chunksInFlight)
	var mu sync.Mutex // serializes damaged
	for part := range parts {
		for n := 0; n < part.Chunks() && until.Err() == nil; n++ {
			group.Go(func() error {
				id := blobfs.ChunkID{Part: part.ID, Number: n}
				chunk, err := getChunk(until, d, id)
				if damage, ok := errors.AsType[*Damage](err); ok {
					mu.Lock()
					defer mu.Unlock()
					damaged(damage)
					return nil
				}
				if err != nil {
					return err
				}
				return found(id, chunk)
			})
		}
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

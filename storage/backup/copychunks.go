package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/storage/blobfs"
)

// ChunkSource opens a stream of a node about some chunks.
type ChunkSource func(ctx context.Context, wanted ChunkSet) (io.ReadCloser, error)

var (
	// ErrChunks is returned together with a finished backup that lacks chunks.
	ErrChunks = errors.New("chunks of files could not be copied")
	// ErrLost accompanies ErrChunks if the depot and the connection work.
	ErrLost = errors.New("the node cannot read them")
)

// copyChunks copies the chunks that the depot lacks. A full backup also replaces the damaged ones. It counts them also after an error.
func (c *Creation) copyChunks(ctx context.Context, needed ChunkSet) (*Chunks, error) {
	counts := &Chunks{Count: needed.Len(), Omitted: c.Chunks == nil}
	if counts.Omitted {
		return counts, nil
	}
	lacking := maps.Clone(needed)
	err := c.Depot.Walk(ctx, chunksFolder, func(name string) {
		if id, ok := blobfs.ParseChunkID(path.Base(name)); ok && name == chunkName(id) {
			lacking.remove(id)
		}
	})
	if err == nil && c.Base == nil {
		err = c.dropDamaged(ctx, needed.without(lacking), lacking)
	}
	before := lacking.Len()
	for parts := range slices.Chunk(slices.Collect(maps.Keys(lacking)), partsPerRequest) {
		if err != nil {
			break
		}
		err = c.copyParts(ctx, parts, lacking)
	}
	counts.Missing = lacking.Len()
	counts.Copied = before - counts.Missing
	switch {
	case counts.Missing == 0 && err == nil:
		return counts, nil
	case counts.Missing == 0:
		return counts, fmt.Errorf("damaged %w: %w", ErrChunks, err)
	case err == nil:
		err = c.lost(ctx, lacking)
	}
	return counts, fmt.Errorf("%d of %d %w: %w", counts.Missing, counts.Count, ErrChunks, err)
}

// dropDamaged reads chunks of the depot. It deletes the damaged ones, and adds them to lacking.
func (c *Creation) dropDamaged(ctx context.Context, present, lacking ChunkSet) error {
	var mu sync.Mutex // guards the progress
	intact := func(_ blobfs.ChunkID, chunk []byte) error {
		mu.Lock()
		defer mu.Unlock()
		c.progress(len(chunk))
		return nil
	}
	suspects, damaged := ChunkSet{}, ChunkSet{}
	err := ReadChunks(ctx, c.Depot, present.all, intact, func(id blobfs.ChunkID, _ *Damage) { suspects.Add(id) })
	if err == nil { // the depot may have the only copy, so one bad transfer must not delete it
		err = ReadChunks(ctx, c.Depot, suspects.all, intact, func(id blobfs.ChunkID, _ *Damage) { damaged.Add(id) })
	}
	for id := range damaged.all {
		lacking.Add(id)
		if err == nil {
			err = c.Depot.Delete(ctx, chunkName(id))
		}
	}
	return err
}

// maxHolders limits the bytes of the IDs in an error.
const maxHolders = 64 << 10

// lost returns the error for chunks that the node has left out. It names the files of the first parts if the node can.
func (c *Creation) lost(ctx context.Context, lacking ChunkSet) error {
	some, example := ChunkSet{}, blobfs.ChunkID{}
	for id := range lacking.all {
		if len(some) == partsPerRequest {
			break
		}
		some.Add(id)
		example = id
	}
	lost := fmt.Errorf("%w, for example %s", ErrLost, example)
	if c.Holders == nil {
		return lost
	}
	stream, err := c.Holders(ctx, some)
	if err != nil { // earlier releases refuse the request
		return lost
	}
	text, err := io.ReadAll(io.LimitReader(stream, maxHolders))
	ids := strings.Fields(string(text))
	if errors.Join(err, stream.Close()) != nil || len(ids) == 0 {
		return lost
	}
	if len(some) < len(lacking) {
		ids = append(ids, "and others")
	}
	return fmt.Errorf("%w; they belong to %s", lost, strings.Join(ids, ", "))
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
			if err := c.putChunk(until, id, chunk); err != nil {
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

// putChunk stores a chunk. A full scheduled backup reads it back, so that it has verified all its chunks.
func (c *Creation) putChunk(ctx context.Context, id blobfs.ChunkID, chunk []byte) error {
	err := c.Depot.Put(ctx, chunkName(id), chunk)
	if errors.Is(err, fs.ErrExist) { // of a concurrent backup
		err = nil
	}
	if err == nil && c.Scheduled && c.Base == nil {
		_, err = getChunk(ctx, c.Depot, id)
	}
	return err
}

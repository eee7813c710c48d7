package backup

import (
	"cmp"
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
	// ErrLost accompanies ErrChunks if the nodes have lost the chunks, so a repetition would not help.
	ErrLost = errors.New("the node cannot read them")
	// ErrUndeletable accompanies ErrChunks if the depot refuses to delete a damaged chunk.
	ErrUndeletable = errors.New("the place has damaged ones, and cannot delete them")

	errUnavailable = errors.New("the node cannot read them now")
)

// copyChunks copies the chunks that the depot lacks. A full backup also replaces the damaged ones. It counts them also after an error.
func (c *Creation) copyChunks(ctx context.Context, needed ChunkSet) (*Chunks, error) {
	counts := &Chunks{Count: needed.Len(), Omitted: c.Chunks == nil}
	if counts.Omitted {
		return counts, nil
	}
	lacking, damaged := maps.Clone(needed), ChunkSet{}
	err := c.Depot.Walk(ctx, chunksFolder, func(name string) {
		if id, ok := blobfs.ParseChunkID(path.Base(name)); ok && name == chunkName(id) {
			lacking.remove(id)
		}
	})
	if err == nil && c.Base == nil {
		damaged, err = c.findDamaged(ctx, needed.without(lacking))
	}
	undeletable := c.deleteDamaged(ctx, damaged, lacking)
	before := lacking.Len()
	if err == nil {
		err = c.copyLacking(ctx, lacking)
	}
	counts.Copied = before - lacking.Len()
	for id := range damaged.all {
		lacking.Add(id)
	}
	counts.Missing = lacking.Len()
	switch {
	case counts.Missing == 0 && err == nil:
		return counts, nil
	case counts.Missing == 0:
		return counts, fmt.Errorf("damaged %w: %w", ErrChunks, err)
	case err == nil:
		err = fmt.Errorf("%w, %s", cmp.Or(undeletable, ErrLost), c.describe(ctx, lacking))
	}
	return counts, fmt.Errorf("%d of %d %w: %w", counts.Missing, counts.Count, ErrChunks, err)
}

// findDamaged reads chunks of the depot, and returns the damaged ones.
func (c *Creation) findDamaged(ctx context.Context, present ChunkSet) (ChunkSet, error) {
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
	return damaged, err
}

// deleteDamaged deletes chunks, and moves them from damaged to lacking. It stops at the first one that the depot keeps.
func (c *Creation) deleteDamaged(ctx context.Context, damaged, lacking ChunkSet) error {
	for id := range maps.Clone(damaged).all {
		if err := c.Depot.Delete(ctx, chunkName(id)); err != nil {
			return fmt.Errorf("%w (%w)", ErrUndeletable, err)
		}
		damaged.remove(id)
		lacking.Add(id)
	}
	return nil
}

// copyLacking copies chunks, and removes them from the set. Those that remain without an error are lost on the nodes.
func (c *Creation) copyLacking(ctx context.Context, lacking ChunkSet) (unavailable error) {
	for parts := range slices.Chunk(slices.Collect(maps.Keys(lacking)), partsPerRequest) {
		err := c.copyParts(ctx, parts, lacking)
		if err != nil && !errors.Is(err, errUnavailable) {
			return err
		}
		unavailable = cmp.Or(unavailable, err)
	}
	if unavailable != nil {
		return fmt.Errorf("%w, %s", unavailable, c.describe(ctx, lacking))
	}
	return nil
}

// maxHolders limits the bytes of the IDs in an error.
const maxHolders = 64 << 10

// describe names one of some chunks, and the files of the first parts if the node can.
func (c *Creation) describe(ctx context.Context, chunks ChunkSet) string {
	some, example := ChunkSet{}, ""
	for id := range chunks.all {
		if len(some) == partsPerRequest {
			break
		}
		some.Add(id)
		example = "for example " + id.String()
	}
	if c.Holders == nil {
		return example
	}
	stream, err := c.Holders(ctx, some)
	if err != nil { // earlier releases refuse the request
		return example
	}
	text, err := io.ReadAll(io.LimitReader(stream, maxHolders))
	ids := strings.Fields(string(text))
	if errors.Join(err, stream.Close()) != nil || len(ids) == 0 {
		return example
	}
	if len(some) < len(chunks) {
		ids = append(ids, "and others")
	}
	return example + "; they belong to " + strings.Join(ids, ", ")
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
	if failed := group.Wait(); failed != nil {
		return failed
	}
	if errors.Is(err, io.EOF) {
		return readTrailer(stream)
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

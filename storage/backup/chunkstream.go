package backup

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/storage/blobfs"
)

// A stream of chunks has a frame for each chunk that the node could read, in any order: the ID of the part, the number in one byte,
// the length in 4 bytes, and the stored bytes. A header of zeros ends it. One more byte follows if a chunk was left out that
// a later request may get; earlier releases neither write nor read it.
const frameHeader = len(blobfs.PartID{}) + 1 + 4

// chunksInFlight is the number of chunks that are read or written concurrently.
const chunksInFlight = 8

// maxUnavailable is the number of parts in a row that a store may fail to serve before a stream gives up.
const maxUnavailable = 2 * chunksInFlight

// WriteChunks streams chunks of a store. It leaves out those that it cannot read, and returns the first such error as skipped.
func WriteChunks(ctx context.Context, w io.Writer, store blobfs.Store, wanted ChunkSet) (skipped, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(chunksInFlight)
	var mu sync.Mutex // guards w, skipped, unavailable and temporary
	unavailable, temporary := map[blobfs.PartID]bool{}, false
	for id := range wanted.all {
		mu.Lock()
		skip := unavailable[id.Part]
		mu.Unlock()
		if skip || ctx.Err() != nil {
			continue
		}
		group.Go(func() error {
			chunk, err := store.Get(ctx, id)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				clear(unavailable)
				return writeFrame(w, id, chunk)
			}
			skipped = cmp.Or(skipped, err)
			if !errors.Is(err, blobfs.ErrMissing) && !errors.Is(err, blobfs.ErrDamaged) {
				unavailable[id.Part], temporary = true, true
				if len(unavailable) >= maxUnavailable {
					return err
				}
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return skipped, err
	}
	end := make([]byte, frameHeader)
	if temporary {
		end = append(end, 1)
	}
	_, err = w.Write(end)
	return skipped, err
}

// readTrailer reads the rest of a stream after its last frame. It returns errUnavailable if the node has left out chunks that are not lost.
func readTrailer(r io.Reader) error {
	switch _, err := io.ReadFull(r, make([]byte, 1)); {
	case err == nil:
		return errUnavailable
	case errors.Is(err, io.EOF):
		return nil
	default:
		return readError(err)
	}
}

func writeFrame(w io.Writer, id blobfs.ChunkID, chunk []byte) error {
	_, err := w.Write(binary.BigEndian.AppendUint32(append(id.Part[:], byte(id.Number)), uint32(len(chunk))))
	if err == nil {
		_, err = w.Write(chunk)
	}
	return err
}

// readFrame returns the next chunk, which is valid, or io.EOF at the end of the stream.
func readFrame(r io.Reader) (id blobfs.ChunkID, chunk []byte, err error) {
	var h [frameHeader]byte
	if _, err := io.ReadFull(r, h[:]); err != nil {
		return id, nil, readError(err)
	}
	if h == [frameHeader]byte{} {
		return id, nil, io.EOF
	}
	id = blobfs.ChunkID{Part: blobfs.PartID(h[:]), Number: int(h[len(id.Part)])}
	chunk = make([]byte, min(binary.BigEndian.Uint32(h[frameHeader-4:]), maxChunk))
	if _, err := io.ReadFull(r, chunk); err != nil {
		return id, nil, readError(err)
	}
	if !blobfs.Valid(id, chunk) {
		return id, nil, ErrFormat
	}
	return id, chunk, nil
}

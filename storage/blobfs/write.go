package blobfs

import (
	"context"
	"io"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/buffer"
)

const (
	// chunksInFlight is the number of chunks that are stored while the next one is read.
	chunksInFlight = 3
	// firstBuffer keeps small uploads from allocating a whole chunk.
	firstBuffer = 32 << 10
)

// WriteMemory returns the memory that WritePart needs at most for a number of bytes.
func WriteMemory(size int64) int64 {
	if size < firstBuffer {
		return firstBuffer
	}

	return min(size/ChunkSize+1, chunksInFlight+1) * ChunkSize
}

// WritePart stores the next MaxPartSize bytes of r, or all if it has fewer, under a new ID. stopped is the error of r, such as
// io.EOF, or nil if the part is full. The part is durable unless err is set; then the caller deletes it.
func WritePart(ctx context.Context, s Store, key *Key, id PartID, r io.Reader) (part Part, stopped, err error) {
	part.ID = id
	puts, ctx := errgroup.WithContext(ctx)
	puts.SetLimit(chunksInFlight)
	for size := firstBuffer; part.Size < MaxPartSize && stopped == nil; size = ChunkSize {
		if err = ctx.Err(); err != nil {
			break
		}
		var plain []byte
		if plain, stopped = readChunk(r, size); len(plain) > 0 {
			chunk := ChunkID{id, part.Chunks()}
			part.Size += int64(len(plain))
			puts.Go(func() error { return s.Put(ctx, chunk, key.Seal(chunk, plain)) })
		}
	}
	if failed := puts.Wait(); failed != nil {
		err = failed
	}
	return part, stopped, err
}

// readChunk reads until it has ChunkSize bytes or r fails. Its buffer starts with the given size.
func readChunk(r io.Reader, size int) (b []byte, err error) {
	b = buffer.Get(size + Overhead)[:0]
	for len(b) < ChunkSize && err == nil {
		if len(b) == size {
			size = ChunkSize
			b = append(buffer.Get(size + Overhead)[:0], b...)
		}
		var n int
		n, err = r.Read(b[len(b):size])
		b = b[:len(b)+n]
	}
	return b, err
}

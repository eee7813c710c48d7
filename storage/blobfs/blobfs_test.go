package blobfs_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"

	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
)

// Parts of any size give the bytes that were written, from any offset.
func TestPartsReadBack(t *testing.T) {
	source, key, store := rand.NewChaCha8([32]byte{}), &blobfs.Key{1}, &blobtest.Memory{}
	random := rand.New(source)
	var all []byte
	var parts []blobfs.Part
	for i, size := range []int{1, blobfs.FirstBuffer, blobfs.FirstBuffer + 1, blobfs.ChunkSize - 1, blobfs.ChunkSize, 4*blobfs.ChunkSize + 1, 17} {
		plain := make([]byte, size)
		_, _ = source.Read(plain)
		part, stopped, err := blobfs.WritePart(t.Context(), store, key, blobfs.PartID{byte(i)}, iotest.DataErrReader(bytes.NewReader(plain)))
		if part.Size != int64(size) || !errors.Is(stopped, io.EOF) || err != nil {
			t.Fatalf("%d bytes: %+v, %v, %v", size, part, stopped, err)
		}
		all, parts = append(all, plain...), append(parts, part)
	}
	r := blobfs.NewReader(t.Context(), store, key, parts)
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, all) {
		t.Fatalf("got %d of %d bytes: %v", len(got), len(all), err)
	}
	for range 50 {
		from := random.IntN(len(all))
		got := make([]byte, random.IntN(min(len(all)-from, 1<<random.IntN(23))+1))
		if _, err := r.Seek(int64(from-len(all)), io.SeekEnd); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(r, got); err != nil || !bytes.Equal(got, all[from:from+len(got)]) {
			t.Fatalf("%d bytes from %d differ: %v", len(got), from, err)
		}
	}
}

// A store can recompute checksums, so only the cipher detects these changes.
func TestChunksAreBoundToTheirPlace(t *testing.T) {
	key, id := &blobfs.Key{1}, blobfs.ChunkID{Part: blobfs.PartID{1}, Number: 0}
	flipped := key.Seal(id, []byte("hello"))
	flipped[0] ^= 1
	for name, chunk := range map[string][]byte{
		"another key":    (&blobfs.Key{2}).Seal(id, []byte("hello")),
		"another part":   key.Seal(blobfs.ChunkID{Part: blobfs.PartID{2}, Number: 0}, []byte("hello")),
		"another number": key.Seal(blobfs.ChunkID{Part: blobfs.PartID{1}, Number: 1}, []byte("hello")),
		"another length": key.Seal(id, []byte("hell")),
		"a flipped bit":  flipped,
		"no bytes":       nil,
	} {
		if got, err := io.ReadAll(blobfs.NewReader(t.Context(), &constant{chunk: chunk}, key, []blobfs.Part{{ID: id.Part, Size: 5}})); len(got) > 0 || !errors.Is(err, blobfs.ErrDamaged) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestFailingStoreStopsWrite(t *testing.T) {
	part, _, err := blobfs.WritePart(t.Context(), &constant{}, &blobfs.Key{}, blobfs.PartID{}, rand.NewChaCha8([32]byte{}))
	if !errors.Is(err, blobfs.ErrNoRoom) || part.Chunks() > blobfs.ChunksInFlight+1 {
		t.Errorf("got %d chunks, %v", part.Chunks(), err)
	}
}

// constant is a full Store that returns one chunk for all names.
type constant struct {
	blobtest.Memory
	chunk []byte
}

func (c *constant) Get(context.Context, blobfs.ChunkID) ([]byte, error) { return c.chunk, nil }
func (*constant) Put(context.Context, blobfs.ChunkID, []byte) error     { return blobfs.ErrNoRoom }

package blobfs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"
)

// Parts of any size give the bytes that were written, from any offset.
func TestPartsReadBack(t *testing.T) {
	source, key, store := rand.NewChaCha8([32]byte{}), &Key{1}, &Memory{}
	random := rand.New(source)
	var all []byte
	var parts []Part
	for i, size := range []int{1, firstBuffer, firstBuffer + 1, ChunkSize - 1, ChunkSize, 4*ChunkSize + 1, 17} {
		plain := make([]byte, size)
		_, _ = source.Read(plain)
		part, stopped, err := WritePart(t.Context(), store, key, PartID{byte(i)}, iotest.DataErrReader(bytes.NewReader(plain)))
		if part.Size != int64(size) || !errors.Is(stopped, io.EOF) || err != nil {
			t.Fatalf("%d bytes: %+v, %v, %v", size, part, stopped, err)
		}
		all, parts = append(all, plain...), append(parts, part)
	}
	r := NewReader(t.Context(), store, key, parts)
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
	key, id := &Key{1}, ChunkID{PartID{1}, 0}
	flipped := key.Seal(id, []byte("hello"))
	flipped[0] ^= 1
	for name, chunk := range map[string][]byte{
		"another key":    (&Key{2}).Seal(id, []byte("hello")),
		"another part":   key.Seal(ChunkID{PartID{2}, 0}, []byte("hello")),
		"another number": key.Seal(ChunkID{PartID{1}, 1}, []byte("hello")),
		"another length": key.Seal(id, []byte("hell")),
		"a flipped bit":  flipped,
		"no bytes":       nil,
	} {
		if got, err := io.ReadAll(NewReader(t.Context(), &constant{chunk: chunk}, key, []Part{{id.Part, 5}})); len(got) > 0 || !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestFailingStoreStopsWrite(t *testing.T) {
	part, _, err := WritePart(t.Context(), &constant{}, &Key{}, PartID{}, rand.NewChaCha8([32]byte{}))
	if !errors.Is(err, ErrNoRoom) || part.Chunks() > chunksInFlight+1 {
		t.Errorf("got %d chunks, %v", part.Chunks(), err)
	}
}

// constant is a full Store that returns one chunk for all names.
type constant struct {
	Memory
	chunk []byte
}

func (c *constant) Get(context.Context, ChunkID) ([]byte, error) { return c.chunk, nil }
func (*constant) Put(context.Context, ChunkID, []byte) error     { return ErrNoRoom }

package backup_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
)

// node has the chunks of some parts, and counts its reads.
type node struct {
	blobtest.Memory
	parts []blobfs.Part
	reads atomic.Int64
	// failure is the error of reads, if it is set.
	failure func(id blobfs.ChunkID) error
}

func (n *node) Get(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	n.reads.Add(1)
	if n.failure != nil && n.failure(id) != nil {
		return nil, n.failure(id)
	}
	return n.Memory.Get(ctx, id)
}

// add adds parts. Their chunks are short, which only decryption would notice.
func (n *node) add(parts, chunks int) *node {
	for range parts {
		p := blobfs.Part{ID: blobfs.PartID{1, byte(len(n.parts))}, Size: int64(chunks) * blobfs.ChunkSize}
		n.parts = append(n.parts, p)
		for i := range chunks {
			id := blobfs.ChunkID{Part: p.ID, Number: i}
			_ = n.Put(context.Background(), id, new(blobfs.Key).Seal(id, []byte("bytes"))) // never fails
		}
	}
	return n
}

func (n *node) open(ctx context.Context, wanted backup.ChunkSet) (io.ReadCloser, error) {
	var stream bytes.Buffer
	parsed, _ := backup.ParseChunkSet(wanted.String())
	_, _ = backup.WriteChunks(ctx, &stream, n, parsed) // the stream lacks its end after an error
	return io.NopCloser(&stream), nil
}

func (n *node) stream(tb testing.TB) *bytes.Buffer {
	tb.Helper()
	var stream bytes.Buffer
	if err := backup.WriteParts(&stream, slices.Values(n.parts)); err != nil {
		tb.Fatal(err)
	}
	stream.Write(small(tb))
	return &stream
}

// backUp makes a backup, which must be finished, and compares its counts.
func (n *node) backUp(t *testing.T, d backup.Depot, source backup.ChunkSource, want backup.Chunks) {
	t.Helper()
	n.reads.Store(0)
	m, err := (&backup.Creation{Depot: d, Now: time.Now, Chunks: source}).Run(t.Context(), n.stream(t))
	if m == nil || (err != nil) != (want.Missing > 0) || err != nil && !errors.Is(err, backup.ErrChunks) {
		t.Fatalf("manifest %v, error %v", m, err)
	}
	if m, err = backup.Load(t.Context(), d, m.ID); err != nil || *m.Chunks != want {
		t.Fatalf("got %+v, want %+v: %v", m, want, err)
	}
}

func (n *node) damage(t *testing.T, d backup.Depot) (names []string) {
	t.Helper()
	var copied blobtest.Memory
	err := backup.ReadChunks(t.Context(), d, backup.ChunksOf(slices.Values(n.parts)), func(id blobfs.ChunkID, chunk []byte) error { return copied.Put(t.Context(), id, chunk) },
		func(_ blobfs.ChunkID, d *backup.Damage) { names = append(names, d.File) })
	if err != nil || len(names) == 0 && !maps.EqualFunc(copied.All(), n.All(), bytes.Equal) {
		t.Fatalf("the depot has other chunks than the node: %v", err)
	}
	slices.Sort(names)
	return names
}

func TestBackupsCopyOnlyLackingChunks(t *testing.T) {
	t.Parallel()
	d, n := backup.Folder{Path: t.TempDir()}, new(node).add(1, 64).add(110, 1)
	n.backUp(t, d, nil, backup.Chunks{Count: 174, Omitted: true})
	n.backUp(t, d, n.open, backup.Chunks{Count: 174, Copied: 174})
	n.add(1, 2).backUp(t, d, n.open, backup.Chunks{Count: 176, Copied: 2})
	if n.reads.Load() != 2 || len(n.damage(t, d)) > 0 {
		t.Errorf("%d reads, damage %v", n.reads.Load(), n.damage(t, d))
	}
	name := func(number int) string {
		return "chunks/01/" + blobfs.ChunkID{Part: n.parts[0].ID, Number: number}.String()
	}
	if err := os.Rename(filepath.Join(d.Path, name(62)), filepath.Join(d.Path, name(63))); err != nil {
		t.Fatal(err)
	}
	if got := n.damage(t, d); !slices.Equal(got, []string{name(62), name(63)}) {
		t.Errorf("damage %v", got)
	}
	n.backUp(t, d, n.open, backup.Chunks{Count: 176, Copied: 2})
	if len(n.damage(t, d)) > 0 {
		t.Error("the chunks were not copied again")
	}
}

func TestStateIsBackedUpWithoutUnreadableChunks(t *testing.T) {
	t.Parallel()
	d, n := backup.Folder{Path: t.TempDir()}, new(node).add(60, 1).add(1, 3)
	n.failure = func(blobfs.ChunkID) error { return errors.New("unavailable") }
	n.backUp(t, d, n.open, backup.Chunks{Count: 63, Missing: 63})
	if n.reads.Load() > 40 {
		t.Errorf("an unavailable store got %d reads", n.reads.Load())
	}
	n.failure = func(id blobfs.ChunkID) error { return map[int]error{1: blobfs.ErrDamaged}[id.Number] }
	n.backUp(t, d, n.open, backup.Chunks{Count: 63, Copied: 62, Missing: 1})
	n.failure = nil
	n.backUp(t, d, n.open, backup.Chunks{Count: 63, Copied: 1})
}

func TestInterruptedBackupKeepsItsChunks(t *testing.T) {
	t.Parallel()
	d, n, requests := backup.Folder{Path: t.TempDir()}, new(node).add(101, 1), 0
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	c := backup.Creation{Depot: d, Now: time.Now, Chunks: func(ctx context.Context, wanted backup.ChunkSet) (io.ReadCloser, error) {
		requests++
		if requests == 2 {
			interrupt()
		}
		return n.open(ctx, wanted)
	}}
	if m, err := c.Run(ctx, n.stream(t)); m != nil || !errors.Is(err, context.Canceled) {
		t.Fatalf("manifest %v, error %v", m, err)
	}
	n.backUp(t, d, n.open, backup.Chunks{Count: 101, Copied: 1})
}

func TestStoreWithoutFilesKeepsItsFormat(t *testing.T) {
	t.Parallel()
	d, n := depot{}, new(node)
	m, err := (&backup.Creation{Depot: d, Now: time.Now, Chunks: n.open}).Run(t.Context(), n.stream(t))
	if err != nil || !bytes.Equal(n.stream(t).Bytes(), small(t)) || strings.Contains(string(d[m.ID+"/"+backup.ManifestName]), "chunks") {
		t.Errorf("the stream or the manifest has changed: %v", err)
	}
}

// FuzzChunks passes any bytes as a request, as the list of parts and as the chunks. Only valid chunks may reach the depot.
func FuzzChunks(f *testing.F) {
	n := new(node).add(2, 2)
	wanted, whole := backup.ChunkSet{n.parts[0].ID: 3, n.parts[1].ID: 3}, n.stream(f).Bytes()
	var frames bytes.Buffer
	if _, err := backup.WriteChunks(f.Context(), &frames, n, wanted); err != nil {
		f.Fatal(err)
	}
	state := small(f)
	f.Add(wanted.String(), whole[:len(whole)-len(state)], frames.Bytes())
	f.Add("00.0", whole[:len(whole)-len(state)], bytes.ReplaceAll(frames.Bytes(), n.parts[0].ID[:], n.parts[1].ID[:]))
	f.Fuzz(func(t *testing.T, request string, list, frames []byte) {
		if set, ok := backup.ParseChunkSet(request); ok {
			if again, _ := backup.ParseChunkSet(set.String()); !maps.Equal(set, again) {
				t.Errorf("%q became %v", request, again)
			}
		}
		c := backup.Creation{Depot: checked{t: t}, Now: time.Now, Chunks: func(context.Context, backup.ChunkSet) (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(frames)), nil
		}}
		_, _ = c.Run(t.Context(), bytes.NewReader(slices.Concat(list, state))) // most inputs are invalid
	})
}

// checked is an empty depot that accepts only valid chunks.
type checked struct {
	depot
	t *testing.T
}

func (c checked) Put(_ context.Context, name string, content []byte) error {
	if id, ok := blobfs.ParseChunkID(filepath.Base(name)); strings.HasPrefix(name, "chunks/") && (!ok || !blobfs.Valid(id, content)) {
		c.t.Errorf("%s is not a valid chunk", name)
	}
	return nil
}

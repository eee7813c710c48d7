package blobfs_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/storage/blobfs"
)

// filledDir returns a folder with one chunk.
func filledDir(t *testing.T) (*blobfs.Dir, blobfs.ChunkID, []byte) {
	t.Helper()
	d, id := blobfs.NewDir(filepath.Join(t.TempDir(), blobfs.DirName)), blobfs.ChunkID{Part: blobfs.PartID{7}, Number: 1}
	chunk := new(blobfs.Key).Seal(id, []byte("plain"))
	if err := d.Put(t.Context(), id, chunk); err != nil {
		t.Fatal(err)
	}
	return d, id, chunk
}

func TestDirReportsAndReplacesBadChunks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		spoil func(file string) error
		want  error
	}{
		"intact":         {func(string) error { return nil }, nil},
		"removed":        {os.Remove, blobfs.ErrMissing},
		"folder removed": {func(file string) error { return os.RemoveAll(filepath.Dir(filepath.Dir(file))) }, blobfs.ErrMissing},
		"empty":          {func(file string) error { return os.Truncate(file, 0) }, blobfs.ErrDamaged},
		"huge":           {func(file string) error { return os.Truncate(file, 1<<36) }, blobfs.ErrDamaged},
		"of another name": {func(file string) error {
			return os.WriteFile(file, new(blobfs.Key).Seal(blobfs.ChunkID{}, []byte("plain")), 0o600)
		}, blobfs.ErrDamaged},
	} {
		d, id, chunk := filledDir(t)
		if err := c.spoil(d.File(id)); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Get(t.Context(), id); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if err := d.Put(t.Context(), id, chunk); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got, err := d.Get(t.Context(), id); !bytes.Equal(got, chunk) {
			t.Errorf("%s: got %x, %v after a new Put", name, got, err)
		}
	}
}

func TestDirListsChunksAndRemovesOldLeftovers(t *testing.T) {
	t.Parallel()
	d, id, _ := filledDir(t)
	folder, old := filepath.Dir(d.File(id)), time.Now().Add(-2*time.Hour)
	kept := map[string]bool{".old.tmp": false, ".new.tmp": true, "notes.txt": true}
	for name := range kept {
		err := os.WriteFile(filepath.Join(folder, name), nil, 0o600)
		if name != ".new.tmp" {
			err = errors.Join(err, os.Chtimes(filepath.Join(folder, name), old, old))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var listed []blobfs.ChunkID
	err := d.List(t.Context(), func(id blobfs.ChunkID, _ time.Time) error { listed = append(listed, id); return nil })
	if err != nil || len(listed) != 1 || listed[0] != id {
		t.Errorf("listed %v, %v", listed, err)
	}
	for name, want := range kept {
		if _, err := os.Stat(filepath.Join(folder, name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := d.Delete(t.Context(), blobfs.Part{ID: id.Part, Size: blobfs.ChunkSize + 1}); err != nil || d.Has(id) {
		t.Errorf("the chunk was not deleted: %v", err)
	}
}

func FuzzParseChunkID(f *testing.F) {
	for _, number := range []string{"0", "63", "64", "-1", "01", ""} {
		f.Add(blobfs.PartID{1}.String() + "." + number)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if id, ok := blobfs.ParseChunkID(name); ok && (id.String() != name || id.Number < 0 || id.Number > 63) {
			t.Errorf("%q was parsed as %s", name, id)
		}
	})
}

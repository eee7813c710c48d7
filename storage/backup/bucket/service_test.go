//go:build e2e

package bucket_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/s3test"
)

// Backups in a bucket work like backups in a folder.
func TestBackupsInABucket(t *testing.T) {
	s := s3test.Start(t)
	ctx := t.Context()
	b := open(t, s.URL, "weir/some/prefix")
	if all, err := backup.List(ctx, b); err != nil || len(all) != 0 {
		t.Fatalf("%d backups in an empty bucket: %v", len(all), err)
	}
	e := memdb.New()
	random := rand.NewChaCha8([32]byte{})
	fill := func(n int) {
		for range n {
			value := make([]byte, 4096)
			_, _ = random.Read(value) // never fails
			r := e.Published() + 1
			w := storage.Write{Key: key.New(key.Registry).Uint64(r), Value: value}
			if err := e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: r, Writes: []storage.Write{w}}}}); err != nil {
				t.Fatal(err)
			}
		}
	}
	keep := func(base *backup.Manifest) *backup.Manifest {
		h := backup.Header{ClusterID: "c", Incarnation: 1, Revision: e.Published()}
		if base != nil {
			h.Since = base.Revision
		}
		var stream bytes.Buffer
		if err := backup.Write(ctx, &stream, e, &h); err != nil {
			t.Fatal(err)
		}
		m, err := (&backup.Creation{Depot: b, Base: base, FileSize: 1 << 20, Now: time.Now}).Run(ctx, &stream)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	fill(1000)
	whole := keep(nil)
	fill(100)
	last := keep(whole)
	all, err := backup.List(ctx, b)
	if err != nil || len(all) != 2 || len(whole.Files) < 4 {
		t.Fatalf("%d backups, the first of %d files: %v", len(all), len(whole.Files), err)
	}
	chain, err := backup.Find(ctx, b, last.ID)
	if err != nil {
		t.Fatal(err)
	}
	if found, err := chain.Check(ctx, nil); err != nil || len(found) > 0 {
		t.Fatalf("damage %v: %v", found, err)
	}
	r, err := chain.Open(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		_, err = r.Next()
	}
	if !errors.Is(err, io.EOF) || r.Finish() != nil {
		t.Errorf("%v, then %v", err, r.Finish())
	}
	// Damage in the bucket is reported with the file.
	file := filepath.Join(s.Dir, "some", "prefix", whole.ID, whole.Files[1].Name)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if found, err := chain.Check(ctx, nil); err != nil || len(found) != 1 || found[0].File != whole.ID+"/"+whole.Files[1].Name {
		t.Errorf("damage %v: %v", found, err)
	}
}

func TestNothingInABucketIsWrittenOver(t *testing.T) {
	s := s3test.Start(t)
	b := open(t, s.URL, "weir")
	if err := b.Put(t.Context(), "a/b", []byte("first")); err != nil {
		t.Fatal(err)
	}
	if err := b.Put(t.Context(), "a/b", []byte("second")); err == nil {
		t.Error("a file was written over")
	}
	in, err := b.Get(t.Context(), "a/b")
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(in)
	if err = errors.Join(err, in.Close()); err != nil || string(got) != "first" {
		t.Errorf("%q %v", got, err)
	}
	if _, err := b.Get(t.Context(), "a/c"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("what is not there: %v", err)
	}
	if _, err := open(t, s.URL, "nowhere").List(t.Context()); err == nil {
		t.Error("a bucket that is not there is listed")
	}
}

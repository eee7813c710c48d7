//go:build e2e

package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/s3test"
)

func chunksAt(t *testing.T, s *s3test.Server, place, cluster string, incarnation uint64) *bucket.Chunks {
	t.Helper()
	t.Setenv("WEIR_S3_ACCESS_KEY_ID", user)
	t.Setenv("WEIR_S3_SECRET_ACCESS_KEY", secret)
	p, err := bucket.OpenPrefix(place, bucket.Options{Endpoint: s.URL}.WithEnvironment())
	if err != nil {
		t.Fatal(err)
	}
	return p.Chunks(func() (string, uint64, error) { return cluster, incarnation, nil })
}

func sealed(id blobfs.ChunkID, size int) []byte {
	return new(blobfs.Key).Seal(id, make([]byte, size))
}

func listed(t *testing.T, c *bucket.Chunks) map[blobfs.ChunkID]time.Time {
	t.Helper()
	all := map[blobfs.ChunkID]time.Time{}
	must(t, c.List(t.Context(), func(id blobfs.ChunkID, written time.Time) error {
		all[id] = written
		return nil
	}))
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestChunksInABucket(t *testing.T) {
	s, ctx := s3test.Start(t), t.Context()
	c, part := chunksAt(t, s, "weir/files/", "c", 1), blobfs.Part{ID: blobfs.PartID{1}, Size: blobfs.ChunkSize + 1}
	first, second := blobfs.ChunkID{Part: part.ID}, blobfs.ChunkID{Part: part.ID, Number: 1}
	for id, chunk := range map[blobfs.ChunkID][]byte{first: sealed(first, blobfs.ChunkSize), second: sealed(second, 1)} {
		must(t, c.Put(ctx, id, chunk))
		if got, err := c.Get(ctx, id); err != nil || !bytes.Equal(got, chunk) {
			t.Errorf("%s: %d bytes, %v", id, len(got), err)
		}
	}
	folder := filepath.Join(s.Dir, "files", "c-1")
	for name, content := range map[string][]byte{"another chunk": sealed(first, 1), "too long": make([]byte, 3*blobfs.ChunkSize), "empty": nil} {
		must(t, os.WriteFile(filepath.Join(folder, second.String()), content, 0o600))
		if _, err := c.Get(ctx, second); !errors.Is(err, blobfs.ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// Other clusters on the same or an enclosing prefix neither see nor delete these chunks.
	for _, other := range []*bucket.Chunks{chunksAt(t, s, "weir/files", "c", 10), chunksAt(t, s, "weir/files", "d", 1), chunksAt(t, s, "weir", "c", 1)} {
		must(t, other.Delete(ctx, part))
		if len(listed(t, other)) > 0 {
			t.Error("another cluster lists the chunks")
		}
	}
	must(t, chunksAt(t, s, "weir/files/c-1", "d", 1).Put(ctx, blobfs.ChunkID{}, sealed(blobfs.ChunkID{}, 1)))
	must(t, os.WriteFile(filepath.Join(folder, "notes.txt"), nil, 0o600))
	if all := listed(t, c); len(all) != 2 || all[first].IsZero() {
		t.Errorf("listed %v", all)
	}
	must(t, errors.Join(c.Delete(ctx, part), c.Delete(ctx, part)))
	if _, err := c.Get(ctx, first); !errors.Is(err, blobfs.ErrMissing) || c.Name() != "s3://weir/files" {
		t.Errorf("%s after Delete: %v", c.Name(), err)
	}
	const many = 1001 // more than a page
	for i := range many {
		must(t, os.WriteFile(filepath.Join(folder, blobfs.ChunkID{Part: blobfs.PartID{byte(i), byte(i >> 8)}}.String()), nil, 0o600))
	}
	if n := len(listed(t, c)); n != many {
		t.Errorf("listed %d chunks", n)
	}
}

func TestFailuresOfTheService(t *testing.T) {
	s, ctx, id := s3test.Start(t), t.Context(), blobfs.ChunkID{}
	c, chunk := chunksAt(t, s, "weir", "c", 1), sealed(id, 100)
	must(t, c.Put(ctx, id, chunk))
	cut := func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("Content-Length", "120")
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		_, _ = w.Write(chunk[:50]) // the client notices an error too
	}
	for name, fault := range map[string]s3test.Fault{"overload": s3test.Overload, "broken body": cut} {
		s.Fail(s3test.First(3, fault))
		if got, err := c.Get(ctx, id); err != nil || !bytes.Equal(got, chunk) {
			t.Errorf("%s, three times: Get returned %d bytes and %v, want the chunk", name, len(got), err)
		}

		s.Fail(fault)
		short, cancel := context.WithTimeout(ctx, time.Second/2)
		_, err := c.Get(short, id)
		cancel()
		if err == nil || errors.Is(err, blobfs.ErrDamaged) || strings.Contains(err.Error(), user) {
			t.Errorf("%s: Get returned %v, want a failure of the service without credentials", name, err)
		}
	}

	s.Fail(nil)
	nowhere := chunksAt(t, s, "nowhere", "c", 1)
	_, err := nowhere.Get(ctx, id)
	for _, err := range []error{err, nowhere.Put(ctx, id, chunk), nowhere.Check(ctx)} {
		if err == nil || errors.Is(err, blobfs.ErrMissing) || !strings.Contains(err.Error(), "NoSuchBucket") {
			t.Errorf("a missing bucket: %v", err)
		}
	}
}

package badgerdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func applyNext(t *testing.T, engines []storage.Engine, writes ...storage.Write) {
	t.Helper()
	for _, e := range engines {
		must(t, e.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: e.Published() + 1, Writes: writes}}}))
	}
}

func versionsAt(t *testing.T, e storage.Engine, revision uint64) (all []string) {
	t.Helper()
	must(t, e.Dump(t.Context(), revision, nil, func(v storage.Version) error {
		all = append(all, fmt.Sprintf("%s@%d %t %t %s", v.Key, v.Revision, v.Delete, v.Volatile, v.Value))
		return nil
	}))
	return all
}

func onDisk(t *testing.T, dir, text string) (found bool) {
	t.Helper()
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			content, _ := os.ReadFile(path) // Badger deletes files meanwhile
			found = found || bytes.Contains(content, []byte(text))
		}
		return nil
	}))
	return found
}

// Writes arrive in every phase of the rewrite, and more of them than one batch or one memtable takes.
func TestRewriteDropsDiscardedVersions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d, model := openDB(t, dir, small), memdb.New()
	both := []storage.Engine{d, model}
	planted := []byte("planted text")
	applyNext(t, both, storage.Write{Key: []byte("deleted"), Value: planted, Volatile: true}, storage.Write{Key: []byte("replaced"), Value: planted})
	must(t, d.Flush())
	applyNext(t, both, storage.Write{Key: []byte("overwritten"), Value: planted, Volatile: true}, storage.Write{Key: []byte("replaced"), Value: planted})
	applyNext(t, both, storage.Write{Key: []byte("deleted"), Delete: true, Volatile: true},
		storage.Write{Key: []byte("overwritten"), Value: []byte("new"), Volatile: true}, storage.Write{Key: []byte("replaced"), Value: []byte("new"), Volatile: true})
	if !onDisk(t, dir, "planted text") {
		t.Fatal("the search does not find the text")
	}
	random := rand.New(rand.NewPCG(1, 2))
	write := func() {
		volatile, n := random.IntN(2) == 0, random.IntN(40)
		w := storage.Write{Key: fmt.Appendf(nil, "%t/%d", volatile, n), Volatile: volatile, Delete: random.IntN(4) == 0}
		if !w.Delete {
			w.Value = fmt.Appendf(nil, "%-1000d", d.Published())
		}
		applyNext(t, both, w)
	}
	for range 200 {
		write()
	}
	done, loading, resume := make(chan error, 1), make(chan struct{}), make(chan struct{})
	go func() {
		first := true
		done <- d.Rewrite(t.Context(), func(int) error {
			if first {
				first = false
				close(loading)
				<-resume
			}
			return nil
		})
	}()
	<-loading
	for range 2000 {
		write()
	}
	close(resume)
	for tick := time.Tick(200 * time.Microsecond); len(done) == 0; <-tick {
		write()
	}
	must(t, <-done)
	if onDisk(t, dir, "planted text") {
		t.Error("a file still has the text")
	}
	last := d.Published()
	if got, want := versionsAt(t, d, last), versionsAt(t, model, last); !reflect.DeepEqual(got, want) {
		t.Errorf("%d versions, want %d", len(got), len(want))
	}
	closeDB(t, d)
	d = openDB(t, dir, small)
	defer closeDB(t, d)
	if !reflect.DeepEqual(versionsAt(t, d, last), versionsAt(t, model, last)) {
		t.Error("the content differs after a restart")
	}
}

// A backup opens a snapshot and calls Dump several times.
func TestRewriteWaitsForEarlierSnapshots(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	row := storage.Write{Key: []byte("k"), Value: []byte("v"), Volatile: true}
	applyNext(t, []storage.Engine{d}, row)
	s, err := d.Snapshot(1)
	must(t, err)
	applyNext(t, []storage.Engine{d}, row)
	ctx, cancel := context.WithTimeout(t.Context(), 3*readerGrace)
	defer cancel()
	if err := d.Rewrite(ctx, nil); !errors.Is(err, context.DeadlineExceeded) || len(versionsAt(t, d, 1)) != 1 {
		t.Errorf("with an open snapshot: %v, and revision 1 has %v", err, versionsAt(t, d, 1))
	}
	s.Close()
	must(t, d.Rewrite(t.Context(), nil))
	if left, _ := filepath.Glob(filepath.Join(d.dir, dirPrefix+"*")); len(left) != 1 || d.Durable() != 2 {
		t.Errorf("generations %v, durable %d", left, d.Durable())
	}
}

func TestReplaceOvertakesRewrite(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	applyNext(t, []storage.Engine{d}, storage.Write{Key: []byte("old"), Value: []byte("v")})
	err := d.Rewrite(t.Context(), func(int) error {
		if d.Published() > 1 {
			return nil
		}
		return d.Replace(5, func(add func(storage.Version) error) error {
			return add(storage.Version{Key: []byte("new"), Revision: 5})
		})
	})
	if got := versionsAt(t, d, 5); !errors.Is(err, ErrReplaced) || !reflect.DeepEqual(got, []string{"new@5 false false "}) {
		t.Errorf("%v; content: %q", err, got)
	}
}

package badgerdb

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/storagetest"
	"github.com/weir-store/weir/tests/size"
)

// small has memtables that fill up within a test. Its frames are compact after a row with the key levelKey and the value "compact".
var small = Options{MemTableSize: 1 << 20, AllowsCompact: func(key, value []byte) bool {
	return string(key) == levelKey && string(value) == "compact"
}}

// levelKey sorts before the other keys of writesOf.
const levelKey = "level"

// histories is the default of -rapid.checks. Each random history opens and flushes an engine.
var histories = size.Of("20", "100")

func open(tb testing.TB, dir string) storage.Engine {
	tb.Helper()
	o := small
	o.AllowsCompact = func(_, value []byte) bool { return len(value) > 0 } // whatever the keys of the test
	return openDB(tb, dir, o)
}

func openDB(tb testing.TB, dir string, o Options) *DB {
	tb.Helper()
	d, err := Open(dir, o)
	if err != nil {
		tb.Fatalf("open: %v", err)
	}
	return d
}

func TestEngine(t *testing.T) {
	t.Parallel()
	storagetest.Run(t, open)
}

func TestEngineLasting(t *testing.T) {
	t.Parallel()
	storagetest.RunLasting(t, open)
}

func TestBatchTooLarge(t *testing.T) {
	t.Parallel()
	value := func(size int) storage.Write { return storage.Write{Key: []byte("k"), Value: make([]byte, size)} }
	many := func(count int) (writes []storage.Write) {
		for i := range count {
			writes = append(writes, storage.Write{Key: fmt.Appendf(nil, "%d", i)})
		}
		return writes
	}
	for _, c := range []struct {
		name   string
		writes []storage.Write
		want   error
	}{
		{"what fits", append(many(1000), value(50<<10)), nil},
		{"a value for the value log", []storage.Write{value(int(small.MemTableSize) / 10)}, ErrTooLarge},
		{"too many bytes", append(many(2), value(90<<10), value(90<<10)), ErrTooLarge},
		{"too many writes", many(2000), ErrTooLarge},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := openDB(t, t.TempDir(), small)
			defer closeDB(t, d)
			err := d.Apply(&storage.Batch{Commits: []storage.Commit{{Revision: 1, Writes: c.writes}}})
			if !errors.Is(err, c.want) {
				t.Fatalf("apply: %v, want %v", err, c.want)
			}
			if again := d.Apply(batchAfter(1)); !errors.Is(again, c.want) {
				t.Errorf("the next apply: %v, want %v", again, c.want)
			}
		})
	}
}

func TestOneProcess(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d := openDB(t, dir, small)
	if _, err := Open(dir, small); err == nil {
		t.Error("a directory was opened twice")
	}
	closeDB(t, d)
	closeDB(t, openDB(t, dir, small))
}

// Between fork and exec, a child process has copies of all open files. Locks must not depend
// on closing the last copy.
func TestReopenBesideChildren(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	done := make(chan struct{})
	var forking sync.WaitGroup
	for range 2 {
		forking.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				if err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$").Run(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 20 {
		d := openDB(t, dir, small)
		if err := d.Flush(); err != nil {
			t.Errorf("flush: %v", err)
		}
		closeDB(t, d)
	}
	close(done)
	forking.Wait()
}

func TestFree(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	free, fraction, err := d.Free()
	if err != nil || free == 0 || fraction <= 0 || fraction > 1 {
		t.Errorf("%d bytes, %v of the disk, error %v", free, fraction, err)
	}
}

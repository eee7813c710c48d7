package badgerdb

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/size"
)

func TestPausesEndBeforeWritesStall(t *testing.T) {
	for uncompacted, want := range map[int]time.Duration{
		0: 800 * time.Millisecond, 5: 800 * time.Millisecond, 9: 160 * time.Millisecond, 10: 0, 15: 0,
	} {
		if got := pauseAt(uncompacted); got != want {
			t.Errorf("pause at %d tables: %v, want %v", uncompacted, got, want)
		}
	}
}

// The pacer depends on a message of Badger. The test writes more tables than Badger accepts without a compaction.
func TestOnlyServingEnginesPaceCompactions(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for _, serving := range []bool{false, true} {
		d := openDB(t, t.TempDir(), Options{MemTableSize: 1 << 20, Serving: serving})
		fillTables(t, d)
		if n := d.current.pacer.paused.Load(); n > 0 != serving {
			t.Errorf("serving %v: %d pauses", serving, n)
		}
		closeDB(t, d)
	}
}

func TestNoPauseWithoutWrites(t *testing.T) {
	d := openDB(t, t.TempDir(), Options{MemTableSize: 1 << 20, Serving: true})
	defer closeDB(t, d)
	compacted(t, d, 1, 1)
	for range 3 {
		d.current.pacer.Debugf(tableMerged)
	}
	if n := d.current.pacer.paused.Load(); n != 1 {
		t.Errorf("%d pauses after one write", n)
	}
}

// fillTables writes 30 MB, and checks that all rows are stored.
func fillTables(t *testing.T, d *DB) {
	t.Helper()
	value := make([]byte, 50<<10)
	const batches = 600
	for n := range uint64(batches) {
		b := &storage.Batch{Commits: []storage.Commit{{Revision: n + 1, Writes: []storage.Write{{Key: fmt.Appendf(nil, "row%04d", n), Value: value}}}}}
		if err := d.Apply(b); err != nil {
			t.Fatal(err)
		}
	}
	if historic, _ := stored(t, d); historic != batches {
		t.Errorf("%d rows are stored, want %d", historic, batches)
	}
}

package badgerdb

import (
	"reflect"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/weir-store/weir/storage"
)

// replayWork is the time that the caller needed to produce the rows of one memtable. It would need that time again
// after a crash.
type replayWork struct {
	memtable uintptr // identifies the memtable without keeping it in memory
	took     time.Duration
}

// LimitReplay records how long the caller needed for its newest batches. When the batches in the active memtable have
// taken the limit, that memtable is written to a table as if it were full. Unlike Flush, this happens in the
// background, and neither reads nor writes wait for it.
//
// The part of that time that was spent in Apply does not count. The size of a memtable already bounds the writes of a
// replay, and a slow disk must not cause further flushes.
func (d *DB) LimitReplay(took, limit time.Duration) error {
	d.writing.Lock()
	defer d.writing.Unlock()

	g, err := d.acquire()
	if err != nil {
		return err
	}
	defer d.release(g)

	active := activeMemtable(g.db)
	if active.Pointer() != g.replay.memtable {
		g.replay = replayWork{memtable: active.Pointer()}
	}

	g.replay.took += max(took-d.writeTime, 0)
	d.writeTime = 0
	if g.replay.took < limit || d.Published() == 0 {
		return nil
	}
	g.replay = replayWork{}

	// Badger replaces a full memtable before its next write. This one only repeats the marker.
	markFull(active)
	if err := g.write(&storage.Batch{}, d.Published()); err != nil {
		return d.fail(err)
	}
	return nil
}

// activeMemtable returns the pointer to the memtable that receives writes. No write may be in progress.
//
// Badger has no call that flushes a memtable without blocking reads, so this function and markFull use unexported
// fields. TestLimitReplay fails if another version of Badger changes them.
func activeMemtable(db *badger.DB) reflect.Value { return reflect.ValueOf(db).Elem().FieldByName("mt") }

// markFull sets the capacity of a memtable to zero. Each memtable has its own copy of the options.
func markFull(memtable reflect.Value) {
	field := memtable.Elem().FieldByName("opt")
	options := reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface().(*badger.Options)
	options.MemTableSize = 0
}

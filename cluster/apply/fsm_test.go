package apply_test

import (
	"bytes"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/storage/memdb"
)

func newFSM(t *testing.T) (*apply.FSM, *applytest.Registers) {
	m := &applytest.Registers{Engine: memdb.New()}
	return apply.NewFSM(apply.Options{
		Machine: m, Watermark: &apply.Watermark{}, Clock: clock.New(time.Time{}, clock.Wall, time.Second),
		Repeats: &snapshot.Repeats{Limit: 3}, Watchdog: &apply.Watchdog{}, Installed: &atomic.Uint64{},
		Applied: func() {}, Fatal: func(err error) { t.Error(err) },
	}), m
}

// Entries that were queued before an install must not be applied to the installed state: the ones
// in between would be missing.
func TestQueuedEntriesAreNotAppliedAfterAnInstall(t *testing.T) {
	t.Parallel()
	entry := func(index uint64) *raft.Log { return &raft.Log{Index: index, Term: 1, Data: []byte("[]")} }
	sender, state := newFSM(t)
	sender.Apply(entry(5))
	var stream bytes.Buffer
	if _, err := state.Export(t.Context(), &stream, state.Engine.Published()); err != nil {
		t.Fatal(err)
	}
	f, m := newFSM(t)
	if f.Restore(nil) == nil {
		t.Error("Restore succeeds without an install")
	}
	if err := f.Install(&stream, &raft.SnapshotMeta{Index: 5, Term: 1}); err != nil {
		t.Fatal(err)
	}
	if _, failed := f.Apply(entry(9)).(error); !failed || m.Position().Index != 5 {
		t.Errorf("the queued entry was applied; the state is at %d", m.Position().Index)
	}
	if err := f.Restore(nil); err != nil {
		t.Fatal(err)
	}
	f.Apply(entry(6))
	if f.Watermark.Index() != 6 {
		t.Errorf("the state is at %d after the next entry", f.Watermark.Index())
	}
}

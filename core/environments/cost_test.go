package environments_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
)

// fill creates n objects in the environment; n is a multiple of 100.
func (w *world) fill(n int) {
	w.t.Helper()
	for range n / 100 {
		w.call(w.bob, "object.create_many", object{"items": slices.Repeat([]object{note("filler")}, 100), "environment_id": w.env})
	}
}

// writeCounter counts the keys that are written.
type writeCounter struct {
	storage.Engine
	n int
}

func (c *writeCounter) Apply(b *storage.Batch) error {
	for _, commit := range b.Commits {
		c.n += len(commit.Writes)
	}
	return c.Engine.Apply(b)
}

func TestWrittenKeys(t *testing.T) {
	t.Parallel()
	writes := &writeCounter{Engine: memdb.New()}
	w := worldIn(t, testkit.Bare(t, writes))
	cost := func(name string, in object) int {
		before := writes.n
		w.call(w.alice, name, in)
		return writes.n - before
	}
	w.call(w.alice, "object.create", note("first"))
	w.equal(cost("object.create", note("inside", "environment_id", w.env)), cost("object.create", note("outside")))

	snapshot, discard := cost("environment.snapshot", w.it("name", "small")), cost("environment.discard", w.it())
	w.call(w.alice, "rollback.create", w.undo("env_discard"))
	w.fill(500)
	// The tree of the audit trail adds a key to some commands.
	if n := cost("environment.snapshot", w.it("name", "large")); n > snapshot+1 {
		t.Errorf("a snapshot writes %d keys with 2 objects, and %d with 502", snapshot, n)
	}
	if n := cost("environment.discard", w.it()); n > discard+1 {
		t.Errorf("a discard writes %d keys with 2 objects, and %d with 502", discard, n)
	}
}

func BenchmarkCreate(b *testing.B) {
	for _, place := range []string{"outside", "inside"} {
		b.Run(place, func(b *testing.B) {
			w, in := worldIn(b, testkit.Bare(b, rowcache.New(memdb.New(), 64<<20, key.Hot))), note("benchmark")
			if place == "inside" {
				in["environment_id"] = w.env
			}
			input, err := op.Marshal(in)
			for err == nil && b.Loop() {
				_, err = w.bob.Run(b.Context(), &op.Call{Op: "object.create", Input: input})
			}
			if err != nil {
				b.Fatal(err)
			}
		})
	}
}

func BenchmarkRestore(b *testing.B) {
	const objects = 5000
	w := worldIn(b, testkit.Bare(b, rowcache.New(memdb.New(), 64<<20, key.Hot)))
	states := []string{w.now(), ""}
	w.fill(objects)
	states[1] = w.now()
	for i := 0; b.Loop(); i++ {
		in := w.it("at", states[i%2])
		for step, more := 0, true; more && step < objects; step++ {
			out := w.call(w.alice, "environment.restore", in)
			in["cursor"], more = out["next_cursor"], out["has_more"] == true
		}
	}
	b.ReportMetric(float64(b.N*objects)/b.Elapsed().Seconds(), "objects/s")
}

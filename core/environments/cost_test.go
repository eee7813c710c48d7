package environments_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

// fill creates n objects in the environment; n is a multiple of 100.
func (w *environmentWorld) fill(n int) {
	w.t.Helper()
	for range n / 100 {
		w.Call(w.bob, "object.create_many", environmentObject{"items": slices.Repeat([]environmentObject{note("filler")}, 100), "environment_id": w.env})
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
	w := environmentWorldIn(t, testkit.Bare(t, writes))
	cost := func(name string, in environmentObject) int {
		before := writes.n
		w.Call(w.alice, name, in)
		return writes.n - before
	}
	w.Call(w.alice, "object.create", note("first"))
	w.equal(cost("object.create", note("inside", "environment_id", w.env)), cost("object.create", note("outside"))+1)

	snapshot, discard := cost("environment.snapshot", w.it("name", "small")), cost("environment.discard", w.it())
	w.Call(w.alice, "rollback.create", w.undo("env_discard"))
	w.fill(500)
	// The tree of the audit trail adds a key to some commands.
	if n := cost("environment.snapshot", w.it("name", "large")); n > snapshot+1 {
		t.Errorf("a snapshot writes %d keys with 2 objects, and %d with 502", snapshot, n)
	}
	if n := cost("environment.discard", w.it()); n > discard+1 {
		t.Errorf("a discard writes %d keys with 2 objects, and %d with 502", discard, n)
	}
}

// Anyone can offer an environment, so the number of its types must not decide the cost of a page.
func TestRowsReadAmongManyTypes(t *testing.T) {
	t.Parallel()
	reads := &testkit.Reads{Engine: memdb.New()}
	w := environmentWorldIn(t, testkit.Bare(t, reads))
	w.join(w.home, carol, "viewer")
	types := 0
	rows := func(order string) int64 {
		items := make([]environmentObject, 100)
		for i := range items {
			types++
			items[i] = environmentObject{"type": fmt.Sprint("type", types), "data": environmentObject{}}
		}
		w.Call(w.bob, "object.create_many", environmentObject{"items": items, "environment_id": w.env})
		reads.N.Store(0)
		w.equal(len(w.column(w.carol, "access.visible", environmentObject{"limit": 10, "order": order}, "object_id")), 10)
		return reads.N.Load()
	}
	for _, order := range []string{"created_at", "-created_at", "type"} {
		if some, more := rows(order), rows(order); more > some {
			t.Errorf("order %s: a page reads %d rows, and %d after 100 further types", order, some, more)
		}
	}
}

func TestPagesOfSeveralTypes(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.join(w.home, carol, "viewer")
	want := []string{w.doc}
	for _, typ := range []string{"z", "a", "m", "a", "z"} {
		want = append(want, w.id(w.bob, "object.create", environmentObject{"type": typ, "data": environmentObject{}, "environment_id": w.env}))
	}
	w.Call(w.alice, "environment.promote", w.it("object_ids", want[2:3]))
	want = slices.Delete(want, 2, 3)
	for _, order := range []string{"created_at", "-created_at"} {
		var got []string
		in := environmentObject{"limit": 2, "order": order}
		for range 3 {
			page := w.Call(w.carol, "access.visible", in)
			for _, item := range page["items"].([]any) {
				got = append(got, item.(environmentObject)["object_id"].(string))
			}
			in["cursor"] = page["next_cursor"]
		}
		w.equal(got, want)
		slices.Reverse(want)
	}
}

func BenchmarkRestore(b *testing.B) {
	const objects = 5000
	w := environmentWorldIn(b, testkit.Bare(b, rowcache.New(memdb.New(), 64<<20, key.Hot)))
	states := []string{w.now(), ""}
	w.fill(objects)
	states[1] = w.now()
	for i := 0; b.Loop(); i++ {
		in := w.it("at", states[i%2])
		for step, more := 0, true; more && step < objects; step++ {
			out := w.Call(w.alice, "environment.restore", in)
			in["cursor"], more = out["next_cursor"], out["has_more"] == true
		}
	}
	b.ReportMetric(float64(b.N*objects)/b.Elapsed().Seconds(), "objects/s")
}

package flow_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

// fill moves n new objects to the stage draft.
func (w *world) fill(n int) {
	for range n {
		w.Call(w.bob, "pipeline.move", w.to(w.shared("note"), "draft"))
	}
}

func TestPageReadsTheSameRowsAtAnySize(t *testing.T) {
	t.Parallel()
	reads := &testkit.Reads{Engine: memdb.New()}
	w := worldIn(t, testkit.Bare(t, reads))
	cost := func() int64 {
		before := reads.N.Load()
		w.equal(len(w.listed("id")), op.DefaultLimit)
		return reads.N.Load() - before
	}
	w.fill(60)
	small := cost()
	w.fill(1200)
	if large := cost(); small == 0 || large > small || large > op.PageScan {
		t.Errorf("a page reads %d rows among 60 objects, and %d among 1,260", small, large)
	}
}

// worldOnDisk has the engine and the row cache of a node. In memdb, a new key costs more as the store grows.
func worldOnDisk(b *testing.B) *world {
	b.Helper()
	engine, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = engine.Close() }) // the data are removed
	return worldIn(b, testkit.Bare(b, rowcache.New(engine, 64<<20, key.Hot)))
}

// BenchmarkMove compares the moves and the updates of one caller, since access costs less for the owner of an object than for a member.
func BenchmarkMove(b *testing.B) {
	for _, caller := range []string{"owner", "member"} {
		b.Run(caller, func(b *testing.B) {
			w := worldOnDisk(b)
			w.compareMoves(b, map[string]op.Runner{"owner": w.bob, "member": w.alice}[caller])
		})
	}
}

// compareMoves reports the rate of moves relative to updates, as the median of all rounds. Each round has both, so that the size of the
// store and the load of the machine affect them equally.
func (w *world) compareMoves(b *testing.B, as op.Runner) {
	b.Helper()
	w.review = w.pipeline(w.alice, w.docs, `[{"name":"draft"},{"name":"ready"}]`)
	ids := make([]urn.ID, 100)
	for i := range ids {
		ids[i] = urn.ID(w.shared("note"))
		w.Call(w.bob, "scope.project", object{"id": w.docs, "object_id": ids[i], "level": "write"})
	}
	timed := func(call func(id urn.ID) error) float64 {
		start := time.Now()
		for _, id := range ids {
			if err := call(id); err != nil {
				b.Fatal(err)
			}
		}
		return time.Since(start).Seconds()
	}
	var ratios []float64
	for b.Loop() {
		name := [...]string{"draft", "ready"}[len(ratios)%2]
		data := op.JSON(`{"title":"` + name + `"}`)
		updates := timed(func(id urn.ID) error {
			_, err := objects.Update.Call(b.Context(), as, objects.UpdateInput{ID: id, Data: data})
			return err
		})
		moves := timed(func(id urn.ID) error {
			_, err := flow.Move.Call(b.Context(), as, flow.MoveInput{ObjectInput: flow.ObjectInput{ID: urn.ID(w.review), ObjectID: id}, To: name})
			return err
		})
		ratios = append(ratios, updates/moves)
	}
	slices.Sort(ratios)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ratios[len(ratios)/2], "moves/update")
}

func BenchmarkPageOf100000(b *testing.B) {
	w := worldOnDisk(b)
	w.fill(100_000)
	for b.Loop() {
		if _, err := flow.Objects.Call(b.Context(), w.alice, flow.ObjectsInput{Input: flow.Input{ID: urn.ID(w.review)}, Stage: "draft"}); err != nil {
			b.Fatal(err)
		}
	}
}

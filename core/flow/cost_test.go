package flow_test

import (
	"testing"

	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/memdb"
)

// fill moves n new objects to the stage draft.
func (w *world) fill(n int) {
	for range n {
		w.call(w.bob, "pipeline.move", w.to(w.shared("note"), "draft"))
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

func BenchmarkMove(b *testing.B) {
	w := worldIn(b, testkit.Bare(b, memdb.New()))
	names, n := [...]string{"draft", "approved"}, 0
	b.Run("pipeline.move", func(b *testing.B) {
		in := flow.MoveInput{ObjectInput: flow.ObjectInput{ID: urn.ID(w.review), ObjectID: urn.ID(w.doc)}}
		for b.Loop() {
			in.To, n = names[n%2], n+1
			if _, err := flow.Move.Call(b.Context(), w.alice, in); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("object.update", func(b *testing.B) {
		for b.Loop() {
			n++
			in := objects.UpdateInput{ID: urn.ID(w.doc), Data: op.JSON(`{"title":"` + names[n%2] + `"}`)}
			if _, err := objects.Update.Call(b.Context(), w.bob, in); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkPageOf100000(b *testing.B) {
	engine, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = engine.Close() }) // the data are removed
	w := worldIn(b, testkit.Bare(b, engine))
	w.fill(100_000)
	for b.Loop() {
		if _, err := flow.Objects.Call(b.Context(), w.alice, flow.ObjectsInput{Input: flow.Input{ID: urn.ID(w.review)}, Stage: "draft"}); err != nil {
			b.Fatal(err)
		}
	}
}

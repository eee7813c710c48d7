package state_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/state"
)

// A command can read the state after earlier entries and after earlier commands of its own entry.
func TestPastOfATransaction(t *testing.T) {
	s := newStore(t)
	var revisions []uint64
	put := func(b *state.Batch, name, color string) {
		tx := b.Begin(10, nil)
		fruits.Put(tx, &fruit{name, color})
		revisions = append(revisions, tx.Revision())
		tx.Keep()
	}
	s.batch(func(b *state.Batch) { put(b, "apple", "red") })
	s.batch(func(b *state.Batch) { put(b, "apple", "green"); put(b, "pear", "green") })
	s.batch(func(b *state.Batch) {
		b.WithPast(s.engine.Snapshot)
		defer b.Close()
		put(b, "apple", "yellow")
		put(b, "plum", "blue")
		tx := b.Begin(20, nil)
		defer tx.Drop()
		fruits.Delete(tx, named("apple"))
		want := []struct {
			color string
			names []string
		}{
			{"red", []string{"apple"}},
			{"green", []string{"apple"}},
			{"green", []string{"apple", "pear"}},
			{"yellow", []string{"apple", "pear"}},
			{"yellow", []string{"apple", "pear", "plum"}},
		}
		for i, r := range revisions {
			v := tx.Past(r)
			if v.Revision() != r {
				t.Errorf("the past of %d is of revision %d", r, v.Revision())
			}
			if f, ok := fruits.Get(v, named("apple")); !ok || f.Color != want[i].color {
				t.Errorf("at %d the apple is %+v, not %s", r, f, want[i].color)
			}
			if got := names(fruits.Open(v, state.Range{Prefix: named("")[:1]})); !slices.Equal(got, want[i].names) {
				t.Errorf("at %d there are %v, not %v", r, got, want[i].names)
			}
		}
		if got := names(fruits.Open(tx.Past(0), state.Range{Prefix: named("")[:1]})); len(got) != 0 {
			t.Errorf("before the first revision there are %v", got)
		}
	})
}

func TestScanIgnoresLaterWritesOfItsCommand(t *testing.T) {
	for _, reverse := range []bool{false, true} {
		newStore(t).batch(func(b *state.Batch) {
			tx := b.Begin(10, nil)
			defer tx.Drop()
			want := []string{"b", "d", "f", "h"}
			for _, name := range want {
				fruits.Put(tx, &fruit{name, "red"})
			}
			var got []string
			for f := range fruits.Scan(tx, state.Range{Prefix: named("")[:1], Reverse: reverse}) {
				got = append(got, f.Name)
				fruits.Put(tx, &fruit{"e" + f.Name, "green"})
				fruits.Delete(tx, named("d"))
				fruits.Delete(tx, named("f"))
			}
			if reverse {
				slices.Reverse(want)
			}
			if !slices.Equal(got, want) {
				t.Errorf("the scan returns %v, want %v", got, want)
			}
		})
	}
}

// The result of a read must not depend on whether a compaction has dropped the earlier version.
func TestThePastHasTheNewestVolatileRows(t *testing.T) {
	s := newStore(t)
	var revisions []uint64
	for _, color := range []string{"green", "red"} {
		s.batch(func(b *state.Batch) {
			tx := b.Begin(10, nil)
			ripest.Put(tx, &fruit{"apple", color})
			revisions = append(revisions, tx.Revision())
			tx.Keep()
		})
	}
	s.batch(func(b *state.Batch) {
		b.WithPast(s.engine.Snapshot)
		defer b.Close()
		tx := b.Begin(20, nil)
		defer tx.Drop()
		past := tx.Past(revisions[0])
		found := state.OrZero(ripest.Find(past, "apple"))
		scanned := state.OrZero(state.First(ripest.Under(past)))
		if found.Color != "red" || scanned.Color != "red" {
			t.Errorf("the apple is %+v, and in a scan %+v", found, scanned)
		}
	})
}

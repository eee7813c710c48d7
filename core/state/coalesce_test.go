package state_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

var ripest = state.TableOn(key.Declare(key.Space{ID: 0xEFE8, Name: "ripest", Volatile: true, Coalesces: true}), func(f *fruit) []any { return []any{f.Name} })

func TestEntryStoresTheLastValueOfACoalescedRow(t *testing.T) {
	run := func(last string) *store {
		s := newStore(t)
		s.batch(func(b *state.Batch) {
			for i, color := range []string{"green", "yellow", last, "dropped"} {
				tx := b.Begin(10, nil)
				if f, ok := ripest.Find(tx, "apple"); ok != (i > 0) || i == 1 && f.Color != "green" {
					t.Errorf("command %d reads %v", i, f)
				}
				fruits.Put(tx, &fruit{Name: fmt.Sprint(i)})
				ripest.Put(tx, &fruit{"apple", color})
				ripest.Put(tx, &fruit{"pear", color})
				if i == 2 {
					ripest.Delete(tx, ripest.Key("pear"))
				}
				if color == "dropped" {
					tx.Drop()
				} else {
					tx.Keep()
				}
			}
			if keys, _ := b.Size(); keys != 3+2 {
				t.Errorf("the entry has %d keys", keys)
			}
		})
		return s
	}
	s := run("red")
	if got := state.Take(ripest.Under(state.NewView(s.reader(), nil)), 9); len(got) != 1 || *got[0] != (fruit{"apple", "red"}) {
		t.Errorf("the rows are %v", got)
	}
	if s.head.Digest == run("brown").head.Digest {
		t.Error("the digest does not cover the row")
	}
}

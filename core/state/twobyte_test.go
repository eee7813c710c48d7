package state_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Two spaces whose IDs have two bytes, for boxes and their index.
var (
	boxSpace   = key.Declare(key.Space{ID: 0xEFF0, Layer: "objects", Name: "test_box"})
	placeSpace = key.Declare(key.Space{ID: 0xEFF1, Layer: "objects", Name: "test_box_place"})
)

type box struct {
	Name  string `cbor:"1,keyasint"`
	Place string `cbor:"2,keyasint"`
}

var byPlace = &state.Index[box]{
	Space: placeSpace,
	Keys:  func(c *box, add func(key.Key)) { add(state.Key(placeSpace, c.Place, c.Name)) },
}

var boxes = state.NewTable(state.Spec[box]{
	Space:   boxSpace,
	Key:     func(c *box) key.Key { return state.Key(boxSpace, c.Name) },
	Indexes: []*state.Index[box]{byPlace},
})

func TestTableInTwoByteSpace(t *testing.T) {
	s := newStore(t)
	s.batch(func(b *state.Batch) {
		tx := b.Begin(1, nil)
		boxes.Insert(tx, &box{"a", " dock"})
		boxes.Insert(tx, &box{"b", "dock"})
		fruits.Insert(tx, &fruit{"apple", "red"})
		var changed []string
		err := tx.Changed(func(c *state.Change) error {
			changed = append(changed, c.Space.Name)
			_, err := c.Row()
			return err
		})
		if want := []string{"test_box", "test_box", "principal"}; err != nil || !slices.Equal(changed, want) {
			t.Errorf("changed rows are in %v, %v; want %v", changed, err, want)
		}
		tx.Keep()
	})
	v := state.NewView(s.reader(), nil)
	if c, ok := boxes.Get(v, state.Key(boxSpace, "b")); !ok || c.Place != "dock" {
		t.Errorf("Get = %+v, %v", c, ok)
	}
	if got := state.Spellings(v, key.New(placeSpace), "dock"); !slices.Equal(got, []string{" dock", "dock"}) {
		t.Errorf("Spellings = %q", got)
	}
	for _, budget := range []int{1, 1000} {
		if found := s.check(budget); len(found) > 0 {
			t.Errorf("inconsistent rows, %d at a time: %q", budget, found)
		}
	}
	s.overwrite(state.Key(placeSpace, "dock", "b"), nil)
	if found := s.check(1); len(found) != 1 {
		t.Errorf("found %q, want the missing index key", found)
	}
	if got, known := key.SpaceOf(state.Key(boxSpace, "a")); !known || got != boxSpace {
		t.Errorf("SpaceOf = %+v, %v", got, known)
	}
}

package state_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// basket refers to a fruit.
type basket struct {
	Name  string `cbor:"1,keyasint"`
	Holds string `cbor:"2,keyasint"`
}

var baskets = state.NewTable(state.Spec[basket]{
	Space:      key.Scope,
	Key:        func(b *basket) key.Key { return state.Key(key.Scope, b.Name) },
	References: func(b *basket, to func(key.Key)) { to(named(b.Holds)) },
})

// check scans all tables with the given budget per step and returns all inconsistencies.
func (s *store) check(budget int) []string {
	var found []string
	v := state.NewView(s.reader(), nil)
	for _, t := range state.Tables() {
		step := state.ScanPosition{Budget: budget}
		for !step.Check(v, t, func(f state.Inconsistency) { found = append(found, f.String()) }) {
			step.Budget = budget
		}
	}
	return found
}

// overwrite writes raw bytes without using a table; nil removes them.
func (s *store) overwrite(k key.Key, value []byte) {
	s.t.Helper()
	s.head.Revision++
	err := s.engine.Apply(&storage.Batch{Commits: []storage.Commit{{
		Revision: s.head.Revision, Writes: []storage.Write{{Key: k, Value: value, Delete: value == nil}},
	}}})
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestCheck(t *testing.T) {
	red := func(name string) key.Key { return state.Key(key.PrincipalKind, "red", name) }
	row := func(name, color string) []byte {
		b, err := state.Marshal(&fruit{name, color})
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	for _, x := range []struct {
		name   string
		damage func(s *store)
		want   string
	}{
		{"nothing", func(*store) {}, ""},
		{"an index key is gone", func(s *store) { s.overwrite(red("apple"), nil) }, "the row is missing from principal_kind"},
		{"an index key names another row", func(s *store) { s.overwrite(red("apple"), named("pear")) }, "contains another row under"},
		{"an index names nothing", func(s *store) { s.overwrite(red("ghost"), named("ghost")) }, "which does not exist"},
		{"an index names what is not under it", func(s *store) { s.overwrite(red("pear"), named("pear")) }, "does not belong there"},
		{"a row lies under another key", func(s *store) { s.overwrite(named("plum"), row("prune", "")) }, "the row belongs under key"},
		{"a row cannot be read", func(s *store) { s.overwrite(named("plum"), []byte{0xFF}) }, "principal"},
		{"a row refers to nothing", func(s *store) { s.overwrite(named("cherry"), nil) }, "the row refers to"},
	} {
		t.Run(x.name, func(t *testing.T) {
			s := newStore(t)
			s.batch(func(b *state.Batch) {
				tx := b.Begin(1, nil)
				for _, f := range []fruit{{"apple", "red"}, {"pear", "green"}, {"cherry", ""}} {
					fruits.Insert(tx, &f)
				}
				baskets.Insert(tx, &basket{"b", "cherry"})
				tx.Keep()
			})
			x.damage(s)
			whole := s.check(1000)
			if (len(whole) > 0) != (x.want != "") || !strings.Contains(strings.Join(whole, "\n"), x.want) {
				t.Fatalf("found %q, want %q", whole, x.want)
			}
			if parts := s.check(1); !slices.Equal(parts, whole) {
				t.Errorf("key by key it found %q, in one go %q", parts, whole)
			}
		})
	}
}

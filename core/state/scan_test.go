package state_test

import (
	"iter"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

type ticket struct {
	ID    urn.ID `cbor:"1,keyasint"`
	Owner string `cbor:"2,keyasint,omitempty"`
	Team  string `cbor:"3,keyasint,omitempty"`
}

var (
	byOwner = state.IndexOn(key.WebhookOwner, func(x *ticket) []any { return []any{x.Owner, x.ID} })
	byTeam  = state.IndexOn(key.WebhookScope, func(x *ticket) []any { return state.If(x.Team != "", x.Team, x.ID) })
	tickets = state.TableOn(key.Webhook, func(x *ticket) []any { return []any{x.ID} }, byOwner, byTeam)
)

func TestScansByKeyParts(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	var ids []urn.ID
	s.batch(func(b *state.Batch) {
		tx := b.Begin(1000, nil)
		for _, x := range []ticket{{Owner: "ann"}, {Owner: "bob", Team: "red"}, {Owner: "ann", Team: "red"}, {Owner: "anna"}, {Owner: "ann", Team: "blue"}} {
			x.ID = tx.NewID(urn.PrefixObject)
			ids = append(ids, x.ID)
			tickets.Insert(tx, &x)
		}
		tx.Keep()
	})
	v := state.NewView(s.reader(), nil)
	ann, red := byOwner.Section("ann"), byTeam.Section("red")
	for name, c := range map[string]struct {
		rows iter.Seq[*ticket]
		want []int
	}{
		"table":             {tickets.Under(v), []int{0, 1, 2, 3, 4}},
		"table after":       {tickets.After(v, ids[2]), []int{3, 4}},
		"table before":      {tickets.Before(v, ids[2]), []int{1, 0}},
		"index":             {byOwner.Under(v, "ann"), []int{0, 2, 4}},
		"index after":       {byOwner.After(v, ids[1], "ann"), []int{2, 4}},
		"index from end":    {byOwner.Before(v, "", "ann"), []int{4, 2, 0}},
		"partial index":     {byTeam.Under(v), []int{4, 1, 2}},
		"merge":             {state.Merge(v, "", ann, red), []int{0, 1, 2, 4}},
		"merge after":       {state.Merge(v, ids[1], red, byTeam.Section("green"), ann, ann), []int{2, 4}},
		"merge with table":  {state.Merge(v, ids[0], red, tickets.Section()), []int{1, 2, 3, 4}},
		"merge of no input": {state.Merge[ticket](v, ""), nil},
	} {
		var got []int
		for x := range c.rows {
			got = append(got, slices.Index(ids, x.ID))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
		if x, ok := state.First(c.rows); ok != (len(c.want) > 0) || ok && x.ID != ids[c.want[0]] {
			t.Errorf("%s: a second scan begins with %v", name, x)
		}
	}
	ofAnn := func(x *ticket) bool { return x.Owner == "ann" }
	if got := state.Take(state.Where(tickets.Under(v), ofAnn), 2); len(got) != 2 || got[0].ID != ids[0] || got[1].ID != ids[2] {
		t.Errorf("the first two tickets of ann are %v", got)
	}
	if !state.Any(byTeam.Under(v, "red"), ofAnn) || state.Any(byOwner.Under(v, "bob"), ofAnn) {
		t.Error("Any does not report whether a row matches")
	}
	if x, ok := tickets.Get(v, state.Key(key.Webhook, ids[3])); !ok || x.Owner != "anna" {
		t.Errorf("the row under its key is %v", x)
	}
	if x, ok := byTeam.Find(v, "red", ids[1]); !ok || x.Owner != "bob" {
		t.Errorf("the row under its index key is %v", x)
	}
	if x, ok := tickets.Find(v, string(ids[3])); ok {
		t.Errorf("an ID as text finds %v", x)
	}
}

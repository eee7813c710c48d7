package temporal_test

import (
	"context"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// testStore is a store with alice, bob and a user without access.
type testStore struct {
	*testkit.Solo
	t               *testing.T
	alice, bob, zoe op.Runner
}

func setUp(t *testing.T) *testStore {
	t.Helper()
	s := testkit.New(t)
	return &testStore{Solo: s, t: t, alice: s.User("alice"), bob: s.User("bob"), zoe: s.User("zoe")}
}

// size returns the number of audit entries.
func (p *testStore) size() (n uint64) {
	p.look(func(v state.View) { n = audit.SizeAt(v, v.Revision()) })
	return n
}

func (p *testStore) look(fn func(v state.View)) {
	p.t.Helper()
	if err := p.Look(func(v state.View) error { fn(v); return nil }); err != nil {
		p.t.Fatal(err)
	}
}

// left returns the audit entries that fn adds.
func (p *testStore) left(fn func()) (ids []urn.ID) {
	p.t.Helper()
	first := p.size() + 1
	fn()
	p.look(func(v state.View) {
		for n := first; ; n++ {
			e, ok := audit.EntryAt(v, n)
			if !ok {
				return
			}
			ids = append(ids, e.ID)
		}
	})
	return ids
}

// one returns the single audit entry that fn adds.
func (p *testStore) one(fn func()) urn.ID {
	p.t.Helper()
	ids := p.left(fn)
	if len(ids) != 1 {
		p.t.Fatalf("%d entries, want one", len(ids))
	}
	return ids[0]
}

func (p *testStore) newNote(data string) objects.Object {
	p.t.Helper()
	return testkit.Do(p.t, p.alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(data)})
}

func (p *testStore) update(id urn.ID, data string) objects.Object {
	p.t.Helper()
	return testkit.Do(p.t, p.alice, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(data)})
}

// undo rolls back an entry.
func (p *testStore) undo(as op.Runner, entry urn.ID) temporal.Outcome {
	p.t.Helper()
	return testkit.Do(p.t, as, temporal.Create.Call, temporal.CreateInput{EntryID: entry, Reason: "a test"})
}

func (p *testStore) get(id urn.ID) objects.Object {
	p.t.Helper()
	return testkit.Do(p.t, p.alice, objects.Get.Call, objects.GetInput{ID: id, Include: "tombstoned"})
}

// canRead reports whether a principal can get an object.
func (p *testStore) canRead(as op.Runner, id urn.ID) bool {
	p.t.Helper()
	_, err := objects.Get.Call(p.t.Context(), as, objects.GetInput{ID: id})
	return testkit.CodeOf(p.t, err) == ""
}

// try rolls back and returns the outcome, or the code of the fault.
func try(p *testStore, as op.Runner, in temporal.CreateInput) (temporal.Outcome, fault.Code) {
	p.t.Helper()
	out, err := temporal.Create.Call(context.Background(), as, in)
	return out, testkit.CodeOf(p.t, err)
}

// entryOf returns the audit entry with an ID.
func entryOf(t *testing.T, v state.View, id urn.ID) *chain.Entry {
	t.Helper()
	n, ok := audit.SequenceOf(v, id)
	e, found := audit.EntryAt(v, n)
	if !ok || !found {
		t.Fatalf("%s is not in the trail", id)
	}
	return e
}

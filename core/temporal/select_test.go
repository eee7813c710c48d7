package temporal_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// within is a Runner whose calls belong to one request.
type within struct {
	op.Runner
	request string
}

func (w within) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.RequestID = w.request
	return w.Runner.Run(ctx, &c)
}

var start = state.Time(testkit.Start.UnixMicro())

// shareNotes creates objects that bob can change and roll back.
func (p *testStore) shareNotes(n int) (scope urn.ID, notes []urn.ID) {
	p.t.Helper()
	scope = testkit.Do(p.t, p.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(p.t, p.alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "bob", Role: tenancy.Owner})
	for range n {
		o := p.newNote(`{"n":0}`)
		testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: o.ID, Level: "admin"})
		notes = append(notes, o.ID)
	}
	return scope, notes
}

func (p *testStore) write(as op.Runner, id urn.ID, n int) {
	p.t.Helper()
	testkit.Do(p.t, as, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(`{"n":` + strconv.Itoa(n) + `}`)})
}

func (p *testStore) data(ids []urn.ID) (all []string) {
	p.t.Helper()
	for _, id := range ids {
		all = append(all, string(p.get(id).Data))
	}
	return all
}

// takeBack rolls back a selection in as many calls as it takes.
func (p *testStore) takeBack(as op.Runner, in temporal.CreateInput) (all []temporal.Outcome) {
	p.t.Helper()
	for {
		out := testkit.Do(p.t, as, temporal.Create.Call, in)
		all = append(all, out)
		if in.Cursor = out.NextCursor; out.HasMore != (in.Cursor != "") {
			p.t.Fatalf("%+v", out)
		}
		if !out.HasMore {
			return all
		}
	}
}

// All changes of a request are rolled back by one call. Repeating it changes nothing, also if it has
// the same request ID, and rolling back the request of the rollback repeats the changes.
func TestRollBackRequest(t *testing.T) {
	p := setUp(t)
	_, notes := p.shareNotes(3)
	byBob := within{p.bob, "request-1"}
	for i, id := range notes {
		p.write(byBob, id, i+1)
	}
	p.write(byBob, notes[0], 9)
	p.write(within{p.bob, "request-2"}, notes[1], 7)
	in := temporal.CreateInput{RequestID: " request-1 ", Reason: "a mistake"}
	// A later change conflicts.
	_ = testkit.Fails(t, fault.RollbackConflict, p.alice, temporal.Create.Call, in)
	in.Partial, in.DryRun = true, true
	if out := testkit.Do(p.t, p.alice, temporal.Create.Call, in); !out.Success || len(out.WouldRollback) != 3 || len(out.WouldDeny) != 1 || p.data(notes)[0] != `{"n":9}` {
		t.Errorf("%+v", out)
	}
	in.DryRun = false
	for range 2 {
		testkit.Do(p.t, op.Runner(within{p.alice, "request-1"}), temporal.Create.Call, in)
		if got := p.data(notes); !slices.Equal(got, []string{`{"n":0}`, `{"n":7}`, `{"n":0}`}) || p.get(notes[0]).Version != 4 {
			t.Errorf("%v, %+v", got, p.get(notes[0]))
		}
	}
	undo := within{p.alice, "request-3"}
	testkit.Do(p.t, op.Runner(undo), temporal.Create.Call, temporal.CreateInput{RequestID: "request-2"})
	testkit.Do(p.t, p.alice, temporal.Create.Call, temporal.CreateInput{RequestID: "request-3"})
	if got := p.data(notes)[1]; got != `{"n":7}` {
		t.Errorf("after the rollback of a rollback: %s", got)
	}
	p.Verify()
}

// Ten accidental changes of an actor are rolled back by one call. Changes by others, of other scopes
// and from before remain.
func TestRollBackActor(t *testing.T) {
	p := setUp(t)
	scope, notes := p.shareNotes(10)
	_, others := p.shareNotes(1)
	p.write(p.bob, notes[0], 1)
	p.write(p.bob, others[0], 1)
	p.Clock.Advance(1e9)
	since := state.Time(p.Clock.Now().UnixMicro())
	p.write(p.bob, others[0], 2)
	for _, id := range notes {
		p.write(p.bob, id, 5)
	}
	own := testkit.Do(p.t, p.bob, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	in := temporal.CreateInput{ActorID: "bob", Since: since, ScopeID: scope}
	want := append([]string{`{"n":1}`}, slices.Repeat([]string{`{"n":0}`}, 9)...)
	for i := range 2 {
		out := testkit.Do(p.t, p.bob, temporal.Create.Call, in)
		if len(out.RolledBack) != 10*(1-i) || len(out.Skipped) != 10*i || !slices.Equal(p.data(notes), want) || p.data(others)[0] != `{"n":2}` {
			t.Errorf("%+v, %v, %v", out, p.data(notes), p.data(others))
		}
	}
	// Alice does not see the object that bob owns.
	in.ScopeID = ""
	if out := testkit.Do(p.t, p.alice, temporal.Create.Call, in); len(out.RolledBack) != 1 || p.data(others)[0] != `{"n":1}` {
		t.Errorf("%+v, %v", out, p.data(others))
	}
	if got := testkit.Do(p.t, p.bob, objects.Get.Call, objects.GetInput{ID: own.ID}); got.Lifecycle != objects.Active {
		t.Errorf("%+v", got)
	}
	for name, row := range map[string]struct {
		as op.Runner
		in temporal.CreateInput
	}{
		"a caller who sees nothing": {p.zoe, in},
		"an unknown principal":      {p.alice, temporal.CreateInput{ActorID: "nobody", Since: since}},
		"an unknown request":        {p.alice, temporal.CreateInput{RequestID: "request-9"}},
		"a period without changes":  {p.alice, temporal.CreateInput{ActorID: "bob", Since: start, Until: start + 1}},
	} {
		_, err := temporal.Create.Call(t.Context(), row.as, row.in)
		testkit.ExpectCode(t, name, err, fault.NotFound)
	}
}

// A selection of more entities than one call can roll back takes several calls. Each entity is rolled
// back by one of them, and a dry run has the same steps.
func TestRollBackInSteps(t *testing.T) {
	t.Parallel()
	p := setUp(t)
	byAlice := within{p.alice, "request-1"}
	var ids []urn.ID
	for range 3 {
		items := slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{"n":0}`)}}, 400)
		for _, o := range testkit.Do(p.t, op.Runner(byAlice), objects.CreateMany.Call, objects.CreateManyInput{Items: items}).Items {
			ids = append(ids, o.ID)
		}
	}
	p.write(byAlice, ids[0], 1) // the oldest entity has the newest change
	in := temporal.CreateInput{RequestID: "request-1", DryRun: true}
	for _, in.DryRun = range []bool{true, false} {
		var counts, left []int
		for _, out := range p.takeBack(p.alice, in) {
			counts, left = append(counts, len(out.WouldRollback)+len(out.RolledBack)), append(left, int(out.Remaining))
			if !out.Success || len(out.Reasons) > 0 {
				t.Errorf("%+v", out.Reasons)
			}
		}
		if !slices.Equal(counts, []int{501, 500, 200}) || !slices.Equal(left, []int{700, 200, 0}) {
			t.Errorf("dry run %v: steps of %v, left %v", in.DryRun, counts, left)
		}
	}
	for _, id := range []urn.ID{ids[0], ids[600], ids[1199]} {
		if got := p.get(id); got.Lifecycle != objects.Tombstoned {
			t.Errorf("%+v", got)
		}
	}
	_ = testkit.Fails(t, fault.InvalidCursor, p.alice, temporal.Create.Call, temporal.CreateInput{RequestID: "request-1", Cursor: "7"})
}

// Each entry of a call leads to all of them, in a cascade.
func TestCascadeFromAnyEntryOfBatch(t *testing.T) {
	for i := range 3 {
		p := setUp(t)
		o := p.newNote(`{"n":0}`)
		entries := p.left(func() {
			item := func(n int) op.Item {
				return op.Item{Op: "object.update", Input: op.JSON(fmt.Sprintf(`{"id":%q,"data":{"n":%d}}`, o.ID, n))}
			}
			create := op.Item{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)}
			if _, err := p.alice.Run(context.Background(), &op.Call{Items: []op.Item{item(1), create, item(2)}}); err != nil {
				t.Fatal(err)
			}
		})
		out := testkit.Do(p.t, p.alice, temporal.Create.Call, temporal.CreateInput{EntryID: entries[i], Cascade: true})
		if len(out.RolledBack) != 3 || len(out.RollbackTraceIDs) != 2 || p.data([]urn.ID{o.ID})[0] != `{"n":0}` {
			t.Errorf("entry %d: %+v", i, out)
		}
	}
}

// A rollback of content keeps the current owner and all access rights, unless it names one of them.
func TestContentOnly(t *testing.T) {
	p := setUp(t)
	scope, notes := p.shareNotes(1)
	note := notes[0]
	before := strconv.FormatUint(p.Engine.Published(), 10)
	request := within{p.alice, "request-1"}
	p.write(request, note, 1)
	transfer := p.one(func() {
		testkit.Do(p.t, op.Runner(request), objects.Transfer.Call, objects.TransferInput{ID: note, OwnerID: "bob"})
	})
	testkit.Do(p.t, op.Runner(request), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "zoe", Role: tenancy.Viewer})
	zoeSees := func() bool { return p.canRead(p.zoe, note) }
	out := testkit.Do(p.t, p.bob, temporal.Create.Call, temporal.CreateInput{RequestID: "request-1", ContentOnly: true})
	if got := p.get(note); string(got.Data) != `{"n":0}` || got.OwnerID != "bob" || !zoeSees() || len(out.Skipped) != 2 || !slices.Contains(out.Skipped, transfer) {
		t.Errorf("%+v, %+v", got, out)
	}
	p.write(p.bob, note, 3)
	testkit.Do(p.t, p.bob, temporal.Create.Call, temporal.CreateInput{Target: string(note), At: before, ContentOnly: true})
	if got := p.get(note); string(got.Data) != `{"n":0}` || got.OwnerID != "bob" {
		t.Errorf("%+v", got)
	}
	again := p.one(func() {
		testkit.Do(p.t, p.bob, objects.Transfer.Call, objects.TransferInput{ID: note, OwnerID: "alice"})
	})
	testkit.Do(p.t, p.alice, temporal.Create.Call, temporal.CreateInput{EntryID: again, ContentOnly: true})
	if got := p.get(note); got.OwnerID != "bob" {
		t.Errorf("the rollback of a transfer leaves the owner %s", got.OwnerID)
	}
}

// A selection skips changes that cannot be rolled back.
func TestFinalChangesAreSkipped(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":0}`)
	request := within{p.alice, "request-1"}
	key := testkit.Do(p.t, p.alice, apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "second"})
	p.write(request, o.ID, 1)
	testkit.Do(p.t, op.Runner(request), apikey.Revoke.Call, apikey.RevokeInput{ID: key.Key.ID})
	out := testkit.Do(p.t, p.alice, temporal.Create.Call, temporal.CreateInput{RequestID: "request-1"})
	if !out.Success || len(out.RolledBack) != 1 || len(out.Skipped) != 1 || p.data([]urn.ID{o.ID})[0] != `{"n":0}` {
		t.Errorf("%+v", out)
	}
}

// A rollback with the ranges of a dry run does what the dry run reported, or nothing.
func TestRollbackMatchesPreview(t *testing.T) {
	p := setUp(t)
	_, notes := p.shareNotes(3)
	for _, id := range notes {
		p.write(within{p.bob, "request-1"}, id, 1)
	}
	in := temporal.CreateInput{RequestID: "request-1", Mode: temporal.Overwrite, DryRun: true}
	preview := testkit.Do(p.t, p.alice, temporal.Create.Call, in).Ranges
	in.Ranges, in.DryRun = preview, false
	p.newNote(`{}`) // does not matter
	p.write(p.alice, notes[1], 2)
	if _, c := try(p, p.alice, in); c != fault.VersionConflict || p.data(notes)[0] != `{"n":1}` {
		t.Errorf("after a change: %q", c)
	}
	in.Ranges, in.DryRun = nil, true
	in.Ranges, in.DryRun = testkit.Do(p.t, p.alice, temporal.Create.Call, in).Ranges, false
	p.newNote(`{}`)
	// One range is missing.
	_ = testkit.Fails(t, fault.VersionConflict, p.alice, temporal.Create.Call, temporal.CreateInput{RequestID: "request-1", Mode: temporal.Overwrite, Ranges: in.Ranges[1:]})
	if out := testkit.Do(p.t, p.alice, temporal.Create.Call, in); len(out.RolledBack) != 3 || p.data(notes)[1] != `{"n":0}` {
		t.Errorf("%+v", out)
	}
}

// event is a change in the model of an object: new data, or the rollback of an earlier event.
type event struct {
	entry urn.ID
	bob   bool
	data  string
	// base is the number of events before the rolled back one; -1 for new data.
	base int
}

// model is the history of one object.
type model []event

func (m model) state(n int) string {
	if n == 0 {
		return `{"n":0}`
	}
	return m[n-1].data
}

// without returns the data without the changes of bob, unless others changed it later.
func (m model) without(overwrite bool) string {
	result, others := m.state(len(m)), false
	for n := len(m); n > 0; {
		e := m[n-1]
		switch {
		case e.bob:
			if others && !overwrite {
				return m.state(len(m))
			}
			result = m.state(n - 1)
			n--
		case e.base >= 0:
			n = e.base
		default:
			others = true
			n--
		}
	}
	return result
}

// Two actors change objects at random and roll some changes back. Then all changes of one of them are
// rolled back: the result equals a model.
func TestRandomChangesOfActor(t *testing.T) {
	t.Parallel()
	seeds := 30
	if testing.Short() {
		seeds = 10
	}
	for seed := range uint64(seeds) {
		r := rand.New(rand.NewPCG(seed, 6))
		p := setUp(t)
		_, notes := p.shareNotes(4)
		models := make([]model, len(notes))
		for range 40 {
			i, bob := r.IntN(len(notes)), r.IntN(2) == 0
			as, m := p.alice, &models[i]
			if bob {
				as = p.bob
			}
			if len(*m) == 0 || r.IntN(3) > 0 {
				n := r.IntN(1000)
				entry := p.one(func() { p.write(as, notes[i], n) })
				*m = append(*m, event{entry, bob, fmt.Sprintf(`{"n":%d}`, n), -1})
				continue
			}
			k := len(*m) - 1 - r.IntN(min(3, len(*m)))
			out, _ := try(p, as, temporal.CreateInput{EntryID: (*m)[k].entry, Mode: temporal.Overwrite})
			if len(out.RolledBack) > 0 {
				*m = append(*m, event{out.RollbackTraceIDs[0], bob, m.state(k), k})
			}
		}
		overwrite := seed%2 == 0
		in := temporal.CreateInput{ActorID: "bob", Since: start, Partial: true}
		if overwrite {
			in.Mode = temporal.Overwrite
		}
		for range 2 {
			_, _ = try(p, p.alice, in)
			for i, m := range models {
				if got, want := p.data(notes[i : i+1])[0], m.without(overwrite); got != want {
					t.Fatalf("seed %d, object %d: %s, want %s; %+v", seed, i, got, want, m)
				}
			}
		}
		p.Verify()
	}
}

// A partial rollback continues after a step in which everything is denied.
func TestPartialStepWithoutSuccess(t *testing.T) {
	t.Parallel()
	p := setUp(t)
	var byAlice op.Runner = within{p.alice, "request-1"}
	large := objects.CreateInput{Type: "note", Data: op.JSON(`{"a":"` + strings.Repeat("x", 250_000) + `"}`)}
	oldest := testkit.Do(p.t, byAlice, objects.Create.Call, large)
	for range 8 {
		p.update(testkit.Do(p.t, byAlice, objects.Create.Call, large).ID, string(large.Data))
	}
	steps := p.takeBack(p.alice, temporal.CreateInput{RequestID: "request-1", Partial: true})
	if len(steps) != 2 || len(steps[0].Denied) != 8 || p.get(oldest.ID).Lifecycle != objects.Tombstoned {
		t.Errorf("%+v", steps)
	}
}

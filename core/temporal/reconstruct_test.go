package temporal_test

import (
	"context"
	"encoding/json"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
)

// at is a Runner whose queries refer to a revision or time.
type at struct {
	op.Runner
	moment string
}

func (a at) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.At = a.moment
	return a.Runner.Run(ctx, &c)
}

// Reads an entity at every revision. A deleted entity is found without a state, and one that does
// not exist yet is not found.
func TestReconstruct(t *testing.T) {
	p := setUp(t)
	start := p.Engine.Published()
	o := p.newNote(`{"n":1}`)
	made := p.Engine.Published()
	p.update(o.ID, `{"n":2}`)
	changed := p.Engine.Published()
	testkit.Do(p.t, p.alice, objects.Delete.Call, objects.DeleteInput{ID: o.ID})
	gone := p.Engine.Published()
	testkit.Do(p.t, p.alice, objects.Restore.Call, objects.RestoreInput{ID: o.ID})
	in := temporal.ReconstructInput{Entity: "object", ID: string(o.ID)}
	for _, row := range []struct {
		revision       uint64
		found, deleted bool
		version        uint64
		data           string
	}{
		{start, false, false, 0, ""},
		{made, true, false, 1, `{"n":1}`},
		{changed, true, false, 2, `{"n":2}`},
		{gone, true, true, 2, ""},
		{p.Engine.Published(), true, false, 3, `{"n":2}`},
	} {
		got := testkit.Do(p.t, op.Runner(at{p.alice, strconv.FormatUint(row.revision, 10)}), temporal.Reconstruct.Call, in)
		if got.Found != row.found || got.Deleted != row.deleted || got.Version != row.version || data(t, got) != row.data || got.Revision != row.revision {
			t.Errorf("at %d: %+v", row.revision, got)
		}
	}
	all := testkit.Do(p.t, p.alice, temporal.HistoryAt.Call, temporal.HistoryAtInput{Entity: "object", ID: string(o.ID), Times: []string{
		strconv.FormatUint(changed, 10), "1990-01-01T00:00:00Z", strconv.FormatUint(made, 10),
	}})
	if len(all.Items) != 3 || data(t, all.Items[0]) != `{"n":2}` || all.Items[1].Found || data(t, all.Items[2]) != `{"n":1}` {
		t.Errorf("%+v", all)
	}
	for _, bad := range []string{"0", "99999", "2050-01-01T00:00:00Z", "yesterday", ""} {
		_, err := temporal.HistoryAt.Call(t.Context(), p.alice, temporal.HistoryAtInput{Entity: "object", ID: string(o.ID), Times: []string{bad}})
		testkit.ExpectCode(t, "at "+strconv.Quote(bad), err, fault.ValidationFailed)
	}
}

func data(t *testing.T, r temporal.Reconstructed) string {
	t.Helper()
	if r.State == nil {
		return ""
	}
	raw, err := json.Marshal(r.State.(map[string]any)["data"])
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// A time refers to the newest revision at or before it.
func TestReconstructAtATime(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	p.Clock.Advance(time.Hour)
	between := p.Clock.Now().UTC().Format(time.RFC3339)
	p.Clock.Advance(time.Hour)
	p.update(o.ID, `{"n":2}`)
	got := testkit.Do(p.t, op.Runner(at{p.alice, between}), temporal.Reconstruct.Call, temporal.ReconstructInput{Entity: "object", ID: string(o.ID)})
	if data(t, got) != `{"n":1}` || got.Version != 1 {
		t.Errorf("%+v", got)
	}
}

// Principals with access to an entity, and auditors, can see its history. For all others it does
// not exist. Each request is recorded in the audit trail.
func TestWhoMayReconstruct(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	team := testkit.Do(p.t, p.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"})
	in := temporal.ReconstructInput{Entity: "object", ID: string(o.ID)}
	for who, r := range map[string]op.Runner{"zoe": p.zoe, "bob": p.bob} {
		_, err := temporal.Reconstruct.Call(t.Context(), r, in)
		testkit.ExpectCode(t, who, err, fault.NotFound)
	}
	testkit.Do(p.t, p.alice, tenancy.Add.Call, tenancy.AddInput{ID: team.ID, PrincipalID: "bob"})
	shared := testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: team.ID, ObjectID: o.ID})
	before := p.size()
	testkit.Do(p.t, p.bob, temporal.Reconstruct.Call, in)
	testkit.Do(p.t, p.Admin(), temporal.Reconstruct.Call, in)
	if n := p.size() - before; n != 2 {
		t.Errorf("two looks left %d entries", n)
	}
	testkit.Do(p.t, p.alice, temporal.Reconstruct.Call, temporal.ReconstructInput{Entity: "projection", ID: string(shared.ID)})
	testkit.Do(p.t, p.alice, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: team.ID, ObjectID: o.ID})
	// The share has ended.
	_ = testkit.Fails(t, fault.NotFound, p.bob, temporal.Reconstruct.Call, in)
	many := temporal.ManyInput{Targets: []temporal.Thing{{Entity: "scope", ID: string(team.ID)}, {Entity: "object", ID: string(o.ID)}}}
	_ = testkit.Fails(t, fault.NotFound, p.bob, temporal.ReconstructMany.Call, many)
	if out := testkit.Do(p.t, p.alice, temporal.ReconstructMany.Call, many); len(out.Items) != 2 || out.Items[0].Entity != "scope" || data(t, out.Items[1]) != `{"n":1}` {
		t.Errorf("%+v", out)
	}
}

package temporal_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// A dry run names the rights that would change. With content_only there are none.
func TestDryRunNamesRights(t *testing.T) {
	p := setUp(t)
	scope, notes := p.shareNotes(3)
	var alice, bob op.Runner = within{p.alice, "request-1"}, within{p.bob, "request-1"}
	p.write(alice, notes[0], 1)
	testkit.Do(p.t, alice, objects.Transfer.Call, objects.TransferInput{ID: notes[1], OwnerID: "bob"})
	testkit.Do(p.t, alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "zoe", Role: tenancy.Viewer})
	testkit.Do(p.t, alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: p.newNote(`{}`).ID, Level: "write"})
	testkit.Do(p.t, bob, apikey.Create.Call, apikey.CreateInput{PrincipalID: "bob", Name: "second"})
	testkit.Do(p.t, bob, tenancy.Create.Call, tenancy.CreateInput{Name: "other"})
	for contentOnly, want := range map[bool][]string{
		true: nil,
		false: {
			"scope : active to none", "credential : active to none", "projection " + string(scope) + ": write to none",
			"membership zoe: viewer to none", "object bob: owner to none", "object alice: none to owner",
		},
	} {
		out := testkit.Do(p.t, p.bob, temporal.Create.Call, temporal.CreateInput{RequestID: "request-1", DryRun: true, ContentOnly: contentOnly})
		var got []string
		for _, r := range out.Rights {
			got = append(got, fmt.Sprintf("%s %s: %s to %s", r.Entity, r.HolderID, r.Before, r.After))
		}
		if d := cmp.Diff(want, got); d != "" || !out.Success {
			t.Errorf("content_only %v: %+v (-want +got):\n%s", contentOnly, out.Reasons, d)
		}
	}
}

// A rollback of content neither conflicts with a later transfer nor undoes it.
func TestContentOnlyKeepsTransfersInEffect(t *testing.T) {
	p := setUp(t)
	_, notes := p.shareNotes(1)
	first := p.one(func() { p.write(p.alice, notes[0], 1) })
	second := p.one(func() { p.write(p.alice, notes[0], 2) })
	transfer := p.one(func() {
		testkit.Do(p.t, p.alice, objects.Transfer.Call, objects.TransferInput{ID: notes[0], OwnerID: "bob"})
	})
	for i, row := range []struct {
		in   temporal.CreateInput
		code fault.Code
		data string
	}{
		{temporal.CreateInput{EntryID: first, ContentOnly: true}, fault.RollbackConflict, `{"n":2}`},
		{temporal.CreateInput{EntryID: second}, fault.RollbackConflict, `{"n":2}`},
		{temporal.CreateInput{EntryID: second, ContentOnly: true, Ranges: []temporal.Range{}}, fault.VersionConflict, `{"n":2}`},
		{temporal.CreateInput{EntryID: second, ContentOnly: true}, "", `{"n":1}`},
		{temporal.CreateInput{EntryID: transfer}, fault.RollbackConflict, `{"n":1}`},
		{temporal.CreateInput{EntryID: first}, fault.RollbackConflict, `{"n":1}`},
		{temporal.CreateInput{EntryID: first, ContentOnly: true}, "", `{"n":0}`},
	} {
		_, code := try(p, p.bob, row.in)
		if got := p.get(notes[0]); code != row.code || string(got.Data) != row.data || got.OwnerID != "bob" {
			t.Errorf("row %d: %q, %s of %s", i, code, got.Data, got.OwnerID)
		}
	}
	p.Verify()
}

// The rollback of a share is part of the object's history. Below feature level 7, commands have the
// results of earlier releases: the owner cannot name the entry as a cause, and dry runs list no rights.
func TestRollbackOfShareByLevel(t *testing.T) {
	for level, isNew := range map[uint64]bool{6: false, 7: true} {
		s := testkit.At(t, level)
		p := &testStore{Solo: s, t: t, alice: s.User("alice"), bob: s.User("bob")}
		note := p.newNote(`{}`).ID
		scope := testkit.Do(p.t, p.bob, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
		testkit.Do(p.t, p.bob, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "alice", Role: tenancy.Editor})
		testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: note})
		ended := p.one(func() {
			testkit.Do(p.t, p.bob, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: scope, ObjectID: note})
		})
		_, err := objects.Update.Call(t.Context(), because{p.alice, ended}, objects.UpdateInput{ID: note, Data: op.JSON(`{}`)})
		if c := testkit.CodeOf(t, err); (c == "") != isNew {
			t.Errorf("level %d: as a cause: %q", level, c)
		}
		if out := testkit.Do(p.t, p.alice, temporal.Create.Call, temporal.CreateInput{EntryID: ended, DryRun: true}); (out.Rights != nil) != isNew {
			t.Errorf("level %d: %+v", level, out)
		}
		p.undo(p.alice, ended)
		if page := testkit.Do(p.t, p.alice, audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: note, Action: "rollback"}}); len(page.Items) != 1 {
			t.Errorf("level %d: %d rollbacks in the history", level, len(page.Items))
		}
	}
}

// A selection does not reveal that an object is shared into a scope that the caller cannot see.
func TestSelectionByHiddenScope(t *testing.T) {
	p := setUp(t)
	scope, notes := p.shareNotes(1)
	hidden := testkit.Do(p.t, p.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "hidden"}).ID
	testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: hidden, ObjectID: notes[0]})
	p.write(p.bob, notes[0], 1)
	for id, want := range map[urn.ID]fault.Code{scope: "", hidden: fault.NotFound} {
		if _, got := try(p, p.bob, temporal.CreateInput{ActorID: "bob", Since: start, ScopeID: id, DryRun: true}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

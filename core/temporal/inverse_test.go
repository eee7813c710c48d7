package temporal_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// teamStore is a store in which alice shares a note with a scope that bob belongs to.
type teamStore struct {
	*testStore
	scope urn.ID
	note  objects.Object
	// The membership of bob and the projection of the note.
	member tenancy.Membership
	shared tenancy.Projection
}

func setUpTeam(t *testing.T) *teamStore {
	t.Helper()
	p := setUp(t)
	s := &teamStore{testStore: p, note: p.newNote(`{"n":1}`)}
	s.scope = testkit.Do(p.t, p.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	s.member = testkit.Do(p.t, p.alice, tenancy.Add.Call, tenancy.AddInput{ID: s.scope, PrincipalID: "bob", Role: tenancy.Editor})
	s.shared = testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: s.scope, ObjectID: s.note.ID, Level: "write"})
	return s
}

func (s *teamStore) archive(scope urn.ID) {
	s.t.Helper()
	testkit.Do(s.t, s.alice, tenancy.Archive.Call, tenancy.ScopeInput{ID: scope})
}

func (s *teamStore) removeBob() {
	s.t.Helper()
	testkit.Do(s.t, s.alice, tenancy.Remove.Call, tenancy.RemoveInput{ID: s.scope, PrincipalID: "bob"})
}

func (s *teamStore) unshare() {
	s.t.Helper()
	testkit.Do(s.t, s.alice, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: s.scope, ObjectID: s.note.ID})
}

// bobSees reports whether bob can read the note.
func (s *teamStore) bobSees() bool {
	s.t.Helper()
	return s.canRead(s.bob, s.note.ID)
}

func (s *teamStore) status() string {
	s.t.Helper()
	return testkit.Do(s.t, s.alice, tenancy.Get.Call, tenancy.ScopeInput{ID: s.scope}).Status
}

// Rolling back a projection, a membership, a freeze or an archived scope restores exactly that
// entity and does not change the object.
func TestB9OnlyThatThingReverts(t *testing.T) {
	s := setUpTeam(t)
	for _, row := range []struct {
		name string
		act  func()
		// sees is whether bob can read the note after the change. After the rollback it is
		// reversed, unless stays is set.
		sees, stays bool
	}{
		{"revoke of a projection", s.unshare, false, false},
		{"revoke of a membership", s.removeBob, false, false},
		{"freeze", func() { testkit.Do(s.t, s.alice, tenancy.Freeze.Call, tenancy.ScopeInput{ID: s.scope}) }, true, true},
		{"dissolve", func() { s.archive(s.scope) }, false, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			before, status := s.get(s.note.ID), s.status()
			entry := s.one(row.act)
			if s.bobSees() != row.sees {
				t.Error("the act has another effect")
			}
			out := s.undo(s.alice, entry)
			if len(out.RolledBack) != 1 || len(out.RollbackTraceIDs) != 1 {
				t.Errorf("%+v", out)
			}
			if s.bobSees() == row.sees != row.stays || s.status() != status {
				t.Errorf("bob sees %v, the scope is %s", s.bobSees(), s.status())
			}
			if after := s.get(s.note.ID); after.Version != before.Version || after.Lifecycle != before.Lifecycle {
				t.Errorf("the object became %+v", after)
			}
		})
	}
	// The opposite direction: an added projection, and a change of its level.
	other := s.newNote(`{}`)
	entry := s.one(func() {
		testkit.Do(s.t, s.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: s.scope, ObjectID: other.ID})
	})
	s.undo(s.alice, entry)
	if got := s.get(other.ID); got.Lifecycle != objects.Active || got.Version != 1 {
		t.Errorf("the object whose sharing was taken back is %+v", got)
	}
	_ = testkit.Fails(t, fault.NotFound, s.bob, objects.Get.Call, objects.GetInput{ID: other.ID})
	s.Verify()
}

// skipped is the expected result if a rollback changes nothing.
const skipped = fault.Code("skipped")

// overwrite is a rollback that later changes do not prevent.
var overwrite = temporal.CreateInput{Mode: temporal.Overwrite}

// inverse describes the rollback of one kind of change.
type inverse struct {
	name string
	act  func(s *teamStore)
	// against runs before the rollback.
	against func(s *teamStore)
	in      temporal.CreateInput
	as      func(s *teamStore) op.Runner
	want    fault.Code
	// check verifies the result.
	check func(s *teamStore) bool
}

var inverses = []inverse{
	{
		name: "object create", act: func(s *teamStore) { s.note = s.newNote(`{}`) },
		check: func(s *teamStore) bool { return s.get(s.note.ID).Lifecycle == objects.Tombstoned },
	},
	{
		name: "object create, deleted since", act: func(s *teamStore) { s.note = s.newNote(`{}`) }, in: overwrite, want: skipped,
		against: func(s *teamStore) {
			testkit.Do(s.t, s.alice, objects.Delete.Call, objects.DeleteInput{ID: s.note.ID})
		},
	},
	{
		name: "object update", act: func(s *teamStore) { s.update(s.note.ID, `{"n":2}`) },
		check: func(s *teamStore) bool { return string(s.get(s.note.ID).Data) == `{"n":1}` },
	},
	{
		name: "object update, updated since", act: func(s *teamStore) { s.update(s.note.ID, `{"n":2}`) }, want: fault.RollbackConflict,
		against: func(s *teamStore) { s.update(s.note.ID, `{"n":3}`) },
	},
	{
		name: "object update, updated since, overwritten", act: func(s *teamStore) { s.update(s.note.ID, `{"n":2}`) }, in: overwrite,
		against: func(s *teamStore) { s.update(s.note.ID, `{"n":3}`) },
		check:   func(s *teamStore) bool { return string(s.get(s.note.ID).Data) == `{"n":1}` },
	},
	{
		name: "object update, by an editor", act: func(s *teamStore) { s.update(s.note.ID, `{"n":2}`) }, want: fault.RollbackDenied,
		as: func(s *teamStore) op.Runner { return s.bob },
	},
	{
		name: "object delete", act: func(s *teamStore) {
			testkit.Do(s.t, s.alice, objects.Delete.Call, objects.DeleteInput{ID: s.note.ID})
		},
		check: func(s *teamStore) bool { return s.get(s.note.ID).Lifecycle == objects.Active && s.bobSees() },
	},
	{name: "projection revoke", act: (*teamStore).unshare, check: (*teamStore).bobSees},
	{
		name: "projection revoke, the scope archived since", act: (*teamStore).unshare, in: overwrite, want: fault.RollbackConflict,
		against: func(s *teamStore) { s.archive(s.scope) },
	},
	{
		name: "projection revoke, the object deleted since", act: (*teamStore).unshare, in: overwrite, want: fault.RollbackConflict,
		against: func(s *teamStore) {
			testkit.Do(s.t, s.alice, objects.Delete.Call, objects.DeleteInput{ID: s.note.ID})
		},
	},
	{name: "membership revoke", act: (*teamStore).removeBob, check: (*teamStore).bobSees},
	{
		name: "membership revoke, the scope archived since", act: (*teamStore).removeBob, in: overwrite, want: fault.RollbackConflict,
		against: func(s *teamStore) { s.archive(s.scope) },
	},
	{
		name: "membership add, the last owner's", want: fault.PreconditionFailed, as: func(s *teamStore) op.Runner { return s.bob },
		act: func(s *teamStore) {
			testkit.Do(s.t, s.alice, tenancy.Add.Call, tenancy.AddInput{ID: s.scope, PrincipalID: "bob", Role: tenancy.Owner})
		},
		against: func(s *teamStore) {
			testkit.Call(s.t, s.Admin(), op.Call{Op: "cluster.configure"}, `{"trust_all_users":true}`)
			testkit.Do(s.t, s.alice, tenancy.Leave.Call, tenancy.ScopeInput{ID: s.scope})
		},
	},
	{
		name: "scope create", act: func(s *teamStore) {
			s.scope = testkit.Do(s.t, s.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "x"}).ID
		},
		in: temporal.CreateInput{Cascade: true}, check: func(s *teamStore) bool { return s.status() == "archived" },
	},
	{
		name: "scope create, with a member since", act: func(s *teamStore) {
			s.scope = testkit.Do(s.t, s.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "x"}).ID
		},
		against: func(s *teamStore) {
			testkit.Do(s.t, s.alice, tenancy.Add.Call, tenancy.AddInput{ID: s.scope, PrincipalID: "bob"})
		}, want: fault.RollbackConflict,
	},
	{
		name: "scope create, with a scope below since", act: func(s *teamStore) {
			s.scope = testkit.Do(s.t, s.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "x"}).ID
		},
		against: func(s *teamStore) {
			testkit.Do(s.t, s.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "y", ParentID: s.scope})
		}, want: fault.RollbackConflict,
	},
	{name: "scope update", act: func(s *teamStore) {
		name := "renamed"
		testkit.Do(s.t, s.alice, tenancy.Update.Call, tenancy.UpdateInput{ID: s.scope, Name: &name})
	}, check: func(s *teamStore) bool {
		return testkit.Do(s.t, s.alice, tenancy.Get.Call, tenancy.ScopeInput{ID: s.scope}).Name == "team"
	}},
	{name: "scope dissolve", act: func(s *teamStore) { s.archive(s.scope) }, check: (*teamStore).bobSees},
	{name: "scope dissolve, by an editor", act: func(s *teamStore) { s.archive(s.scope) }, as: func(s *teamStore) op.Runner { return s.bob }, want: fault.RollbackDenied},
	{name: "dissolve below what was dissolved since", act: func(s *teamStore) {
		parent := s.scope
		s.scope = testkit.Do(s.t, s.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "below", ParentID: parent}).ID
		s.archive(s.scope)
	}, against: func(s *teamStore) {
		up := testkit.Do(s.t, s.alice, tenancy.Get.Call, tenancy.ScopeInput{ID: s.scope}).ParentID
		s.archive(*up)
	}, want: fault.RollbackConflict},
	{
		name: "principal create", act: func(s *teamStore) {
			testkit.Do(s.t, s.Admin(), identity.Create.Call, identity.CreateInput{ID: "new", Kind: identity.KindUser})
		},
		as:    func(s *teamStore) op.Runner { return s.Admin() },
		check: func(s *teamStore) bool { return s.lifecycle("new") == identity.Archived },
	},
	{
		name: "principal suspend", act: func(s *teamStore) {
			testkit.Do(s.t, s.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "bob"})
		},
		as:    func(s *teamStore) op.Runner { return s.Admin() },
		check: func(s *teamStore) bool { return s.lifecycle("bob") == identity.Active && s.bobSees() },
	},
	{
		name: "the last administrator", want: fault.PreconditionFailed, as: func(s *teamStore) op.Runner { return s.alice },
		act: func(s *teamStore) {
			testkit.Do(s.t, s.Admin(), identity.Permit.Call, identity.PermitInput{ID: "alice", Permission: op.Administer})
		},
		against: func(s *teamStore) {
			testkit.Do(s.t, s.alice, identity.Forbid.Call, identity.ForbidInput{ID: "root", Permission: op.Administer})
		},
	},
	{
		name: "principal suspend, by himself", act: func(s *teamStore) {
			testkit.Do(s.t, s.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "bob"})
		},
		want: fault.NotFound,
	},
}

// Tests the rollback of every kind of change, including the cases in which it is rejected.
func TestInverseTable(t *testing.T) {
	for _, row := range inverses {
		t.Run(row.name, func(t *testing.T) {
			s := setUpTeam(t)
			entry := s.left(func() { row.act(s) })
			if row.against != nil {
				row.against(s)
			}
			as := s.alice
			if row.as != nil {
				as = row.as(s)
			}
			in := row.in
			in.EntryID = s.about(entry)
			out, got := try(s.testStore, as, in)
			if got == "" && len(out.Skipped) > 0 && len(out.RolledBack) == 0 {
				got = skipped
			}
			if got != row.want {
				t.Fatalf("%q, want %q (%+v)", got, row.want, out)
			}
			if row.check != nil && !row.check(s) {
				t.Errorf("it did not come back: %+v", out)
			}
		})
	}
}

// about returns the last of the given entries that is the first of its command.
func (s *teamStore) about(entries []urn.ID) (id urn.ID) {
	s.look(func(v state.View) {
		for _, e := range entries {
			if entry := entryOf(s.t, v, e); entry.ParentTraceID == "" {
				id = e
			}
		}
	})
	return id
}

func (s *teamStore) lifecycle(id urn.ID) (lifecycle string) {
	s.look(func(v state.View) {
		p, _ := identity.Find(v, id)
		lifecycle = p.Lifecycle
	})
	return lifecycle
}

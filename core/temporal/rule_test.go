package temporal_test

import (
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// deny creates a rule that denies an action and binds it.
func (p *testStore) deny(action, targetType string, target urn.ID) (rule, bound urn.ID) {
	p.t.Helper()
	r := testkit.Do(p.t, p.Admin(), rules.Create.Call, rules.CreateInput{
		Name: "no " + action, Type: "constraint", Effect: rules.Deny, Conditions: op.JSON(`{"action":"` + action + `"}`),
	})
	bound = p.one(func() {
		testkit.Do(p.t, p.Admin(), rules.Bind.Call, rules.BindInput{ID: r.ID, TargetType: targetType, TargetID: string(target)})
	})
	return r.ID, bound
}

// A rule that denies rollbacks also applies to the owner and to administrators, for every form of
// the request. The audit trail names the rule.
func TestRulesConstrainRollbacks(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	change := p.one(func() { p.update(o.ID, `{"n":2}`) })
	rule, _ := p.deny("rollback", rules.TargetObject, o.ID)
	for name, in := range map[string]temporal.CreateInput{
		"an entry":  {EntryID: change},
		"a cascade": {EntryID: change, Cascade: true},
		"partial":   {EntryID: change, Partial: true},
		"a time":    {Target: string(o.ID), At: "1"},
	} {
		before := p.size()
		if _, c := try(p, p.alice, in); c != fault.RollbackDenied || p.size() != before+1 {
			t.Errorf("%s: %q, and %d entries", name, c, p.size()-before)
		}
		p.look(func(v state.View) {
			if e := lastEntry(t, v); e.Action != "access_check" || e.Outcome != "denied" || e.TargetID != o.ID {
				t.Errorf("%s leaves %+v", name, e)
			}
		})
	}
	out := testkit.Do(p.t, p.alice, temporal.Create.Call, temporal.CreateInput{EntryID: change, DryRun: true})
	if out.Success || len(out.WouldDeny) != 1 || len(out.Reasons) != 1 || out.Reasons[0].Code != string(fault.RollbackDenied) {
		t.Errorf("%+v", out)
	}
	testkit.Do(p.t, p.Admin(), rules.Archive.Call, rules.RuleInput{ID: rule})
	p.undo(p.alice, change)
	// A principal with a permission but no level on the entity, to which the rule is bound.
	suspended := p.one(func() { testkit.Do(p.t, p.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "zoe"}) })
	p.deny("rollback", rules.TargetPrincipal, "root")
	_ = testkit.Fails(t, fault.PermissionDenied, p.Admin(), temporal.Create.Call, temporal.CreateInput{EntryID: suspended})
}

// Changes, bindings and the archiving of rules can be rolled back. This takes effect immediately
// and does not change objects.
func TestB9RuleChanges(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	reads := func() bool { return p.canRead(p.alice, o.ID) }
	rule, bound := p.deny("read", rules.TargetObject, o.ID)
	if reads() {
		t.Fatal("the rule denies nothing")
	}
	testkit.Do(p.t, p.Admin(), temporal.Create.Call, temporal.CreateInput{EntryID: bound, DryRun: true})
	if reads() {
		t.Fatal("a dry run takes the rule off")
	}
	undo := func(entry urn.ID, want bool) {
		t.Helper()
		p.undo(p.Admin(), entry)
		if reads() != want {
			t.Errorf("alice reads: %v", !want)
		}
	}
	undo(p.one(func() { testkit.Do(p.t, p.Admin(), rules.Archive.Call, rules.RuleInput{ID: rule}) }), false)
	undo(p.one(func() {
		testkit.Do(p.t, p.Admin(), rules.Update.Call, rules.UpdateInput{ID: rule, Effect: rules.Allow})
	}), false)
	undo(p.one(func() {
		testkit.Do(p.t, p.Admin(), rules.Unbind.Call, rules.UnbindInput{ID: rule, TargetType: rules.TargetObject, TargetID: string(o.ID)})
	}), false)
	undo(bound, true)
	if got := p.get(o.ID); got.Version != 1 {
		t.Errorf("%+v", got)
	}
	p.Verify()
}

// The principal that received an ownership can return it, unless the previous owner can no longer
// own objects.
func TestOwnershipGoesBack(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	given := p.one(func() {
		testkit.Do(p.t, p.alice, objects.Transfer.Call, objects.TransferInput{ID: o.ID, OwnerID: "bob"})
	})
	if _, c := try(p, p.alice, temporal.CreateInput{EntryID: given}); c != fault.NotFound && c != fault.RollbackDenied {
		t.Errorf("alice takes back what she gave: %q", c)
	}
	testkit.Do(p.t, p.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "alice"})
	// The former owner is suspended.
	_ = testkit.Fails(t, fault.PreconditionFailed, p.bob, temporal.Create.Call, temporal.CreateInput{EntryID: given})
	testkit.Do(p.t, p.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "alice"})
	p.undo(p.bob, given)
	if got := p.get(o.ID); got.OwnerID != "alice" {
		t.Errorf("%+v", got)
	}
}

// lastEntry returns the newest audit entry.
func lastEntry(t *testing.T, v state.View) *chain.Entry {
	t.Helper()
	e, ok := audit.EntryAt(v, audit.SizeAt(v, v.Revision()))
	if !ok {
		t.Fatal("the trail is empty")
	}
	return e
}

// A rule on a scope applies to everything in it, even if the right to roll back comes from
// elsewhere.
func TestRulesOfAScopeHoldForItsShares(t *testing.T) {
	p := setUp(t)
	team := testkit.Do(p.t, p.bob, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(p.t, p.bob, tenancy.Add.Call, tenancy.AddInput{ID: team, PrincipalID: "alice", Role: tenancy.Editor})
	o := p.newNote(`{"n":1}`)
	shared := p.one(func() { testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: o.ID}) })
	rule, _ := p.deny("rollback", rules.TargetScope, team)
	for name, as := range map[string]op.Runner{"object owner": p.alice, "scope owner": p.bob} {
		_, err := temporal.Create.Call(t.Context(), as, temporal.CreateInput{EntryID: shared})
		testkit.ExpectCode(t, name, err, fault.RollbackDenied)
	}
	testkit.Do(p.t, p.Admin(), rules.Archive.Call, rules.RuleInput{ID: rule})
	p.undo(p.alice, shared)
}

// A rollback can't share something that a frozen scope prevents an editor from sharing.
func TestFrozenScopesTakeNothingBackIn(t *testing.T) {
	p := setUp(t)
	team := testkit.Do(p.t, p.bob, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(p.t, p.bob, tenancy.Add.Call, tenancy.AddInput{ID: team, PrincipalID: "alice", Role: tenancy.Editor})
	o := p.newNote(`{"n":1}`)
	testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: o.ID})
	ended := p.one(func() {
		testkit.Do(p.t, p.alice, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: team, ObjectID: o.ID})
	})
	testkit.Do(p.t, p.bob, tenancy.Freeze.Call, tenancy.ScopeInput{ID: team})
	_ = testkit.Fails(t, fault.ScopeFrozen, p.alice, temporal.Create.Call, temporal.CreateInput{EntryID: ended})
	testkit.Do(p.t, p.bob, tenancy.Unfreeze.Call, tenancy.ScopeInput{ID: team})
	p.undo(p.alice, ended)
}

// Rules on an object also apply to its shares.
func TestRulesOfAnObjectHoldForItsShares(t *testing.T) {
	p := setUp(t)
	team := testkit.Do(p.t, p.bob, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(p.t, p.bob, tenancy.Add.Call, tenancy.AddInput{ID: team, PrincipalID: "alice", Role: tenancy.Editor})
	o := p.newNote(`{"n":1}`)
	share := testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: o.ID}).ID
	shared := p.one(func() {
		testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: o.ID, Level: "write"})
	})
	rule, _ := p.deny("rollback", rules.TargetObject, o.ID)
	// The owner of the scope cannot roll back the share.
	_ = testkit.Fails(t, fault.RollbackDenied, p.bob, temporal.Create.Call, temporal.CreateInput{EntryID: shared})
	testkit.Do(p.t, p.Admin(), rules.Archive.Call, rules.RuleInput{ID: rule})
	in := temporal.ReconstructInput{Entity: "projection", ID: string(share)}
	testkit.Do(p.t, p.bob, temporal.Reconstruct.Call, in)
	p.deny("read", rules.TargetObject, o.ID)
	// The share of a hidden object is hidden too.
	_ = testkit.Fails(t, fault.NotFound, p.bob, temporal.Reconstruct.Call, in)
}

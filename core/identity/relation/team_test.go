package relation_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOnlyActiveMembersJoinTeamsOfAnOpenOrganization(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		change func(c *company)
		want   fault.Code
	}{
		"an active member": {func(*company) {}, ""},
		"a suspended member": {
			func(c *company) { c.Call(c.ann, "membership.suspend", `{"id":%q}`, c.benIn) }, fault.PreconditionFailed,
		},
		"an expired member": {func(c *company) { c.Clock.Advance(time.Hour) }, fault.PreconditionFailed},
		"a former member": {
			func(c *company) { c.Call(c.ben, "scope.leave", `{"id":%q}`, c.org) }, fault.PreconditionFailed,
		},
		"a frozen organization": {func(c *company) { c.Call(c.ann, "org.freeze", `{"id":%q}`, c.org) }, fault.ScopeFrozen},
	} {
		t.Run(name, func(t *testing.T) {
			x := newCompany(t)
			in := relation.AddInput{ParentID: x.create("team"), ChildID: ben}

			c.change(x)

			_ = testkit.Fails(t, c.want, x.Admin(), relation.Add.Call, in)
		})
	}
}

func TestStatusOfARelationshipInATeam(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	want := func(lifecycle string) {
		t.Helper()
		testkit.EqualText(t, c.Call(c.Admin(), "relationship.get", `{"id":%q}`, c.benInTeam)["lifecycle"], lifecycle)
	}

	c.Call(c.Admin(), "org.suspend", `{"id":%q}`, c.org)
	want(identity.Suspended)

	c.Call(c.Admin(), "org.reinstate", `{"id":%q}`, c.org)
	want(identity.Active)

	c.Call(c.ann, "membership.suspend", `{"id":%q}`, c.benIn)
	want(identity.Suspended)
	testkit.EqualText(t, names(testkit.Do(t, c.Admin(), relation.Children.Call, relation.NearInput{ID: c.team})), "")
}

func TestRollbackReturnsNoSuspendedMemberToATeam(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	back := guard.Back(relation.EntityRelationship, c.benInTeam, c.Published())
	c.Call(c.cat, "relationship.remove", `{"id":%q}`, c.benInTeam)
	c.Call(c.ann, "membership.suspend", `{"id":%q}`, c.benIn)

	guard.Refused(t, fault.PreconditionFailed, "no active, accepted membership", c.ann, "rollback.create", back)
}

func TestRollbackKeepsAGroupWithMembersOfOthers(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		byOther, removed bool
		want             fault.Code
	}{
		"added by the creator":      {},
		"added by another":          {byOther: true, want: fault.RollbackConflict},
		"added by another, removed": {byOther: true, removed: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			adder := guard.Holder(s, dan, op.Administer)
			if !c.byOther {
				adder = s.Admin()
			}

			group := testkit.Call(t, s.Admin(), op.Call{Op: "principal.create", RequestID: "creation"}, `{"kind":"group"}`)["id"]
			id := s.Call(adder, "relationship.add", `{"parent_id":%q,"child_id":%q}`, group, dan)["id"]
			if c.removed {
				s.Call(adder, "relationship.remove", `{"id":%q}`, id)
			}

			_ = testkit.Fails(t, c.want, s.Admin(), temporal.Create.Call, temporal.CreateInput{RequestID: "creation"})
		})
	}
}

package exchange_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	employee  urn.ID = "usr_01890a5d0c1e7000a0000000000000f1"
	colleague urn.ID = "usr_01890a5d0c1e7000a0000000000000f2"
	team      urn.ID = "svc_01890a5d0c1e7000a0000000000000f3"
)

// sponsor is an employee that has sent a personal object. It is an editor of the outgoing scope by a group.
type sponsor struct {
	*side
	as                                         op.Runner
	object, inOrg, inScope, inTeam, otherInOrg urn.ID
}

func newSponsor(t *testing.T, a *side) *sponsor {
	t.Helper()
	s := &sponsor{side: a, as: a.Store.User(employee)}
	a.Store.User(colleague)
	testkit.Do(t, a.Store.Admin(), identity.Create.Call, identity.CreateInput{ID: team, Kind: relation.KindGroup})
	add := func(scope, id urn.ID, expires state.Time) urn.ID {
		return testkit.Must(a, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: id, Role: tenancy.Editor, ExpiresAt: expires}).ID
	}
	outgoing := a.Row().OutgoingScopeID()
	s.inOrg, s.otherInOrg = add(a.OrgID, team, 0), add(a.OrgID, colleague, 0)
	s.inScope = add(outgoing, team, state.Time(a.Store.Clock.Now().Add(time.Second).UnixMicro()))
	s.inTeam = testkit.Do(t, a.Store.Admin(), relation.Add.Call, relation.AddInput{ParentID: team, ChildID: employee}).ID
	s.object = testkit.Do(t, s.as, objects.Create.Call, objects.CreateInput{Type: "invoice", Data: op.JSON(`{"n":1}`)}).ID
	testkit.Do(t, s.as, tenancy.Project.Call, tenancy.ProjectInput{ID: outgoing, ObjectID: s.object})
	a.Send(s.object)
	return s
}

// concerns reports whether the leader starts a comparison after a change of an entity.
func (s *sponsor) concerns(entity string, id urn.ID) (yes bool) {
	c := s.Row()
	s.View(func(v *op.View) {
		if entity == op.EntityObject {
			yes = exchange.LostOwner(v, c, id, v.Time)
		} else {
			yes = exchange.ConcernsOwners(v, c, entity, id, v.Time)
		}
	})
	return yes
}

func TestPersonalObjectsLeaveWhileTheirOwnerMayShare(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(t *testing.T, s *sponsor) (entity string, id urn.ID){
		"removal": func(_ *testing.T, s *sponsor) (string, urn.ID) {
			testkit.Must(s.side, org.Remove.Call, org.MembershipInput{ID: s.inOrg})
			return tenancy.EntityMembership, s.inOrg
		},
		"suspended membership": func(_ *testing.T, s *sponsor) (string, urn.ID) {
			testkit.Must(s.side, org.SuspendMember.Call, org.MembershipInput{ID: s.inOrg})
			return tenancy.EntityMembership, s.inOrg
		},
		"demotion": func(_ *testing.T, s *sponsor) (string, urn.ID) {
			scope := s.Row().OutgoingScopeID()
			testkit.Must(s.side, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: team, Role: tenancy.Viewer})
			testkit.Must(s.side, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: scope, PrincipalID: team, Role: tenancy.Editor})
			return tenancy.EntityMembership, s.inScope
		},
		"expiry": func(_ *testing.T, s *sponsor) (string, urn.ID) {
			s.Store.Clock.Advance(time.Second)
			return tenancy.EntityMembership, s.inScope
		},
		"loss of the group": func(t *testing.T, s *sponsor) (string, urn.ID) {
			testkit.Do(t, s.Store.Admin(), relation.Remove.Call, relation.RemoveInput{ID: s.inTeam})
			return relation.EntityRelationship, s.inTeam
		},
		"suspended account": func(t *testing.T, s *sponsor) (string, urn.ID) {
			testkit.Do(t, s.Store.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: employee})
			return op.EntityPrincipal, employee
		},
		"transfer": func(t *testing.T, s *sponsor) (string, urn.ID) {
			testkit.Do(t, s.as, objects.Transfer.Call, objects.TransferInput{ID: s.object, OwnerID: colleague})
			return op.EntityObject, s.object
		},
		"transfer that an editor has not accepted": func(t *testing.T, s *sponsor) (string, urn.ID) {
			testkit.Do(t, s.as, objects.Transfer.Call, objects.TransferInput{ID: s.object, OwnerID: testkit.OrgOwner})
			return op.EntityObject, s.object
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := connectors.ForOrders(t)
			s := newSponsor(t, a)
			if len(b.Imports()) != 1 || len(a.Differences()) != 0 || s.concerns(tenancy.EntityMembership, s.otherInOrg) || s.concerns(op.EntityObject, s.object) {
				t.Fatal("the object must leave, regardless of other members")
			}

			if !s.concerns(lose(t, s)) {
				t.Error("the change starts no comparison")
			}

			a.Compare()
			if len(b.Imports()) != 0 {
				t.Error("the copy remains")
			}
		})
	}
}

func TestUpdateOfARemovedEmployeeDoesNotLeave(t *testing.T) {
	t.Parallel()
	a, b := connectors.ForOrders(t)
	s := newSponsor(t, a)
	testkit.Do(t, a.Store.Admin(), relation.Remove.Call, relation.RemoveInput{ID: s.inTeam})
	testkit.Do(t, s.as, objects.Update.Call, objects.UpdateInput{ID: s.object, Data: op.JSON(`{"n":2}`)})
	a.Send(s.object)
	if len(b.Imports()) != 0 {
		t.Errorf("the partner has %+v", b.Imports())
	}
	testkit.Do(t, a.Store.Admin(), relation.Add.Call, relation.AddInput{ParentID: team, ChildID: employee})
	a.Compare()
	if len(b.Imports()) != 1 {
		t.Error("the object is not sent again when its owner returns")
	}
}

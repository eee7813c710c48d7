package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

// unknown returns an ID that names nothing.
func unknown(prefix string) urn.ID { return urn.ID(prefix + "_01890a5d0c1e7000a0000000000000ff") }

// Other layers run handlers without their access rules, which refuse an unknown ID first.
func TestHandlersRefuseUnknownIDs(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	scope, id, una := unknown(urn.PrefixScope), unknown(urn.PrefixOrg), urn.ID(s.Names["una"])

	for _, c := range []struct {
		operation *op.Operation
		in        any
	}{
		{tenancy.Add.Operation, tenancy.AddInput{ID: scope, PrincipalID: una, Role: tenancy.Viewer}},
		{tenancy.Freeze.Operation, tenancy.ScopeInput{ID: scope}},
		{tenancy.LeaveScope.Operation, tenancy.ScopeInput{ID: scope}},
		{tenancy.Update.Operation, tenancy.UpdateInput{ID: scope}},
		{org.AddAuditor.Operation, org.AuditorInput{ID: id, UsrID: una}},
		{org.AddMember.Operation, org.AddMemberInput{ID: id, UsrID: una, Role: tenancy.Viewer}},
		{org.Adopt.Operation, org.AdoptInput{ID: id, ScopeID: id}},
		{org.SuspendMember.Operation, org.MembershipInput{ID: unknown(urn.PrefixMembership)}},
		{org.Transfer.Operation, org.TransferInput{
			ID: id, FromMemID: urn.ID(s.Names["una_mem"]), ToMemID: urn.ID(s.Names["ada_mem"]),
		}},
		{org.Update.Operation, org.UpdateInput{ID: id}},
		{invitation.Create.Operation, invitation.CreateInput{ID: id}},
		{setting.Delete.Operation, setting.KeyInput{ID: scope, Key: "theme"}},
	} {
		testkit.ExpectCode(t, c.operation.Name, s.Execute("una", c.operation, c.in), fault.NotFound)
	}
}

func TestRollbacksRefuseUnknownIDs(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)

	for entity, prefix := range map[string]string{"membership": "mem", "invitation": "inv", "setting": "pre"} {
		testkit.ExpectCode(t, entity, s.Revert("una", entity, unknown(prefix), 1), fault.NotFound)
	}
}

func TestUnknownIDsGrantNothing(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))
	id, una := unknown(urn.PrefixOrg), urn.ID(s.Names["una"])

	tenants.Inspect(t, s, "una", func(v *op.View) {
		testkit.ExpectCode(t, "CheckOwnership", tenancy.CheckOwnership(v, id, una, v.Time).ErrorOrNil(), fault.NotFound)
		testkit.ExpectCode(t, "CheckOpen", org.Organizations{}.CheckOpen(v, id).ErrorOrNil(), fault.NotFound)

		_, isGrant := tenancy.FindGrant(v, "nonsense")
		_, isTuple := tuple.Find(v, "nonsense")
		inStay := tuple.Row{SubjectID: una, ObjectID: urn.ID(s.Names["org"]), Stay: unknown(urn.PrefixMembership)}
		sent := invitation.Row{OrgID: id, Status: invitation.StatusPending, ExpiresAt: state.MaxTime}

		for what, granted := range map[string]bool{
			"a membership with a malformed ID":         isGrant,
			"a tuple with a malformed ID":              isTuple,
			"a tuple of an unknown stay":               inStay.InForce(v, v.Time),
			"an invitation to an unknown organization": sent.StatusAt(v, v.Time) != invitation.StatusRevoked,
			"the moderation of an unknown object":      tenancy.Moderates(v, una, unknown(urn.PrefixObject), v.Time, ""),
		} {
			if granted {
				t.Errorf("%s: got a grant, want none", what)
			}
		}
	})
}

package invitation_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// TestCascade checks invitations whose sender leaves, gets a lower role or returns: as stored
// by the command, and as derived later.
func TestCascade(t *testing.T) {
	const pending, revoked = invitation.StatusPending, invitation.StatusRevoked
	change := func(role tenancy.Role) func(y *invitationFixture, m urn.ID) {
		return func(y *invitationFixture, m urn.ID) {
			mustAs(y, host, org.ChangeRole, org.ChangeRoleInput{ID: m, NewRole: role})
		}
	}
	rows := []struct {
		name string
		// is is the role of the sender, and do changes their membership.
		is tenancy.Role
		do func(y *invitationFixture, m urn.ID)
		// Expected status of the invitations for an owner, an administrator and a member, and
		// who ended them.
		owner, admin, member string
		by                   urn.ID
	}{
		{"removed", tenancy.Admin, func(y *invitationFixture, m urn.ID) { mustAs(y, ann, org.Remove, org.MembershipInput{ID: m}) }, "", revoked, revoked, ann},
		{"removed through the scope", tenancy.Admin, func(y *invitationFixture, _ urn.ID) {
			mustAs(y, ann, tenancy.Remove, tenancy.RemoveInput{ID: y.org, PrincipalID: dan})
		}, "", revoked, revoked, ann},
		{"leaves", tenancy.Admin, func(y *invitationFixture, m urn.ID) { mustAs(y, dan, org.Leave, org.LeaveInput{ID: m}) }, "", revoked, revoked, dan},
		{"leaves as an owner", tenancy.Owner, func(y *invitationFixture, m urn.ID) {
			mustAs(y, dan, org.Leave, org.LeaveInput{ID: m, TransferTo: cyd})
		}, revoked, revoked, revoked, dan},
		{"comes down to an editor", tenancy.Admin, change(tenancy.Editor), "", revoked, revoked, host},
		{"comes down to an admin", tenancy.Owner, change(tenancy.Admin), revoked, pending, pending, host},
		{"goes up", tenancy.Admin, change(tenancy.Owner), "", pending, pending, ""},
		{"gives the ownership away", tenancy.Owner, func(y *invitationFixture, m urn.ID) {
			to := mustAs(y, host, tenancy.IsMember, tenancy.StandingInput{ID: y.org, PrincipalID: cyd}).Memberships[0].ID
			mustAs(y, dan, org.Transfer, org.TransferInput{ID: y.org, FromMemID: m, ToMemID: to, FromNewRole: tenancy.Admin})
		}, revoked, pending, pending, dan},
		{"is suspended", tenancy.Admin, func(y *invitationFixture, m urn.ID) { mustAs(y, ann, org.SuspendMember, org.MembershipInput{ID: m}) }, "", pending, pending, ""},
		{"is archived", tenancy.Admin, func(y *invitationFixture, _ urn.ID) {
			mustAs(y, chef, identity.Archive, identity.ArchiveInput{ID: dan})
		}, "", revoked, revoked, chef},
		{"comes back", tenancy.Admin, func(y *invitationFixture, m urn.ID) {
			mustAs(y, ann, org.Remove, org.MembershipInput{ID: m})
			mustAs(y, ann, org.AddMember, org.AddMemberInput{ID: y.org, UsrID: dan, Role: tenancy.Owner})
		}, "", revoked, revoked, ann},
		{"comes down and up", tenancy.Admin, func(y *invitationFixture, m urn.ID) {
			next := mustAs(y, host, org.ChangeRole, org.ChangeRoleInput{ID: m, NewRole: tenancy.Member})
			mustAs(y, host, org.ChangeRole, org.ChangeRoleInput{ID: next.ID, NewRole: tenancy.Admin})
		}, "", revoked, revoked, host},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			y := newInvitationFixture(t)
			m := y.join(dan, row.is)
			sent := map[tenancy.Role]string{tenancy.Owner: row.owner, tenancy.Admin: row.admin, tenancy.Member: row.member}
			ids := map[tenancy.Role]invitation.CreateOutput{}
			for role, status := range sent {
				if status != "" {
					ids[role] = y.invite(dan, invitation.CreateInput{Identifier: string(role) + "@x", Role: role})
				}
			}
			ofHost := y.invite(forUser(ann), invitation.CreateInput{Identifier: "other@x"})
			row.do(y, m)
			for role, i := range ids {
				got := y.get(i.ID)
				if got.Status != sent[role] {
					t.Errorf("the one to be %s is %s, want %s", role, got.Status, sent[role])
				}
				if got.Status == revoked && (got.TerminalBy == nil || *got.TerminalBy != row.by || got.TerminalAt == nil) {
					t.Errorf("the one to be %s was ended by %v, want %s", role, got.TerminalBy, row.by)
				}
				if _, err := y.accept("", i.ID, "", i.Token); sent[role] == revoked && testkit.CodeOf(t, err) != fault.InvitationNotPending {
					t.Errorf("the one to be %s is accepted: %v", role, err)
				}
			}
			if got := y.get(ofHost.ID); got.Status != pending {
				t.Errorf("another's is %s", got.Status)
			}
			y.Verify()
		})
	}
}

// Invitations of a suspended sender can be accepted after the suspension.
func TestSuspendedSenders(t *testing.T) {
	for name, both := range map[string][2]func(y *invitationFixture, m urn.ID){
		"the member": {
			func(y *invitationFixture, m urn.ID) { mustAs(y, ann, org.SuspendMember, org.MembershipInput{ID: m}) },
			func(y *invitationFixture, m urn.ID) { mustAs(y, ann, org.ReinstateMember, org.MembershipInput{ID: m}) },
		},
		"the principal": {
			func(y *invitationFixture, _ urn.ID) {
				mustAs(y, "root", identity.Suspend, identity.LifecycleInput{ID: dan})
			},
			func(y *invitationFixture, _ urn.ID) {
				mustAs(y, "root", identity.Resume, identity.LifecycleInput{ID: dan})
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			y := newInvitationFixture(t)
			m := y.join(dan, tenancy.Admin)
			i := y.invite(dan, invitation.CreateInput{Identifier: "a@x"})
			both[0](y, m)
			if _, err := y.accept("", i.ID, "", i.Token); testkit.CodeOf(t, err) != fault.PermissionDenied {
				t.Errorf("during the suspension: %v", err)
			}
			both[1](y, m)
			if _, err := y.accept("", i.ID, "", i.Token); err != nil {
				t.Errorf("afterwards: %v", err)
			}
		})
	}
}

// Invitations end exactly when the membership of their sender expires, whether it is marked or
// not.
func TestExpiredSenders(t *testing.T) {
	y := newInvitationFixture(t)
	ends := y.later(time.Hour)
	m := mustAs(y, ann, org.AddMember, org.AddMemberInput{ID: y.org, UsrID: dan, Role: tenancy.Admin, ExpiresAt: ends})
	i := y.invite(dan, invitation.CreateInput{ExpiresAt: y.later(2 * time.Hour)})
	y.Clock.Advance(time.Hour)
	check := func(when string) {
		t.Helper()
		if got := y.get(i.ID); got.Status != "revoked" || *got.TerminalAt != ends || got.TerminalBy != nil {
			t.Errorf("%s it is %+v", when, got)
		}
	}
	check("before it is noted")
	if _, err := y.accept("", i.ID, "", i.Token); testkit.CodeOf(t, err) != fault.InvitationNotPending {
		t.Errorf("accepted: %v", err)
	}
	y.System(tenancy.Expire.Operation, tenancy.ExpireInput{IDs: []urn.ID{m.ID}})
	check("after it is noted")
	y.Clock.Advance(time.Hour)
	y.System(invitation.Expire.Operation, invitation.ExpireInput{IDs: []urn.ID{i.ID}})
	check("after its own time")
	y.Verify()
}

// A member with many pending invitations can be removed, which ends all of them.
func TestManyInvitations(t *testing.T) {
	y := newInvitationFixture(t)
	m := y.join(dan, tenancy.Admin)
	const many = 230
	for n := range many {
		y.invite(dan, invitation.CreateInput{Identifier: strconv.Itoa(n)})
	}
	mustAs(y, ann, org.Remove, org.MembershipInput{ID: m})
	in := invitation.ListInput{ID: y.org, Status: "pending", Paging: op.Paging{Limit: op.MaxLimit}}
	if page := mustAs(y, ann, invitation.List, in); len(page.Items) != 0 || page.HasMore {
		t.Errorf("%d are pending", len(page.Items))
	}
	y.invite(ann, invitation.CreateInput{Identifier: strconv.Itoa(many - 1)})
	if page := mustAs(y, ann, invitation.List, in); len(page.Items) != 1 {
		t.Errorf("%d are pending, want the new one", len(page.Items))
	}
	y.Verify()
}

// A change of role is not slowed down by many invitations that stay valid.
func TestManyValidInvitations(t *testing.T) {
	t.Parallel()
	engine := &testkit.Walks{Engine: memdb.New()}
	y := newInvitationFixtureOn(t, engine)
	m := y.join(dan, tenancy.Owner)
	for n := range op.PageScan + 200 {
		y.invite(dan, invitation.CreateInput{Identifier: strconv.Itoa(n)})
	}
	before := engine.Steps
	mustAs(y, dan, org.ChangeRole, org.ChangeRoleInput{ID: m, NewRole: tenancy.Admin})
	if steps, most := engine.Steps-before, 3*op.PageScan+100; steps > most {
		t.Errorf("%d steps, want at most %d", steps, most)
	}
}

// Relationships from an invitation end with the stay, are suspended with it, and survive a
// change of role.
func TestGrantsEndWithTheStay(t *testing.T) {
	y := newInvitationFixture(t)
	mustAs(y, "root", identity.Permit, identity.PermitInput{ID: ann, Permission: op.WriteTuples})
	i := y.invite(ann, invitation.CreateInput{PreTuples: []invitation.PreTuple{{Relation: "reader", ObjectType: "doc", ObjectID: doc}}})
	out, err := y.accept(forUser(dan), i.ID, "dan@example.com", "")
	if err != nil {
		t.Fatal(err)
	}
	m := out.Membership.ID
	check := func(when string, want bool) {
		t.Helper()
		if got := y.holds(dan, "reader", doc); got != want {
			t.Errorf("%s: %v", when, got)
		}
	}
	check("accepted", true)
	mustAs(y, ann, org.SuspendMember, org.MembershipInput{ID: m})
	check("suspended", false)
	mustAs(y, ann, org.ReinstateMember, org.MembershipInput{ID: m})
	check("reinstated", true)
	m = mustAs(y, ann, org.ChangeRole, org.ChangeRoleInput{ID: m, NewRole: tenancy.Editor}).ID
	check("with another role", true)
	mustAs(y, host, org.Suspend, org.Input{ID: y.org})
	check("in a suspended organization", false)
	mustAs(y, host, org.Reinstate, org.Input{ID: y.org})
	mustAs(y, ann, org.Remove, org.MembershipInput{ID: m})
	check("removed", false)
	again := y.invite(ann, invitation.CreateInput{})
	if _, err := y.accept(forUser(dan), again.ID, "dan@example.com", ""); err != nil {
		t.Fatal(err)
	}
	check("back without it", false)
	if i := y.get(i.ID); i.Status != "accepted" {
		t.Errorf("the first invitation is %s", i.Status)
	}
	y.Verify()
}

// An administrator by a group can invite. The invitation can be accepted only while they still could.
func TestSenderByGroup(t *testing.T) {
	y := newInvitationFixture(t)
	group := mustAs(y, "root", identity.Create, identity.CreateInput{Kind: relation.KindGroup}).ID
	m := mustAs(y, ann, org.AddMember, org.AddMemberInput{ID: y.org, UsrID: group, Role: tenancy.Admin})
	join := relation.AddInput{ParentID: group, ChildID: cyd}
	joined := mustAs(y, "root", relation.Add, join)
	if _, err := doAs(y, cyd, invitation.Create, y.filled(invitation.CreateInput{Role: tenancy.Owner})); testkit.CodeOf(t, err) != fault.RoleHierarchy {
		t.Errorf("inviting an owner: %v", err)
	}
	first, second := y.invite(cyd, invitation.CreateInput{}), y.invite(cyd, invitation.CreateInput{Identifier: "eve@example.com"})
	mustAs(y, "root", relation.Remove, relation.RemoveInput{ID: joined.ID})
	if _, err := y.accept(forUser(dan), first.ID, "dan@example.com", ""); testkit.CodeOf(t, err) != fault.PermissionDenied {
		t.Errorf("the sender left the group: %v", err)
	}
	mustAs(y, "root", relation.Add, join)
	if _, err := y.accept(forUser(dan), first.ID, "dan@example.com", ""); err != nil {
		t.Errorf("the sender is in the group: %v", err)
	}
	mustAs(y, ann, org.ChangeRole, org.ChangeRoleInput{ID: m.ID, NewRole: tenancy.Member})
	if got := y.get(second.ID).Status; got != invitation.StatusRevoked {
		t.Errorf("the group lost its role, and the invitation is %s", got)
	}
}

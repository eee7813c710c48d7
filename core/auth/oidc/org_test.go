package oidc_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestChangeOfAddressKeepsProviders(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	h := newOrganization(t, s, bob)
	as, user, err := h.enter(t, "subject=1")
	testkit.ExpectCode(t, "the first login", err, "")
	signin.Person{Runner: as, Store: s}.MoveTo(signin.NewEmail)
	testkit.EqualText(t, len(signin.Recipients(t, s, mail.EmailChange)), 0)
	_, again, err := h.enter(t, "subject=1")
	testkit.ExpectCode(t, "the next login", err, "")
	testkit.EqualText(t, []any{again.ID, *again.Email}, []any{user.ID, signin.NewEmail})

	s.Call(h.owner, "mfa.require_of", params{"org_id": h.id, "required": true})
	s.Call(s.As(""), "auth.reset_password", signin.ResetRequest(s, signin.NewEmail))
	result := s.Call(s.As(""), "auth.login", params{"identifier": signin.NewEmail, "password": signin.NewPassword})["result"]
	testkit.EqualText(t, result, "mfa_enrollment_required")
}

const (
	bob     urn.ID = "usr_01890a5d0c1e7000a0000000000000b0"
	authEve urn.ID = "usr_01890a5d0c1e7000a0000000000000e0"
)

// organization is an organization with its own identity provider.
type organization struct {
	*testkit.Solo
	owner op.Runner
	id    urn.ID
}

func newOrganization(t *testing.T, s *testkit.Solo, owner urn.ID) organization {
	t.Helper()
	h := organization{Solo: s, owner: s.User(owner)}
	made, err := org.Create.Call(t.Context(), h.owner, org.CreateInput{})
	if err != nil {
		t.Fatal(err)
	}
	h.id = made.Org.ID
	if err := h.set(t, "create", oidc.Grant{Value: "writers", Role: "editor"}); err != nil {
		t.Fatal(err)
	}
	return h
}

func (h organization) set(t *testing.T, jit string, roles ...oidc.Grant) error {
	t.Helper()
	_, err := oidc.SetOf.Call(t.Context(), h.owner, oidc.SetOfInput{OrgID: h.id, Role: tenancy.Viewer, Settings: oidc.Settings{
		Issuer: "https://login.example", ClientID: "weir", Redirects: []string{"https://weir.example/back"}, JIT: jit, Claim: "groups", Roles: roles,
	}})
	return err
}

func (h organization) trust(t *testing.T, domains ...string) {
	t.Helper()
	if _, err := oidc.Trust.Call(t.Context(), h.Admin(), oidc.TrustInput{OrgID: h.id, Domains: domains}); err != nil {
		t.Fatal(err)
	}
}

func (h organization) back(t *testing.T, code string) oidc.Back {
	t.Helper()
	out, err := oidc.Start.Call(t.Context(), h.As(""), oidc.StartInput{Provider: h.id})
	if err != nil {
		t.Fatal(err)
	}
	return oidc.Back{Provider: h.id, State: out.State, Secret: out.Secret, Code: code}
}

// enter logs a user in with the provider.
func (h organization) enter(t *testing.T, code string) (op.Runner, auth.Profile, error) {
	t.Helper()
	in, err := oidc.Finish.Call(t.Context(), h.As(""), oidc.FinishInput{Back: h.back(t, code)})
	if err != nil {
		return nil, auth.Profile{}, err
	}
	me, err := auth.Me.Call(t.Context(), h.As(in.AccessToken), auth.MeInput{})
	return h.As(in.AccessToken), me, err
}

// Users of an organization's provider become members of that organization only, with the role
// from their claims while they have them.
func TestProvidersOfOrganizations(t *testing.T) {
	s := configured(t, asIs)
	in, err := finish(t, s, start(t, s), authAnn)
	testkit.ExpectCode(t, "by the cluster's", err, "")
	known, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "herself", err, "")
	h := newOrganization(t, s, bob)
	role := func(code string) tenancy.Role {
		t.Helper()
		_, me, err := h.enter(t, code)
		testkit.ExpectCode(t, code, err, "")
		if me.ID == known.ID || me.Verified || len(me.Tenants) != 1 || me.Tenants[0].ID != h.id {
			t.Errorf("%s is %+v", code, me)
		}
		return me.Tenants[0].Role
	}
	for _, row := range []struct {
		code string
		want tenancy.Role
	}{
		{authAnn, tenancy.Viewer}, {authAnn + "&groups=writers&groups=x", tenancy.Editor}, {authAnn + "&groups=writers", tenancy.Editor}, {authAnn + "&groups=admin", tenancy.Viewer},
	} {
		if got := role(row.code); got != row.want {
			t.Errorf("%s gives %s, want %s", row.code, got, row.want)
		}
	}
	for _, none := range []string{"owner", "auditor"} {
		testkit.ExpectCode(t, "to give "+none, h.set(t, "create", oidc.Grant{Value: "x", Role: none}), fault.ValidationFailed)
	}
	h.owner = s.User(authEve)
	testkit.ExpectCode(t, "to set the provider of another organization", h.set(t, "create"), fault.NotFound)
	s.Verify()
}

// Browsers require a name for a passkey, even if the user has no address.
func TestPasskeysOfUsersWithoutAnAddress(t *testing.T) {
	h := newOrganization(t, testkit.New(t), bob)
	she, _, err := h.enter(t, authAnn)
	testkit.ExpectCode(t, "to come", err, "")
	out, err := auth.EnrollKey.Call(t.Context(), she, auth.KeyInput{Passkey: true})
	testkit.ExpectCode(t, "add a passkey", err, "")
	if out.Options.User.Name == nil || *out.Options.User.Name != "user" {
		t.Errorf("she is called %v", out.Options.User.Name)
	}
}

// A role from claims remains one after a rollback: the next login without the claims removes
// it.
func TestRollbackKeepsRolesFromClaims(t *testing.T) {
	h := newOrganization(t, testkit.New(t), bob)
	_, me, err := h.enter(t, authAnn+"&groups=writers")
	testkit.ExpectCode(t, "to come", err, "")
	current := func() org.Membership {
		t.Helper()
		page, err := org.Members.Call(t.Context(), h.owner, org.MembersInput{ID: h.id, Status: tenancy.StatusActive})
		testkit.ExpectCode(t, "list", err, "")
		return page.Items[slices.IndexFunc(page.Items, func(m org.Membership) bool { return m.UsrID == me.ID })]
	}
	at := h.Clock.Now().Format(time.RFC3339Nano)
	h.Clock.Advance(time.Second)
	_, err = org.ChangeRole.Call(t.Context(), h.owner, org.ChangeRoleInput{ID: current().ID, NewRole: tenancy.Guest})
	testkit.ExpectCode(t, "change it by hand", err, "")
	_, err = temporal.Create.Call(t.Context(), h.owner, temporal.CreateInput{Target: string(current().ID), At: at})
	testkit.ExpectCode(t, "roll back", err, "")
	if current().Role != tenancy.Editor {
		t.Errorf("rolled back to %s", current().Role)
	}
	_, _, err = h.enter(t, authAnn)
	testkit.ExpectCode(t, "to come without", err, "")
	if current().Role != tenancy.Viewer {
		t.Errorf("without claims a %s", current().Role)
	}
	h.Verify()
}

// A cluster administrator can approve domains for an organization's provider and revoke the
// approval.
func TestTrustEnds(t *testing.T) {
	s := configured(t, asIs)
	in, err := finish(t, s, start(t, s), authAnn)
	testkit.ExpectCode(t, "by the cluster's", err, "")
	known, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "herself", err, "")
	h := newOrganization(t, s, bob)
	h.trust(t, "example.com")
	_, me, err := h.enter(t, authAnn)
	testkit.ExpectCode(t, "with trust", err, "")
	if me.ID != known.ID {
		t.Errorf("with trust she is %+v", me)
	}
	_, err = identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: known.ID, Name: "auditor"})
	testkit.ExpectCode(t, "a role of the cluster for who comes by an organization", err, fault.PreconditionFailed)
	h.trust(t)
	_, _, err = h.enter(t, authAnn)
	testkit.ExpectCode(t, "without", err, fault.PermissionDenied)
	_, me, err = h.enter(t, "subject=2&email=ann@example.com&verified=true")
	testkit.ExpectCode(t, "new user", err, "")
	if me.ID == known.ID || me.Verified {
		t.Errorf("without trust she is %+v", me)
	}
	s.Verify()
}

// A rollback restores a removed provider without its approvals.
func TestTrustIsNotRolledBack(t *testing.T) {
	h := newOrganization(t, testkit.New(t), bob)
	h.trust(t, "example.com")
	at := h.Clock.Now().Format(time.RFC3339Nano)
	h.Clock.Advance(time.Second)
	in := oidc.OfInput{OrgID: h.id}
	_, err := oidc.RemoveOf.Call(t.Context(), h.owner, in)
	testkit.ExpectCode(t, "remove", err, "")
	_, err = temporal.Create.Call(t.Context(), h.owner, temporal.CreateInput{Entity: oidc.Entity, Target: string(h.id), At: at})
	testkit.ExpectCode(t, "roll back", err, "")
	p, err := oidc.GetOf.Call(t.Context(), h.owner, in)
	testkit.ExpectCode(t, "look", err, "")
	if p.Issuer == "" || len(p.Domains) > 0 {
		t.Errorf("it came back as %+v", p)
	}
	h.Verify()
}

// Users with a permission in the cluster cannot log in with an organization's provider.
func TestAdministratorsAreRejected(t *testing.T) {
	s := configured(t, asIs)
	in, err := finish(t, s, start(t, s), authAnn)
	testkit.ExpectCode(t, "by the cluster's", err, "")
	known, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "herself", err, "")
	_, err = identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: known.ID, Name: "auditor"})
	testkit.ExpectCode(t, "a role", err, "")
	h := newOrganization(t, s, bob)
	h.trust(t, "example.com")
	_, _, err = h.enter(t, authAnn)
	testkit.ExpectCode(t, "an auditor", err, fault.PermissionDenied)
	s.Verify()
}

// An administrator of an organization cannot become its owner with a provider that claims the
// invited address.
func TestProviderCannotClaimInvitedOwner(t *testing.T) {
	h := newOrganization(t, testkit.New(t), bob)
	admin := h.User(authEve)
	_, err := org.AddMember.Call(t.Context(), h.owner, org.AddMemberInput{ID: h.id, UsrID: authEve, Role: tenancy.Admin})
	testkit.ExpectCode(t, "an administrator", err, "")
	invite := func(role tenancy.Role) urn.ID {
		t.Helper()
		i, err := invitation.Create.Call(t.Context(), h.owner, invitation.CreateInput{
			ID: h.id, Identifier: "ann@example.com", Role: role, ExpiresAt: state.Time(h.Clock.Now().Add(time.Hour).UnixMicro()),
		})
		testkit.ExpectCode(t, "invite", err, "")
		return i.ID
	}
	enter := func(i urn.ID) error {
		t.Helper()
		out, err := oidc.Start.Call(t.Context(), h.As(""), oidc.StartInput{Provider: h.id, Invitation: i})
		testkit.ExpectCode(t, "start", err, "")
		_, err = oidc.Finish.Call(t.Context(), h.As(""), oidc.FinishInput{Back: oidc.Back{Provider: h.id, State: out.State, Secret: out.Secret, Code: authAnn}})
		return err
	}
	owner, owned := invite(tenancy.Owner), h.owner
	h.owner = admin
	testkit.ExpectCode(t, "the administrator's provider", h.set(t, "invite"), "")
	testkit.ExpectCode(t, "as an owner", enter(owner), fault.PermissionDenied)
	h.owner = owned
	testkit.ExpectCode(t, "the owner's provider", h.set(t, "invite"), "")
	testkit.ExpectCode(t, "as an owner by that", enter(owner), "")
	h.Verify()
}

// An administrator of an organization cannot obtain relationships that the owner promised in an
// invitation.
func TestProviderCannotClaimRelationships(t *testing.T) {
	h := newOrganization(t, testkit.New(t), bob)
	admin := h.User(authEve)
	_, err := org.AddMember.Call(t.Context(), h.owner, org.AddMemberInput{ID: h.id, UsrID: authEve, Role: tenancy.Admin})
	testkit.ExpectCode(t, "an administrator", err, "")
	plan, err := objects.Create.Call(t.Context(), h.owner, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	testkit.ExpectCode(t, "a plan of the owner's own", err, "")
	i, err := invitation.Create.Call(t.Context(), h.owner, invitation.CreateInput{
		ID: h.id, Identifier: "ann@example.com", Role: tenancy.Member, ExpiresAt: state.Time(h.Clock.Now().Add(time.Hour).UnixMicro()),
		PreTuples: []invitation.PreTuple{{Relation: "editor", ObjectType: "obj", ObjectID: plan.ID}},
	})
	testkit.ExpectCode(t, "invite", err, "")
	enter := func() error {
		t.Helper()
		out, err := oidc.Start.Call(t.Context(), h.As(""), oidc.StartInput{Provider: h.id, Invitation: i.ID})
		testkit.ExpectCode(t, "start", err, "")
		in, err := oidc.Finish.Call(t.Context(), h.As(""), oidc.FinishInput{Back: oidc.Back{Provider: h.id, State: out.State, Secret: out.Secret, Code: authAnn}})
		if err != nil {
			return err
		}
		_, err = objects.Get.Call(t.Context(), h.As(in.AccessToken), objects.GetInput{ID: plan.ID})
		return err
	}
	owned := h.owner
	h.owner = admin
	testkit.ExpectCode(t, "the administrator's provider", h.set(t, "invite"), "")
	testkit.ExpectCode(t, "to the plan", enter(), fault.PermissionDenied)
	h.owner = owned
	testkit.ExpectCode(t, "the owner's provider", h.set(t, "invite"), "")
	testkit.ExpectCode(t, "to the plan by that", enter(), "")
	h.Verify()
}

// The operator of an organization's provider gets no access to another organization through
// users who accept its invitations.
func TestAccountsAreLimitedToTheOrganization(t *testing.T) {
	s := testkit.New(t)
	h, other := newOrganization(t, s, bob), newOrganization(t, s, authEve)
	she, _, err := h.enter(t, authAnn)
	testkit.ExpectCode(t, "to come", err, "")
	i, err := invitation.Create.Call(t.Context(), other.owner, invitation.CreateInput{
		ID: other.id, Identifier: "ann@example.com", Role: tenancy.Member, ExpiresAt: state.Time(s.Clock.Now().Add(time.Hour).UnixMicro()),
	})
	testkit.ExpectCode(t, "invite", err, "")
	address := "ann@example.com"
	_, err = invitation.Accept.Call(t.Context(), she, invitation.AcceptInput{ID: i.ID, Text: &address})
	testkit.ExpectCode(t, "to accept with an address that the provider alone vouches for", err, fault.IdentifierMismatch)
	s.Verify()
}

// Claims assign roles of the cluster only with the cluster's providers, only roles that the
// configuring administrator has, and remove them again.
func TestClaimsAssignRoles(t *testing.T) {
	s := configured(t, func(in *oidc.SetInput) {
		in.Claim, in.Roles = "groups", []oidc.Grant{{Value: "audit", Role: "auditor"}, {Value: "help", Role: "support"}}
	})
	roles := func(code string) []string {
		t.Helper()
		in, err := finish(t, s, start(t, s), code)
		testkit.ExpectCode(t, code, err, "")
		me, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
		testkit.ExpectCode(t, "own profile", err, "")
		return me.Roles
	}
	for _, row := range []struct {
		code string
		want []string
	}{
		{authAnn, []string{"user"}},
		{authAnn + "&groups=audit&groups=admin", []string{"auditor", "user"}},
		{authAnn + "&groups=help", []string{"support", "user"}},
		{authAnn, []string{"user"}},
	} {
		got := roles(row.code)
		slices.Sort(got)
		if !slices.Equal(got, row.want) {
			t.Errorf("%s gives %v, want %v", row.code, got, row.want)
		}
	}
	s.Verify()
}

// A restore that revokes all also ends the approvals of organizations' providers.
func TestRevokeAllRemovesOrgProviders(t *testing.T) {
	s := testkit.New(t)
	h := newOrganization(t, s, bob)
	away := h.back(t, "new")
	s.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)})
	_, err := oidc.Finish.Call(t.Context(), h.As(""), oidc.FinishInput{Back: away})
	testkit.ExpectCode(t, "who was on the way", err, fault.InvalidToken)
	_, err = oidc.Start.Call(t.Context(), h.As(""), oidc.StartInput{Provider: h.id})
	testkit.ExpectCode(t, "who sets out", err, fault.NotFound)
}

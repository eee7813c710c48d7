package oidc_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// refusesLogin checks that a login with the provider of the organization fails for a reason.
func (h organization) refusesLogin(t *testing.T, code fault.Code, reason, claims string) {
	t.Helper()
	guard.Refused(t, code, reason, h.As(""), "oidc.finish", oidc.FinishInput{Back: h.back(t, claims)})
}

// member logs a new user in, and returns the IDs of the user and of the membership.
func (h organization) member(t *testing.T, claims string) (user, membership urn.ID) {
	t.Helper()
	_, me, err := h.enter(t, claims)
	testkit.ExpectCode(t, "the first login", err, "")

	all := testkit.Do(t, h.owner, org.Members.Call, org.MembersInput{ID: h.id, Status: tenancy.StatusActive}).Items
	return me.ID, all[slices.IndexFunc(all, func(m org.Membership) bool { return m.UsrID == me.ID })].ID
}

// setByAdmin lets Eve, a new admin of the organization, configure its provider.
func (h organization) setByAdmin(t *testing.T, roles ...oidc.Grant) {
	t.Helper()
	h.owner = h.User(authEve)
	h.Call(h.Admin(), "org.add_member", org.AddMemberInput{ID: h.id, UsrID: authEve, Role: tenancy.Admin})
	testkit.ExpectCode(t, "the admin configures the provider", h.set(t, "create", roles...), "")
}

func TestProviderEndsWithItsOrganization(t *testing.T) {
	t.Parallel()

	for name, input := range map[string]string{
		"org.suspend": `{"id":%q}`, "org.revoke": `{"id":%q}`, "oidc.remove_of": `{"org_id":%q}`,
	} {
		t.Run(name, func(t *testing.T) {
			h := newOrganization(t, testkit.New(t), bob)
			h.member(t, authAnn)
			outsider := signin.SignUp(h.Solo, "outsider@example.com")
			login, link := h.back(t, authAnn), h.back(t, "subject=2")
			offered := func() int {
				in := oidc.ListLoginProvidersInput{OrgID: h.id}
				return len(testkit.Do(t, h.As(""), oidc.ListLoginProviders.Call, in).Providers)
			}
			testkit.EqualText(t, offered(), 1)

			h.Call(h.Admin(), name, input, h.id)

			testkit.EqualText(t, offered(), 0)
			h.Refused(fault.NotFound, h.As(""), "oidc.start", oidc.StartInput{Provider: h.id})
			h.Refused(fault.InvalidToken, h.As(""), "oidc.finish", oidc.FinishInput{Back: login})
			h.Refused(fault.InvalidToken, outsider, "oidc.link", oidc.LinkInput{Back: link})
			h.Refused(fault.NotFound, h.As(""), "oidc.logout", oidc.LogoutInput{Provider: h.id, Token: "1"})
		})
	}
}

func TestProviderReturnsWithItsOrganization(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	h.Call(h.Admin(), "org.suspend", `{"id":%q}`, h.id)
	testkit.ExpectCode(t, "configure while suspended", h.set(t, "create"), fault.OrgNotActive)

	h.Call(h.Admin(), "org.reinstate", `{"id":%q}`, h.id)
	h.member(t, authAnn)
}

func TestLoginEndsWithTheMembership(t *testing.T) {
	t.Parallel()

	for name, reason := range map[string]string{
		"membership.suspend":      "membership of the organization is suspended",
		"membership.admin_remove": "no longer a member",
	} {
		h := newOrganization(t, testkit.New(t), bob)
		_, membership := h.member(t, authAnn)

		h.Call(h.owner, name, `{"id":%q}`, membership)
		h.refusesLogin(t, fault.PermissionDenied, reason, authAnn)
	}
}

func TestProviderAddsNoMembersAfterItsAdministratorHasLeft(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	h.setByAdmin(t)
	h.member(t, authAnn)

	h.Call(h.owner, "scope.remove_member", tenancy.RemoveInput{ID: h.id, PrincipalID: authEve})
	h.refusesLogin(t, fault.PermissionDenied, "can no longer add members", "subject=2")
}

func TestClaimsEndWithTheRightsOfTheirAdministrator(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	in := oidc.SetInput{Name: "acme", Settings: settings()}
	in.Claim, in.Roles = "groups", []oidc.Grant{{Value: "audit", Role: "auditor"}}
	s.Call(guard.Holder(s, "eve", op.Administer), "oidc.set", in)
	login := func() auth.LoggedIn {
		out, err := finish(t, s, start(t, s), authAnn+"&groups=audit")
		testkit.ExpectCode(t, "log in", err, "")
		return out
	}

	first := s.As(login().AccessToken)
	testkit.EqualText(t, s.Call(first, "auth.me", `{}`)["roles"], "[user auditor]")

	s.Call(s.Admin(), "principal.suspend", `{"id":"eve"}`)
	testkit.EqualText(t, s.Call(s.As(login().AccessToken), "auth.me", `{}`)["roles"], "[user]")
	s.Refused(fault.SessionRevoked, first, "auth.me", `{}`)
}

func TestTrustEndsWithAChangeOfTheProvider(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		change func(in *oidc.SetOfInput)
		kept   bool
	}{
		"title":    {func(in *oidc.SetOfInput) { in.Title = "Other" }, true},
		"issuer":   {func(in *oidc.SetOfInput) { in.Issuer = "https://other.example" }, false},
		"client":   {func(in *oidc.SetOfInput) { in.ClientID = "other" }, false},
		"redirect": {func(in *oidc.SetOfInput) { in.Redirects = []string{"https://other.example/back"} }, false},
	} {
		h := newOrganization(t, testkit.New(t), bob)
		h.Call(h.Admin(), "oidc.trust", oidc.TrustInput{OrgID: h.id, Domains: []string{"example.com"}, Private: true})
		in := oidc.SetOfInput{OrgID: h.id, Settings: settings()}
		c.change(&in)

		if p := testkit.Do(t, h.owner, oidc.SetOf.Call, in); (p.Domains != nil) != c.kept || p.Private != c.kept {
			t.Errorf("after a change of the %s: got %+v, want the trust kept: %t", name, p, c.kept)
		}
	}
}

func TestLogChecksTheProviderAgain(t *testing.T) {
	t.Parallel()
	removing := func(s *testkit.Solo) {
		guard.Meanwhile(s, func() { s.Call(s.Admin(), "oidc.remove", `{"name":"acme"}`) })
	}

	s := configured(t, asIs)
	removing(s)
	s.Refused(fault.NotFound, s.As(""), "oidc.start", oidc.StartInput{Provider: "acme"})

	set(t, s, asIs)
	back := start(t, s)
	removing(s)
	_, err := finish(t, s, back, authAnn)
	testkit.ExpectCode(t, "a login whose provider is removed meanwhile", err, fault.InvalidToken)
}

func TestLoginEndsWithItsInvitation(t *testing.T) {
	t.Parallel()
	s := configured(t, func(in *oidc.SetInput) { in.JIT = "invite" })
	owner := s.User(bob)
	id := testkit.Do(t, owner, invitation.Create.Call, invitation.CreateInput{
		ID: signin.CreateOrg(t, owner), Identifier: signin.Email, Role: tenancy.Member, ExpiresAt: guard.In(s, time.Minute),
	}).ID
	out := testkit.Do(t, s.As(""), oidc.Start.Call, oidc.StartInput{Provider: "acme", Invitation: id})

	s.Clock.Advance(time.Minute)

	_, err := finish(t, s, oidc.Back{Provider: "acme", State: out.State, Secret: out.Secret}, authAnn)
	testkit.ExpectCode(t, "a login with an expired invitation", err, fault.InvitationExpired)
}

// slowLogouts are identity providers that run a function while they check a logout token.
type slowLogouts struct {
	oidc.IdentityProviders
	meanwhile func()
}

func (p slowLogouts) LogoutSubject(_ context.Context, _ oidc.Client, token string) (string, error) {
	p.meanwhile()
	return token, nil
}

func TestLogoutNeedsItsProvider(t *testing.T) {
	t.Parallel()
	s := configured(t, asIs)
	slow := slowLogouts{meanwhile: func() { s.Call(s.Admin(), "oidc.remove", `{"name":"acme"}`) }}
	s.Configure(func(c *gateway.Config) { op.Provide[oidc.IdentityProviders](c.Services, slow) })

	for _, provider := range []urn.ID{"unknown", "acme"} {
		s.Refused(fault.NotFound, s.As(""), "oidc.logout", oidc.LogoutInput{Provider: provider, Token: "1"})
	}
}

// The operator of a provider can sign any number of logout tokens, and each adds an audit entry.
func TestLogoutsWithoutASessionAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	owner := signin.SignUp(s, signin.Email)
	id := signin.CreateOrg(t, owner)
	s.Call(owner, "oidc.set_of", oidc.SetOfInput{OrgID: id, Settings: settings()})
	s.Call(s.Admin(), "cluster.configure", `{"max_write_bytes_per_hour":1}`)

	in := oidc.LogoutInput{Provider: id, Token: "1"}
	s.Call(s.As(""), "oidc.logout", in)
	s.Refused(fault.RateLimited, s.As(""), "oidc.logout", in)
}

func TestRevokeAllRemovesFewLargeProvidersInOneStep(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	large := slices.Repeat([]string{"https://weir.example/" + strings.Repeat("x", 2000)}, 16)
	for i := range 12 {
		set(t, s, func(in *oidc.SetInput) {
			in.Name = urn.ID(fmt.Sprint("p", i))
			in.Redirects = large
		})
	}

	var out auth.RevokedAll
	in := auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)}
	testkit.ExpectCode(t, "decode the output", op.Unmarshal(s.System(auth.RevokeAll.Operation, in), &out), "")

	if out.Next == "" {
		t.Error("one step has removed 12 providers of 32 kB, want a further step")
	}
}

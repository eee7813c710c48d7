package oidc_test

import (
	"context"
	"crypto/sha256"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// returning starts a login with the provider of the cluster, and returns its result for some claims.
func returning(t *testing.T, s *testkit.Solo, claims string) oidc.Back {
	t.Helper()
	back := start(t, s)
	back.Code = claims

	return back
}

func TestProviderTakesOverNoAccountByItsAddress(t *testing.T) {
	t.Parallel()
	s := configured(t, asIs)
	ann := signin.SignUp(s, signin.Email)

	guard.Refused(t, fault.IdentifierInUse, "and then link", s.As(""), "oidc.finish", returning(t, s, authAnn))

	// An authoritative provider must still have verified the address.
	set(t, s, func(in *oidc.SetInput) { in.Domains = []string{"example.com"} })
	for claims, want := range map[string]bool{"subject=2&email=ann@example.com": false, authAnn: true} {
		in, err := finish(t, s, start(t, s), claims)
		testkit.ExpectCode(t, claims, err, "")

		if got := string(signin.Self(t, s, in.AccessToken)) == ann.ID; got != want {
			t.Errorf("%s logs in as Ann: got %t, want %t", claims, got, want)
		}
	}
}

func TestLinksNeedARecentLoginAndAFreeAccount(t *testing.T) {
	t.Parallel()
	s := configured(t, asIs)
	ann, other := signin.SignUp(s, signin.Email), signin.SignUp(s, signin.NewEmail)
	s.Call(ann, "oidc.link", returning(t, s, "subject=1"))

	s.Refused(fault.AlreadyExists, other, "oidc.link", returning(t, s, "subject=1"))
	s.Refused(fault.NotFound, other, "oidc.unlink", `{"provider":"acme"}`)

	old := signin.OldSession(t, s)
	s.Refused(fault.StepUpRequired, old, "oidc.link", returning(t, s, "subject=2"))
	s.Refused(fault.StepUpRequired, old, "oidc.unlink", `{"provider":"acme"}`)
}

func TestUnlinkingEndsTheLogin(t *testing.T) {
	t.Parallel()
	s := configured(t, func(in *oidc.SetInput) { in.JIT = "off" })
	ann := signin.SignUp(s, signin.Email)
	s.Call(ann, "oidc.link", returning(t, s, "subject=1"))
	linked := s.As(s.Call(s.As(""), "oidc.finish", returning(t, s, "subject=1"))["access_token"].(string))

	s.Call(ann, "oidc.unlink", `{"provider":"acme"}`)

	s.Refused(fault.SessionRevoked, linked, "auth.me", `{}`)
	guard.Refused(t, fault.PermissionDenied, "no user is linked", s.As(""), "oidc.finish", returning(t, s, "subject=1"))
}

func TestPrivilegedUsersAndProvidersOfOrganizationsStayApart(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	admin, ann := signin.SignUp(h.Solo, "admin@example.com"), signin.SignUp(h.Solo, signin.Email)
	h.Call(h.Admin(), "principal.permit", `{"id":%q,"permission":"ops.read"}`, admin.ID)

	h.Refused(fault.PermissionDenied, admin, "oidc.link", h.back(t, "subject=1"))

	h.Call(ann, "oidc.link", h.back(t, "subject=1"))
	h.Refused(fault.PreconditionFailed, h.Admin(), "principal.permit", `{"id":%q,"permission":"ops.read"}`, ann.ID)

	set(t, h.Solo, func(in *oidc.SetInput) {
		in.Claim, in.Roles = "groups", []oidc.Grant{{Value: "audit", Role: "auditor"}}
	})
	h.Call(ann, "oidc.link", returning(t, h.Solo, "subject=1"))
	h.Call(h.As(""), "oidc.finish", returning(t, h.Solo, "subject=1&groups=audit"))
	testkit.EqualText(t, h.Call(ann, "auth.me", `{}`)["roles"], "[user]")
}

func TestLoginBelongsToOneProvider(t *testing.T) {
	t.Parallel()
	s := configured(t, asIs)
	set(t, s, func(in *oidc.SetInput) { in.Name = "other" })
	back := returning(t, s, authAnn)
	back.Provider = "other"

	s.Refused(fault.InvalidToken, s.As(""), "oidc.finish", back)
	guard.Refused(t, fault.ValidationFailed, "/redirect_uri", s.As(""), "oidc.start",
		oidc.StartInput{Provider: "acme", Redirect: "https://other.example/back"})

	// An entry without a subject has not passed the provider.
	unverified := oidc.Back{Provider: "acme", Request: sha256.Sum256([]byte(back.State))}
	err := guard.Apply(t, s, s.Root, "oidc.finish", oidc.FinishInput{Back: unverified})
	testkit.ExpectCode(t, "an entry without a subject", err, fault.InvalidToken)
}

func TestNewUsersNeedTheirOwnInvitation(t *testing.T) {
	t.Parallel()
	s := configured(t, func(in *oidc.SetInput) { in.JIT = "invite" })
	h, other := newOrganization(t, s, bob), newOrganization(t, s, authEve)
	id := testkit.Do(t, h.owner, invitation.Create.Call, invitation.CreateInput{
		ID: h.id, Identifier: signin.Email, Role: tenancy.Member, ExpiresAt: guard.In(s, time.Hour),
	}).ID
	invited := func(provider urn.ID, claims string) oidc.Back {
		out := testkit.Do(t, s.As(""), oidc.Start.Call, oidc.StartInput{Provider: provider, Invitation: id})
		return oidc.Back{Provider: provider, State: out.State, Secret: out.Secret, Code: claims}
	}

	guard.Refused(t, fault.PermissionDenied, "need an invitation", s.As(""), "oidc.finish", returning(t, s, authAnn))
	guard.Refused(t, fault.IdentifierMismatch, "another organization", s.As(""), "oidc.finish", invited(other.id, authAnn))

	for _, claims := range []string{"subject=1&email=ann@example.com", "subject=1&email=eve@example.com&verified=true"} {
		guard.Refused(t, fault.IdentifierMismatch, "has verified", s.As(""), "oidc.finish", invited("acme", claims))
	}

	s.Call(s.As(""), "oidc.finish", invited("acme", authAnn))
}

func TestFullOrganizationGetsNoMembers(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	testkit.Do(t, h.Admin(), quota.Set.Call, quota.SetInput{ID: h.id, Members: new(int64(1))})

	h.Refused(fault.QuotaExceeded, h.As(""), "oidc.finish", h.back(t, authAnn))
}

func TestAppNeedsAPasswordOrAnAddressAtEarlierLevels(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, 4)
	set(t, s, asIs)
	user := s.As(s.Call(s.As(""), "oidc.finish", returning(t, s, "subject=1"))["access_token"].(string))

	guard.Refused(t, fault.PreconditionFailed, "no e-mail address", user, "mfa.totp", `{}`)

	// Such a user could not comply with a policy.
	s.Call(s.Admin(), "mfa.require", `{"required":true}`)
	testkit.EqualText(t, s.Call(s.As(""), "oidc.finish", returning(t, s, "subject=1"))["result"], nil)
}

func TestLoginPolicyAppliesToUsersWhoLogIn(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	h := newOrganization(t, s, bob)
	linked, _ := h.member(t, "subject=1")
	withPassword := urn.ID(signin.SignUp(s, signin.NewEmail).ID)
	protected := urn.ID(signin.SignUp(s, signin.Email).ID)
	signin.Protect(t, s)

	for _, required := range []bool{false, true} {
		s.Call(h.owner, "mfa.require_of", params{"org_id": h.id, "required": required})

		for user, want := range map[urn.ID]bool{linked: required, withPassword: required, protected: false, bob: false} {
			script.View(func(v *op.View) {
				if got := oidc.FailsLoginPolicy(v, h.id, user, v.Time); got != want {
					t.Errorf("required %t: %s fails the policy: got %t, want %t", required, user, got, want)
				}
			})
		}
	}
}

func TestProvidersReportOutages(t *testing.T) {
	t.Parallel()
	s := configured(t, asIs)

	guard.ReportsOutages(t, s, "", "oidc.start", oidc.StartInput{Provider: "acme"})
	guard.ReportsOutages(t, s, "", "oidc.finish", oidc.FinishInput{Back: returning(t, s, authAnn)})
	guard.ReportsOutages(t, s, "", "oidc.logout", oidc.LogoutInput{Provider: "acme", Token: "1"})
}

// unsignedLogouts are identity providers that accept no logout token.
type unsignedLogouts struct{ oidc.IdentityProviders }

func (unsignedLogouts) LogoutSubject(_ context.Context, _ oidc.Client, token string) (string, error) {
	return token, fault.New(fault.InvalidToken, "the logout token has no valid signature")
}

func TestInvalidLogoutTokenEndsNoSession(t *testing.T) {
	t.Parallel()
	s := configured(t, asIs)
	user := s.As(s.Call(s.As(""), "oidc.finish", returning(t, s, authAnn))["access_token"].(string))
	s.Configure(func(c *gateway.Config) { op.Provide[oidc.IdentityProviders](c.Services, unsignedLogouts{}) })

	s.Refused(fault.InvalidToken, s.As(""), "oidc.logout", oidc.LogoutInput{Provider: "acme", Token: "1"})
	s.Call(user, "auth.me", `{}`)
}

package oidc_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func settings() oidc.Settings {
	return oidc.Settings{
		Issuer: "https://login.example", ClientID: "weir", Redirects: []string{"https://weir.example/back"}, JIT: "create",
	}
}

func TestIssuersMustBeSecure(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for _, issuer := range []string{
		"localhost", "https://", "https://login.example?x", "https://login.example#x", "https://a@login.example",
	} {
		in := oidc.SetInput{Name: "acme", Settings: settings()}
		in.Issuer = issuer
		guard.Refused(t, fault.ValidationFailed, "/issuer", s.Admin(), "oidc.set", in)
	}

	in := oidc.SetInput{Name: "acme", Settings: settings()}
	in.Redirects = []string{"https://weir.example/" + strings.Repeat("x", 2048)}
	guard.Refused(t, fault.ValidationFailed, "/redirect_uris", s.Admin(), "oidc.set", in)
}

func TestRolesOfProvidersAreChecked(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	granting := func(claim, role string) oidc.Settings {
		in := settings()
		in.Claim, in.Roles = claim, []oidc.Grant{{Value: "x", Role: role}}
		return in
	}

	for reason, in := range map[string]oidc.Settings{
		"/role_claim": granting("", "auditor"), "/roles/0/role": granting("groups", "unknown"),
	} {
		guard.Refused(t, fault.ValidationFailed, reason, h.Admin(), "oidc.set", oidc.SetInput{Name: "acme", Settings: in})
	}

	for _, in := range []oidc.SetOfInput{
		{OrgID: h.id, Settings: settings(), Role: tenancy.Owner},
		{OrgID: h.id, Settings: granting("groups", "unknown")},
	} {
		guard.Refused(t, fault.ValidationFailed, "must be admin, editor", h.owner, "oidc.set_of", in)
	}
}

func TestProviderVersionsAndLimit(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, configured(t, asIs), bob)
	stale := settings()
	stale.Version = 7

	h.Refused(fault.VersionConflict, h.Admin(), "oidc.set", oidc.SetInput{Name: "acme", Settings: stale})
	h.Refused(fault.VersionConflict, h.owner, "oidc.set_of", oidc.SetOfInput{OrgID: h.id, Settings: stale})

	for i := range 31 {
		set(t, h.Solo, func(in *oidc.SetInput) { in.Name = urn.ID(fmt.Sprint("p", i)) })
	}
	h.Refused(fault.LimitExceeded, h.Admin(), "oidc.set", oidc.SetInput{Name: "more", Settings: settings()})
}

func TestMissingProvidersAreNotFound(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	never := signin.CreateOrg(t, h.owner)
	h.Call(h.owner, "oidc.remove_of", oidc.OfInput{OrgID: h.id})

	for _, id := range []urn.ID{h.id, never} {
		h.Refused(fault.NotFound, h.owner, "oidc.get_of", oidc.OfInput{OrgID: id})
		h.Refused(fault.NotFound, h.Admin(), "oidc.trust", oidc.TrustInput{OrgID: id})
	}
	h.Refused(fault.NotFound, h.Admin(), "oidc.remove", `{"name":"unknown"}`)
}

func TestOnlyAdminsWithARecentLoginConfigureAProvider(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, testkit.New(t), bob)
	member, _, err := h.enter(t, "subject=1&groups=writers")
	testkit.ExpectCode(t, "the login of an editor", err, "")
	in := oidc.SetOfInput{OrgID: h.id, Settings: settings()}

	h.Refused(fault.PermissionDenied, member, "oidc.set_of", in)
	h.Refused(fault.PermissionDenied, member, "oidc.get_of", oidc.OfInput{OrgID: h.id})
	h.Refused(fault.PermissionDenied, member, "oidc.remove_of", oidc.OfInput{OrgID: h.id})

	in.OrgID = signin.CreateOrg(t, signin.SignUp(h.Solo, signin.Email))
	h.Refused(fault.StepUpRequired, signin.OldSession(t, h.Solo), "oidc.set_of", in)
}

func TestTemporaryAdministratorEnablesNoProvider(t *testing.T) {
	t.Parallel()
	h := newOrganization(t, configured(t, asIs), bob)
	temporary := guard.TemporaryAdmin(h.Solo)

	h.Refused(fault.PermissionDenied, temporary, "oidc.set", oidc.SetInput{Name: "other", Settings: settings()})
	h.Refused(fault.PermissionDenied, temporary, "oidc.trust", `{"org_id":%q,"authoritative_for":["example.com"]}`, h.id)
	h.Refused(fault.PermissionDenied, temporary, "oidc.trust", oidc.TrustInput{OrgID: h.id, Private: true})
	h.Refused(fault.ValidationFailed, h.Admin(), "oidc.trust", oidc.TrustInput{OrgID: h.id, Domains: []string{"a@b"}})

	back := guard.Back(oidc.Entity, "acme", h.Published())
	h.Call(temporary, "oidc.remove", `{"name":"acme"}`)
	h.Refused(fault.RollbackDenied, temporary, "rollback.create", back)

	h.Call(h.Admin(), "rollback.create", back)
	guard.Unchanged(t, h.Admin(), back)
}

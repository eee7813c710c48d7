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
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

type params = map[string]any

const authAnn = "subject=1&email=ann@example.com&verified=true"

// configured returns a store with an identity provider.
func configured(t *testing.T, change func(in *oidc.SetInput)) *testkit.Solo {
	t.Helper()
	s := testkit.New(t)
	set(t, s, change)
	return s
}

func set(t *testing.T, s *testkit.Solo, change func(in *oidc.SetInput)) {
	t.Helper()
	in := oidc.SetInput{Name: "acme", Settings: oidc.Settings{
		Issuer: "https://login.example", ClientID: "weir", Redirects: []string{"https://weir.example/back"}, JIT: "create",
	}}
	change(&in)
	if _, err := oidc.Set.Call(t.Context(), s.Admin(), in); err != nil {
		t.Fatal(err)
	}
}

func asIs(*oidc.SetInput) {}

func start(t *testing.T, s *testkit.Solo) oidc.Back {
	t.Helper()
	out, err := oidc.Start.Call(t.Context(), s.As(""), oidc.StartInput{Provider: "acme"})
	if err != nil {
		t.Fatal(err)
	}
	return oidc.Back{Provider: "acme", State: out.State, Secret: out.Secret}
}

func finish(t *testing.T, s *testkit.Solo, b oidc.Back, code string) (auth.LoggedIn, error) {
	t.Helper()
	b.Code = code
	return oidc.Finish.Call(t.Context(), s.As(""), oidc.FinishInput{Back: b})
}

// After a restore that revokes all, no provider works until an administrator configures it
// again.
func TestRevokeAllRemovesProviders(t *testing.T) {
	s := configured(t, asIs)
	away := start(t, s)
	s.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)})
	_, err := finish(t, s, away, authAnn)
	testkit.ExpectCode(t, "who was on the way", err, fault.InvalidToken)
	_, err = oidc.Start.Call(t.Context(), s.As(""), oidc.StartInput{Provider: "acme"})
	testkit.ExpectCode(t, "who sets out", err, fault.NotFound)
}

func TestCopyDoesNotUseTheProvidersOfItsOriginal(t *testing.T) {
	s := configured(t, asIs)
	away := start(t, s)
	s.Restore(true)
	_, err := finish(t, s, away, authAnn)
	testkit.ExpectCode(t, "a login from before the copy", err, fault.InvalidToken)
	_, err = oidc.Start.Call(t.Context(), s.As(""), oidc.StartInput{Provider: "acme"})
	testkit.ExpectCode(t, "a new login", err, fault.NotFound)
	offered, err := oidc.ListLoginProviders.Call(t.Context(), s.As(""), oidc.ListLoginProvidersInput{})
	if err != nil || len(offered.Providers) > 0 || s.Inherited()[0] != "identity-provider" {
		t.Errorf("got %v, %v, and %v are off", offered, err, s.Inherited())
	}
	set(t, s, asIs)
	if _, err := finish(t, s, start(t, s), authAnn); err != nil {
		t.Error(err)
	}
}

// A login returns from the provider once, before it expires, with its secret, and only if the
// configuration has not changed. Otherwise, nothing is added to the log.
func TestFinishIsChecked(t *testing.T) {
	s := configured(t, asIs)
	b, other := start(t, s), start(t, s)
	mixed := b
	mixed.Secret = other.Secret
	before := s.Length()
	_, err := finish(t, s, mixed, authAnn)
	testkit.ExpectCode(t, "with another's secret", err, fault.InvalidToken)
	_, err = finish(t, s, b, "x")
	testkit.ExpectCode(t, "unknown to the provider", err, fault.Unauthenticated)
	if n := s.Length() - before; n != 0 {
		t.Errorf("%d entries came of it", n)
	}
	_, err = finish(t, s, b, authAnn)
	testkit.ExpectCode(t, "as it should be", err, "")
	_, err = finish(t, s, b, authAnn)
	testkit.ExpectCode(t, "a second time", err, fault.InvalidToken)
	s.Clock.Advance(10 * time.Minute)
	_, err = finish(t, s, other, authAnn)
	testkit.ExpectCode(t, "too late", err, fault.InvalidToken)
	b = start(t, s)
	set(t, s, asIs)
	_, err = finish(t, s, b, authAnn)
	testkit.ExpectCode(t, "from a provider of before", err, fault.InvalidToken)
	s.Verify()
}

// The link to an external account ends when the user is archived.
func TestLinksOfArchivedUsers(t *testing.T) {
	s := configured(t, asIs)
	enter := func() (auth.LoggedIn, error) { return finish(t, s, start(t, s), authAnn) }
	me := func(in auth.LoggedIn) auth.Profile {
		t.Helper()
		who, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
		if err != nil {
			t.Fatal(err)
		}
		return who
	}
	first, err := enter()
	testkit.ExpectCode(t, "a new user", err, "")
	was := me(first)
	if _, err := identity.Suspend.Call(t.Context(), s.Admin(), identity.LifecycleInput{ID: was.ID}); err != nil {
		t.Fatal(err)
	}
	_, err = enter()
	testkit.ExpectCode(t, "one who is suspended", err, fault.AccountDisabled)
	if _, err := identity.Archive.Call(t.Context(), s.Admin(), identity.ArchiveInput{ID: was.ID}); err != nil {
		t.Fatal(err)
	}
	next, err := enter()
	testkit.ExpectCode(t, "one who is gone", err, "")
	if me(next).ID == was.ID {
		t.Error("the same user is back")
	}
	s.Verify()
}

// A logout at the provider ends all sessions that started there.
func TestBackChannelLogout(t *testing.T) {
	s := configured(t, asIs)
	in, err := finish(t, s, start(t, s), authAnn)
	testkit.ExpectCode(t, "to log in", err, "")
	logout := func(subject string) {
		t.Helper()
		if _, err := oidc.Logout.Call(t.Context(), s.As(""), oidc.LogoutInput{Provider: "acme", Token: subject}); err != nil {
			t.Fatal(err)
		}
	}
	logout("2")
	_, err = auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "after the logout of another user", err, "")
	logout("1")
	_, err = auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "afterwards", err, fault.SessionRevoked)
	s.Verify()
}

func TestProvidersAreChecked(t *testing.T) {
	s := testkit.New(t)
	for name, change := range map[string]func(in *oidc.SetInput){
		"name":              func(in *oidc.SetInput) { in.Name = "A b" },
		"issuer":            func(in *oidc.SetInput) { in.Issuer = "http://login.example" },
		"redirect_uris":     func(in *oidc.SetInput) { in.Redirects = []string{"https://ok.example/", "https://a@b.example/"} },
		"authoritative_for": func(in *oidc.SetInput) { in.Domains = []string{"@example.com"} },
		"scopes":            func(in *oidc.SetInput) { in.Scopes = []string{"email profile"} },
	} {
		in := oidc.SetInput{Name: "acme", Settings: oidc.Settings{
			Issuer: "https://login.example", ClientID: "weir", Redirects: []string{"http://127.0.0.1:8420/back"},
		}}
		change(&in)
		_, err := oidc.Set.Call(t.Context(), s.Admin(), in)
		f, ok := fault.Of(err)
		if !ok || len(f.Items) != 1 || f.Items[0].Pointer != "/"+name {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := oidc.Start.Call(t.Context(), s.As(""), oidc.StartInput{Provider: "acme"}); !fault.Is(err, fault.NotFound) {
		t.Error(err)
	}
}

// A user who was created with the token of an invitation does not block one whose address the
// provider has verified.
func TestUnverifiedAddressDoesNotBlockLogin(t *testing.T) {
	s := configured(t, asIs)
	bob := s.User("usr_01890a5d0c1e7000a0000000000000b0")
	made, err := org.Create.Call(t.Context(), bob, org.CreateInput{})
	testkit.ExpectCode(t, "an organization", err, "")
	i, err := invitation.Create.Call(t.Context(), bob, invitation.CreateInput{
		ID: made.Org.ID, Identifier: "ann@example.com", Role: tenancy.Member, ExpiresAt: state.Time(s.Clock.Now().Add(time.Hour).UnixMicro()),
	})
	testkit.ExpectCode(t, "invite", err, "")
	_, err = invitation.Accept.Call(t.Context(), s.As(""), invitation.AcceptInput{ID: i.ID, Token: &i.Token})
	testkit.ExpectCode(t, "accept", err, "")
	in, err := finish(t, s, start(t, s), authAnn)
	testkit.ExpectCode(t, "the owner", err, "")
	me, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "own profile", err, "")
	if !me.Verified || len(me.Tenants) != 0 {
		t.Errorf("the user is %+v", me)
	}
	s.Verify()
}

// A temporary administrator's provider assigns no roles that would outlast the administrator's
// own.
func TestClaimsOfTemporaryAdministrators(t *testing.T) {
	s := configured(t, asIs)
	eve := s.User("eve")
	give := func(until time.Duration) {
		t.Helper()
		in := identity.GiveRoleInput{ID: "eve", Name: role.Admin}
		if until != 0 {
			in.ExpiresAt = state.Time(s.Clock.Now().Add(until).UnixMicro())
		}
		_, err := identity.GiveRole.Call(t.Context(), s.Admin(), in)
		testkit.ExpectCode(t, "give the role", err, "")
	}
	give(0)
	_, err := oidc.Set.Call(t.Context(), eve, oidc.SetInput{Name: "acme", Settings: oidc.Settings{
		Issuer: "https://login.example", ClientID: "weir", Redirects: []string{"https://weir.example/back"}, JIT: "create",
		Claim: "groups", Roles: []oidc.Grant{{Value: "boss", Role: role.Admin}},
	}})
	testkit.ExpectCode(t, "set", err, "")
	for _, until := range []time.Duration{0, time.Hour} {
		give(until)
		in, err := finish(t, s, start(t, s), authAnn+"&groups=boss")
		testkit.ExpectCode(t, "come back", err, "")
		me, err := auth.Me.Call(t.Context(), s.As(in.AccessToken), auth.MeInput{})
		testkit.ExpectCode(t, "own profile", err, "")
		if slices.Contains(me.Roles, role.Admin) != (until == 0) {
			t.Errorf("administrator until %s: the roles are %v", until, me.Roles)
		}
	}
}

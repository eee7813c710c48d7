package session_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// An old session of an administrator cannot restore permissions by a rollback.
func TestRollbackRequiresRecentLogin(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	s.User("bob")
	permit := identity.PermitInput{ID: signin.UserID(t, s), Permission: op.Administer}
	_, err := identity.Permit.Call(t.Context(), s.Admin(), permit)
	testkit.ExpectCode(t, "make an administrator", err, "")
	_, err = role.Create.Call(t.Context(), s.Admin(), role.CreateInput{Name: "desk", Permissions: []op.Permission{op.ReadUsers}})
	testkit.ExpectCode(t, "make a role", err, "")
	_, err = identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: "bob", Name: "desk"})
	testkit.ExpectCode(t, "give it", err, "")
	then := s.Clock.Now().UTC().Format(time.RFC3339Nano)
	s.Clock.Advance(time.Second)
	_, err = identity.RevokeRole.Call(t.Context(), s.Admin(), identity.RevokeRoleInput{ID: "bob", Name: "desk"})
	testkit.ExpectCode(t, "take it", err, "")
	_, err = role.Archive.Call(t.Context(), s.Admin(), role.ArchiveInput{Name: "desk"})
	testkit.ExpectCode(t, "end it", err, "")

	in := signin.Login(t, s).Tokens
	for range 3 {
		s.Clock.Advance(14 * time.Minute)
		in, err = session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: in.RefreshToken})
		testkit.ExpectCode(t, "refresh", err, "")
	}
	fresh := signin.Login(t, s).Tokens
	for _, target := range []temporal.CreateInput{{Target: "desk", Entity: role.Entity, At: then}, {Target: "bob", Entity: op.EntityPrincipal, At: then}} {
		_, err = temporal.Create.Call(t.Context(), s.As(in.AccessToken), target)
		testkit.ExpectCode(t, "an old session brings back "+target.Target, err, fault.StepUpRequired)
		_, err = temporal.Create.Call(t.Context(), s.As(fresh.AccessToken), target)
		testkit.ExpectCode(t, "a new one", err, "")
	}
}

// Using a permission requires a recent login; access to one's own objects does not.
func TestPermissionsRequireRecentLogin(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	s.User("bob")
	_, err := identity.GiveRole.Call(t.Context(), s.Admin(), identity.GiveRoleInput{ID: signin.UserID(t, s), Name: role.Admin})
	testkit.ExpectCode(t, "make an administrator", err, "")
	in := signin.Login(t, s).Tokens
	for range 3 {
		s.Clock.Advance(14 * time.Minute)
		in, err = session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: in.RefreshToken})
		testkit.ExpectCode(t, "refresh", err, "")
	}

	old, fresh := s.As(in.AccessToken), s.As(signin.Login(t, s).AccessToken)
	for _, row := range []struct{ op, input string }{
		{"principal.suspend", `{"id":"bob"}`},
		{"principal.resume", `{"id":"bob"}`},
		{"principal.update", `{"id":"bob","display_name":"Robert"}`},
		{"oidc.set", `{"name":"acme","issuer":"https://login.example.com","client_id":"weir","redirect_uris":["https://weir.example.com/back"]}`},
		{"oidc.remove", `{"name":"acme"}`},
		{"mfa.require", `{"required":false}`},
		{"mfa.require_of", `{"org_id":"` + string(signin.CreateOrg(t, fresh)) + `","required":false}`},
	} {
		call := &op.Call{Op: row.op, Input: op.JSON(row.input)}
		_, err := old.Run(t.Context(), call)
		testkit.ExpectCode(t, row.op+" in an old session", err, fault.StepUpRequired)
		_, err = fresh.Run(t.Context(), call)
		testkit.ExpectCode(t, row.op+" in a new one", err, "")
	}

	name := "Ann"
	_, err = auth.UpdateMe.Call(t.Context(), old, auth.UpdateMeInput{DisplayName: &name})
	testkit.ExpectCode(t, "what is her own", err, "")
	made, err := registry.RegisterEntry.Call(t.Context(), fresh, registry.RegisterInput{Kind: "rule", Namespace: "ann", Name: "wave"})
	testkit.ExpectCode(t, "register an entry", err, "")
	then := s.Clock.Now().UTC().Format(time.RFC3339Nano)
	s.Clock.Advance(time.Second)
	_, err = registry.Update.Call(t.Context(), old, registry.UpdateInput{ID: made.ID, Tags: &[]string{"new"}})
	testkit.ExpectCode(t, "change it", err, "")
	_, err = temporal.Create.Call(t.Context(), old, temporal.CreateInput{Target: string(made.ID), Entity: registry.EntityEntry, At: then})
	testkit.ExpectCode(t, "take that back", err, "")
	s.Verify()
}

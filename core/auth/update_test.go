package auth_test

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// impersonator makes calls under an impersonation.
type impersonator struct {
	op.Runner
	id urn.ID
}

func (i impersonator) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Impersonation = i.id
	return i.Runner.Run(ctx, call)
}

func impersonating(t *testing.T, s *testkit.Solo, user string) op.Runner {
	t.Helper()
	started := s.Call(s.Admin(), "impersonation.start", params{"user_id": user, "reason": "a request for support", "mode": "write"})
	return impersonator{s.Admin(), urn.ID(started["id"].(string))}
}

func TestUpdateOfAPasswordIsAReset(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, host := signin.SignUp(s, signin.Email), s.As(s.Host("shop"))
	key := s.Call(ann, "key.create", params{"id": ann.ID, "name": "laptop"})["token"].(string)
	agent := s.Call(ann, "agent.create", params{"name": "helper"})["token"].(string)
	reset := signin.ResetRequest(s, signin.Email)
	for range 5 {
		s.Refused(fault.Unauthenticated, s.As(""), "auth.login", params{"identifier": signin.Email, "password": "wrong"})
	}
	s.Refused(fault.PasswordPolicy, host, "user.update", params{"id": ann.ID, "email": signin.NewEmail, "password": "short"})
	s.Refused(fault.ValidationFailed, host, "user.update", params{"id": ann.ID})
	testkit.EqualText(t, s.Call(host, "user.update", params{"id": ann.ID, "password": signin.NewPassword})["id"], ann.ID)

	s.Refused(fault.SessionRevoked, ann, "auth.me", params{})
	testkit.ExpectCode(t, "the key", signin.Me(s, key), fault.APIKeyInvalid)
	testkit.ExpectCode(t, "the agent", signin.Me(s, agent), fault.APIKeyInvalid)
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	testkit.EqualText(t, signin.Recipients(t, s, mail.AccountChanged), []string{signin.Email})

	query := params{"operation": "user.update"}
	entries := s.Call(signin.SignIn(s, signin.Email, signin.NewPassword), "audit.entries", query)["items"].([]any)
	if len(entries) != 1 || entries[0].(params)["actor_id"] != "shop" {
		t.Errorf("the user sees %v", entries)
	}
	testkit.EqualText(t, s.Call(signin.SignUp(s, "bob@example.com"), "audit.entries", query)["items"], []any{})
	s.Verify()
}

func TestUpdateOfAnAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, bob := signin.SignUp(s, signin.Email), signin.SignUp(s, "bob@example.com")
	reset := signin.ResetRequest(s, signin.Email)
	s.Refused(fault.IdentifierInUse, s.Admin(), "user.update", params{"id": ann.ID, "email": "Bob@example.com", "password": signin.NewPassword})
	for range 2 { // the second call changes nothing
		s.Call(s.Admin(), "user.update", params{"id": ann.ID, "email": signin.NewEmail})
	}
	testkit.EqualText(t, signin.Recipients(t, s, mail.AccountChanged), []string{signin.Email})
	testkit.EqualText(t, []any{ann.Address(), signin.SignIn(s, signin.NewEmail, signin.Password).ID}, []any{signin.NewEmail, ann.ID})
	testkit.EqualText(t, len(s.Call(ann, "audit.entries", params{"operation": "user.update"})["items"].([]any)), 2)
	s.Call(s.Admin(), "user.update", params{"id": bob.ID, "email": signin.Email})
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	s.Verify()
}

func TestUpdateOfUsersInOtherStates(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	id := s.Call(s.Admin(), "user.create", params{})["id"]
	s.Call(s.Admin(), "principal.suspend", params{"id": id})
	s.Call(s.Admin(), "user.update", params{"id": id, "email": signin.Email, "password": signin.Password})
	s.Refused(fault.AccountDisabled, s.As(""), "auth.login", params{"identifier": signin.Email, "password": signin.Password})
	s.Call(s.Admin(), "principal.resume", params{"id": id})
	testkit.EqualText(t, signin.SignIn(s, signin.Email, signin.Password).ID, id)
	s.Call(s.Admin(), "principal.archive", params{"id": id})
	s.Refused(fault.PrincipalInactive, s.Admin(), "user.update", params{"id": id, "email": signin.NewEmail})
	s.Refused(fault.NotFound, s.Admin(), "user.update", params{"id": "usr_01890a5d0c1e7000a0000000000000ff", "email": signin.NewEmail})
}

func TestCallersThatCannotUpdateUsers(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, admin, temporary := signin.SignUp(s, signin.Email), signin.SignUp(s, "admin@example.com"), signin.SignUp(s, "temporary@example.com")
	later := s.Clock.Now().Add(time.Hour)
	s.Call(s.Admin(), "principal.give_role", params{"id": admin.ID, "name": "admin"})
	s.Call(s.Admin(), "principal.give_role", params{"id": temporary.ID, "name": "admin", "expires_at": later})
	org := s.Call(admin, "org.create", params{})["org"].(params)["id"]
	keyOf := func(creator op.Runner, more params) op.Runner {
		return s.As(s.Call(creator, "key.create", changed(params{"id": admin.ID, "name": "key"}, more))["token"].(string))
	}

	hosted := s.For(s.Host("shop"), urn.ID(admin.ID))
	for name, c := range map[string]struct {
		as   op.Runner
		user string
		want fault.Code
	}{
		"the user":                {ann, ann.ID, fault.PermissionDenied},
		"a stranger":              {signin.SignUp(s, "bob@example.com"), ann.ID, fault.NotFound},
		"temporary administrator": {temporary, ann.ID, fault.PermissionDenied},
		"agent":                   {s.As(s.Call(admin, "agent.create", params{"name": "helper"})["token"].(string)), ann.ID, fault.PermissionDenied},
		"impersonation":           {impersonating(t, s, admin.ID), ann.ID, fault.PermissionDenied},
		"permission scopes":       {keyOf(admin, params{"scopes": []string{"user.*"}}), ann.ID, fault.InsufficientScope},
		"key of an organization":  {keyOf(admin, params{"org_id": org}), ann.ID, fault.InsufficientScope},
		"host as administrator":   {hosted, admin.ID, fault.PermissionDenied},
		"key that a host has":     {keyOf(hosted, nil), admin.ID, fault.PermissionDenied},
		"own expiring key":        {keyOf(admin, params{"expires_at": later}), admin.ID, fault.PermissionDenied},
	} {
		for _, change := range []params{{"email": signin.NewEmail}, {"password": signin.NewPassword}} {
			_, err := testkit.Try(t, c.as, op.Call{Op: "user.update"}, changed(change, params{"id": c.user}))
			testkit.ExpectCode(t, name, err, c.want)
		}
	}

	// The policy would show whether the password contains the user's address.
	s.Refused(fault.PermissionDenied, temporary, "user.update", params{"id": ann.ID, "password": "ann"})
	s.Call(admin, "user.update", params{"id": ann.ID, "email": signin.NewEmail})
}

func TestAccountsAreManagedOnlyAfterARecentLogin(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	admin, bob := signin.SignUp(s, signin.Email), signin.SignUp(s, "bob@example.com")
	s.Call(s.Admin(), "principal.give_role", params{"id": admin.ID, "name": "admin"})
	tokens := signin.Login(t, s).Tokens
	s.Clock.Advance(31 * time.Minute)
	old := s.As(signin.Refreshed(t, s, tokens).AccessToken)
	for _, id := range []string{admin.ID, bob.ID} {
		s.Refused(fault.StepUpRequired, old, "user.update", params{"id": id, "password": signin.NewPassword})
	}
	s.Refused(fault.StepUpRequired, old, "user.create", params{"email": signin.NewEmail, "password": signin.NewPassword})
}

func TestUpdateGivesNoPermission(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	host, admin := s.As(s.Host("shop")), s.User("second")
	s.Call(s.Admin(), "principal.permit", params{"id": "second", "permission": op.Administer})
	later := s.Clock.Now().Add(time.Hour)
	for name, c := range map[string]struct {
		grant           string
		in              params
		byHost, byAdmin fault.Code
	}{
		"permission":     {"principal.permit", params{"permission": op.ReadUsers}, fault.PermissionDenied, ""},
		"role":           {"principal.give_role", params{"name": "admin"}, fault.PermissionDenied, ""},
		"temporary role": {"principal.give_role", params{"name": "admin", "expires_at": later}, fault.PermissionDenied, ""},
		"auditor":        {"principal.give_role", params{"name": "auditor"}, fault.PermissionDenied, fault.PermissionDenied},
		"host":           {"principal.permit", params{"permission": op.ActAsHost}, "", fault.PermissionDenied},
	} {
		id := s.Call(s.Admin(), "user.create", params{})["id"]
		s.Call(s.Admin(), c.grant, changed(c.in, params{"id": id}))
		s.Call(s.Admin(), "principal.suspend", params{"id": id})
		update := params{"id": id, "password": signin.NewPassword}
		_, err := testkit.Try(t, host, op.Call{Op: "user.update"}, update)
		testkit.ExpectCode(t, name+" by a host", err, c.byHost)
		_, err = testkit.Try(t, admin, op.Call{Op: "user.update"}, update)
		testkit.ExpectCode(t, name+" by an administrator", err, c.byAdmin)
	}
}

// UpdateUser looks only at the user's own permissions, so it depends on this.
func TestGroupsPassOnNoClusterPermission(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	s.Call(s.Admin(), "principal.create", params{"id": "operators", "kind": "group"})
	s.Call(s.Admin(), "principal.give_role", params{"id": "operators", "name": "admin"})
	s.Call(s.Admin(), "relationship.add", params{"parent_id": "operators", "child_id": ann.ID, "relationship": "member_of"})
	testkit.EqualText(t, s.Call(ann, "auth.me", params{})["effective_permissions"], nil)
}

func changed(in, changes params) params {
	maps.Copy(in, changes)
	return in
}

package identity_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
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
	ann, host := signUp(s, email), s.As(s.Host("shop"))
	key := s.Call(ann, "key.create", params{"id": ann.id, "name": "laptop"})["token"].(string)
	agent := s.Call(ann, "agent.create", params{"name": "helper"})["token"].(string)
	reset := resetRequest(s, email)
	for range 5 {
		s.Refused(fault.Unauthenticated, s.As(""), "auth.login", params{"identifier": email, "password": "wrong"})
	}
	s.Refused(fault.PasswordPolicy, host, "user.update", params{"id": ann.id, "email": newEmail, "password": "short"})
	s.Refused(fault.ValidationFailed, host, "user.update", params{"id": ann.id})
	testkit.EqualText(t, s.Call(host, "user.update", params{"id": ann.id, "password": newPassword})["id"], ann.id)

	s.Refused(fault.SessionRevoked, ann, "auth.me", params{})
	testkit.ExpectCode(t, "the key", me(s, key), fault.APIKeyInvalid)
	testkit.ExpectCode(t, "the agent", me(s, agent), fault.APIKeyInvalid)
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	testkit.EqualText(t, recipients(t, s, mail.AccountChanged), []string{email})

	query := params{"operation": "user.update"}
	entries := s.Call(signIn(s, email, newPassword), "audit.entries", query)["items"].([]any)
	if len(entries) != 1 || entries[0].(params)["actor_id"] != "shop" {
		t.Errorf("the user sees %v", entries)
	}
	testkit.EqualText(t, s.Call(signUp(s, "bob@example.com"), "audit.entries", query)["items"], []any{})
	s.Verify()
}

func TestUpdateOfAnAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, bob := signUp(s, email), signUp(s, "bob@example.com")
	reset := resetRequest(s, email)
	s.Refused(fault.IdentifierInUse, s.Admin(), "user.update", params{"id": ann.id, "email": "Bob@example.com", "password": newPassword})
	for range 2 { // the second call changes nothing
		s.Call(s.Admin(), "user.update", params{"id": ann.id, "email": newEmail})
	}
	testkit.EqualText(t, recipients(t, s, mail.AccountChanged), []string{email})
	testkit.EqualText(t, []any{ann.address(), signIn(s, newEmail, password).id}, []any{newEmail, ann.id})
	testkit.EqualText(t, len(s.Call(ann, "audit.entries", params{"operation": "user.update"})["items"].([]any)), 2)
	s.Call(s.Admin(), "user.update", params{"id": bob.id, "email": email})
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	s.Verify()
}

func TestFormerAddressesAreLimited(t *testing.T) {
	if size.Of(true, false) {
		t.Skip("it takes seconds, so it runs only at full size")
	}
	t.Parallel()
	s := testkit.New(t)
	id := s.Call(s.Admin(), "user.create", params{})["id"]
	for i := range 1000 {
		s.Call(s.Admin(), "user.update", params{"id": id, "email": fmt.Sprint(i, email)})
	}
	s.Refused(fault.LimitExceeded, s.Admin(), "user.update", params{"id": id, "email": email})
	s.Call(s.Admin(), "user.update", params{"id": id, "email": fmt.Sprint(7, email)})
}

func TestUpdateOfUsersInOtherStates(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	id := s.Call(s.Admin(), "user.create", params{})["id"]
	s.Call(s.Admin(), "principal.suspend", params{"id": id})
	s.Call(s.Admin(), "user.update", params{"id": id, "email": email, "password": password})
	s.Refused(fault.AccountDisabled, s.As(""), "auth.login", params{"identifier": email, "password": password})
	s.Call(s.Admin(), "principal.resume", params{"id": id})
	testkit.EqualText(t, signIn(s, email, password).id, id)
	s.Call(s.Admin(), "principal.archive", params{"id": id})
	s.Refused(fault.PrincipalInactive, s.Admin(), "user.update", params{"id": id, "email": newEmail})
	s.Refused(fault.NotFound, s.Admin(), "user.update", params{"id": "usr_01890a5d0c1e7000a0000000000000ff", "email": newEmail})
}

func TestCallersThatCannotUpdateUsers(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, admin, temporary := signUp(s, email), signUp(s, "admin@example.com"), signUp(s, "temporary@example.com")
	later := s.Clock.Now().Add(time.Hour)
	s.Call(s.Admin(), "principal.give_role", params{"id": admin.id, "name": "admin"})
	s.Call(s.Admin(), "principal.give_role", params{"id": temporary.id, "name": "admin", "expires_at": later})
	org := s.Call(admin, "org.create", params{})["org"].(params)["id"]
	keyOf := func(creator op.Runner, more params) op.Runner {
		return s.As(s.Call(creator, "key.create", changed(params{"id": admin.id, "name": "key"}, more))["token"].(string))
	}
	hosted := s.For(s.Host("shop"), urn.ID(admin.id))
	for name, c := range map[string]struct {
		as   op.Runner
		user string
		want fault.Code
	}{
		"the user":                {ann, ann.id, fault.PermissionDenied},
		"a stranger":              {signUp(s, "bob@example.com"), ann.id, fault.NotFound},
		"temporary administrator": {temporary, ann.id, fault.PermissionDenied},
		"agent":                   {s.As(s.Call(admin, "agent.create", params{"name": "helper"})["token"].(string)), ann.id, fault.PermissionDenied},
		"impersonation":           {impersonating(t, s, admin.id), ann.id, fault.PermissionDenied},
		"permission scopes":       {keyOf(admin, params{"scopes": []string{"user.*"}}), ann.id, fault.InsufficientScope},
		"key of an organization":  {keyOf(admin, params{"org_id": org}), ann.id, fault.InsufficientScope},
		"host as administrator":   {hosted, admin.id, fault.PermissionDenied},
		"key that a host has":     {keyOf(hosted, nil), admin.id, fault.PermissionDenied},
		"own expiring key":        {keyOf(admin, params{"expires_at": later}), admin.id, fault.PermissionDenied},
	} {
		for _, change := range []params{{"email": newEmail}, {"password": newPassword}} {
			_, err := testkit.Try(t, c.as, op.Call{Op: "user.update"}, changed(change, params{"id": c.user}))
			testkit.ExpectCode(t, name, err, c.want)
		}
	}
	// The policy would show whether the password contains the user's address.
	s.Refused(fault.PermissionDenied, temporary, "user.update", params{"id": ann.id, "password": "ann"})
	s.Call(admin, "user.update", params{"id": ann.id, "email": newEmail})
}

func TestAccountsAreManagedOnlyAfterARecentLogin(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	admin, bob := signUp(s, email), signUp(s, "bob@example.com")
	s.Call(s.Admin(), "principal.give_role", params{"id": admin.id, "name": "admin"})
	tokens := login(t, s).Tokens
	s.Clock.Advance(31 * time.Minute)
	old := s.As(refreshed(t, s, tokens).AccessToken)
	for _, id := range []string{admin.id, bob.id} {
		s.Refused(fault.StepUpRequired, old, "user.update", params{"id": id, "password": newPassword})
	}
	s.Refused(fault.StepUpRequired, old, "user.create", params{"email": newEmail, "password": newPassword})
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
		update := params{"id": id, "password": newPassword}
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
	ann := signUp(s, email)
	s.Call(s.Admin(), "principal.create", params{"id": "operators", "kind": "group"})
	s.Call(s.Admin(), "principal.give_role", params{"id": "operators", "name": "admin"})
	s.Call(s.Admin(), "relationship.add", params{"parent_id": "operators", "child_id": ann.id, "relationship": "member_of"})
	testkit.EqualText(t, s.Call(ann, "auth.me", params{})["effective_permissions"], nil)
}

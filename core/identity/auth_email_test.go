package identity_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	newEmail    = "ann@example.org"
	newPassword = "Battery-Staple-8"
)

// person is a registered user with a session.
type person struct {
	op.Runner
	s  *testkit.Solo
	id string
}

func signUp(s *testkit.Solo, address string) person {
	pending := s.Call(s.As(""), "auth.register", params{"email": address, "password": password})
	s.Call(s.As(""), "auth.verify", params{"token": pending["verification_token"]})
	return signIn(s, address, password)
}

func signIn(s *testkit.Solo, address, secret string) person {
	as := s.As(s.Call(s.As(""), "auth.login", params{"identifier": address, "password": secret})["access_token"].(string))
	return person{as, s, s.Call(as, "auth.me", params{})["id"].(string)}
}

// request starts a change of the address, and returns the input that confirms it.
func (p person) request(address string) params {
	return params{"token": p.s.Call(p, "auth.change_email", params{"email": address})["confirmation_token"]}
}

func (p person) moveTo(address string) { p.s.Call(p, "auth.confirm_email", p.request(address)) }

func (p person) address() any { return p.s.Call(p, "auth.me", params{})["email"] }

// resetRequest returns the input that resets the password of an address.
func resetRequest(s *testkit.Solo, address string) params {
	return params{"token": s.Call(s.As(""), "auth.forgot_password", params{"email": address})["reset_token"], "password": newPassword}
}

// recipients returns the addresses of the waiting messages of a kind.
func recipients(t *testing.T, s *testkit.Solo, kind string) (all []string) {
	t.Helper()
	if err := s.Confirmed(t.Context(), func(v *op.View) error {
		outbox.Each(v, outbox.Mail, outbox.Mail, outbox.Waiting, func(r *outbox.Row) bool {
			if r.Reference == kind {
				to, _ := v.Sealer.Unseal(r.Body[1])
				all = append(all, to)
			}
			return true
		})
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestChangeOfAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signUp(s, email)
	confirm, reset := ann.request(" "+newEmail+"\r\n"), resetRequest(s, email)
	testkit.EqualText(t, recipients(t, s, mail.EmailChange), []string{email})
	testkit.EqualText(t, recipients(t, s, mail.ConfirmEmail), []string{newEmail})
	testkit.EqualText(t, ann.address(), email)
	for range 5 {
		s.Refused(fault.Unauthenticated, s.As(""), "auth.login", params{"identifier": newEmail, "password": password})
	}

	testkit.EqualText(t, s.Call(ann, "auth.confirm_email", confirm), params{"email": newEmail, "verified": true})
	s.Refused(fault.InvalidToken, ann, "auth.confirm_email", confirm)
	testkit.EqualText(t, signIn(s, strings.ToUpper(newEmail), password).id, ann.id)
	s.Refused(fault.Unauthenticated, s.As(""), "auth.login", params{"identifier": email, "password": password})
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", resetRequest(s, email))

	signUp(s, "bob@example.com").moveTo(email)
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	for _, entry := range s.EntriesFrom(0) {
		if text := string(entry); strings.Contains(text, "@example") || strings.Contains(text, confirm["token"].(string)) {
			t.Fatal("the log contains an address or the token")
		}
	}
	s.Verify()
}

func TestChangeOfAddressInASealedCluster(t *testing.T) {
	t.Parallel()
	s := testkit.NewSealed(t)
	ann := signUp(s, email)
	testkit.EqualText(t, s.Call(ann, "auth.confirm_email", ann.request(newEmail))["email"], newEmail)
	testkit.EqualText(t, recipients(t, s, mail.EmailChange), []string{email})
	testkit.EqualText(t, signIn(s, newEmail, password).address(), newEmail)
	s.Call(s.Admin(), "user.update", params{"id": ann.id, "email": email, "password": newPassword})
	testkit.EqualText(t, signIn(s, email, newPassword).id, ann.id)
	s.Verify()
}

func TestOnlySessionsOfTheUserChangeAnAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signUp(s, email)
	confirm, change := ann.request(newEmail), params{"email": "other@example.org"}
	key := s.As(s.Call(ann, "key.create", params{"id": ann.id, "name": "laptop"})["token"].(string))
	agent := s.As(s.Call(ann, "agent.create", params{"name": "helper"})["token"].(string))
	host := s.For(s.Host("shop"), idOf(t, s))
	for _, c := range []struct {
		as              op.Runner
		change, confirm fault.Code
	}{
		{key, fault.StepUpRequired, fault.PermissionDenied},
		{host, fault.StepUpRequired, fault.PermissionDenied},
		{agent, fault.PermissionDenied, fault.PermissionDenied},
		{impersonating(t, s, ann.id), fault.PermissionDenied, fault.PermissionDenied},
		{s.As(""), fault.APIKeyInvalid, fault.APIKeyInvalid},
	} {
		s.Refused(c.change, c.as, "auth.change_email", change)
		s.Refused(c.confirm, c.as, "auth.confirm_email", confirm)
	}
	s.Refused(fault.InvalidToken, signUp(s, "bob@example.com"), "auth.confirm_email", confirm)
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", confirm)
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", params{"token": confirm["token"], "password": newPassword})

	tokens := login(t, s).Tokens
	s.Clock.Advance(31 * time.Minute)
	old := s.As(refreshed(t, s, tokens).AccessToken)
	s.Refused(fault.StepUpRequired, old, "auth.change_email", change)
	s.Call(old, "auth.confirm_email", confirm)
}

func TestEndOfConfirmationTokens(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		end      func(s *testkit.Solo, ann person)
		password string
	}{
		"newer change": {func(_ *testkit.Solo, ann person) { ann.request("other@example.org") }, password},
		"one day":      {func(s *testkit.Solo, _ person) { s.Clock.Advance(24 * time.Hour) }, password},
		"restore":      {func(s *testkit.Solo, _ person) { s.Restore(false) }, password},
		"copy":         {func(s *testkit.Solo, _ person) { s.Restore(true) }, password},
		"reset":        {func(s *testkit.Solo, _ person) { s.Call(s.As(""), "auth.reset_password", resetRequest(s, email)) }, newPassword},
		"changed password": {func(s *testkit.Solo, ann person) {
			s.Call(ann, "auth.change_password", params{"current_password": password, "new_password": newPassword})
		}, newPassword},
		"password of an administrator": {func(s *testkit.Solo, ann person) {
			s.Call(s.Admin(), "user.update", params{"id": ann.id, "password": newPassword})
		}, newPassword},
		"address of an administrator": {func(s *testkit.Solo, ann person) {
			s.Call(s.Admin(), "user.update", params{"id": ann.id, "email": strings.ToUpper(email)})
		}, password},
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			ann := signUp(s, email)
			confirm := ann.request(newEmail)
			c.end(s, ann)
			s.Refused(fault.InvalidToken, signIn(s, email, c.password), "auth.confirm_email", confirm)
		})
	}
}

func TestChangeToATakenAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signUp(s, email)
	between := ann.request(newEmail)
	bob := signUp(s, newEmail)
	s.Refused(fault.IdentifierInUse, ann, "auth.confirm_email", between)
	s.Refused(fault.IdentifierInUse, ann, "auth.confirm_email", ann.request(strings.ToUpper(newEmail)))
	testkit.EqualText(t, []any{ann.address(), bob.address()}, []any{email, newEmail})
}

func TestChangeVoidsTheRegistrationOfTheAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	pending := s.Call(s.As(""), "auth.register", params{"email": newEmail, "password": newPassword})
	signUp(s, email).moveTo(newEmail)
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", params{"token": pending["verification_token"]})
}

func TestInvitationsFollowTheAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, owner := signUp(s, email), signUp(s, "owner@example.com")
	invite := func(address string) params {
		org := s.Call(owner, "org.create", params{})["org"].(params)["id"]
		return s.Call(owner, "invitation.create", params{"id": org, "identifier": address, "role": "member", "expires_at": s.Clock.Now().Add(time.Hour)})
	}
	toOld, toNew, unproved := invite(email), invite(newEmail), invite(newEmail)
	s.Call(s.As(""), "invitation.accept", params{"id": unproved["id"], "token": unproved["token"]}) // its user has not verified the address
	ann.moveTo(newEmail)
	s.Refused(fault.IdentifierMismatch, ann, "invitation.accept", params{"id": toOld["id"], "accepting_identifier": email})
	s.Call(ann, "offer.accept", params{"id": toNew["id"]})
	s.Verify()
}

func TestChangesOfAddressAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, bob := signUp(s, email), signUp(s, "bob@example.com")
	for range 10 {
		ann.request(newEmail)
	}
	refusal := s.Refused(fault.RateLimited, ann, "auth.change_email", params{"email": "other@example.org"})
	testkit.EqualText(t, refusal["retry_after"], 3600)
	bob.request(newEmail)
	testkit.EqualText(t, len(recipients(t, s, mail.ConfirmEmail)), 10)
	signUp(s, newEmail) // registrations have their own limit
	s.Clock.Advance(time.Hour)
	signIn(s, email, password).moveTo("other@example.org")
}

func TestInvalidNewAddresses(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signUp(s, email)
	for _, address := range []string{"", "    ", "ann", "Ann <ann@example.org>", "ann@example.org\r\nBcc: x@example.org", "a\u200bnn@example.org", strings.Repeat("a", 320) + "@example.org"} {
		s.Refused(fault.ValidationFailed, ann, "auth.change_email", params{"email": address})
		s.Refused(fault.ValidationFailed, s.Admin(), "user.update", params{"id": ann.id, "email": address})
	}
}

func TestRollbackRestoresNoAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signUp(s, email)
	before := s.Published()
	ann.moveTo(newEmail)
	bob := signUp(s, email)
	rollbacks := []params{{"target": ann.id, "entity": "identifier", "at": fmt.Sprint(before)}}
	for _, entry := range s.Call(s.Admin(), "audit.entries", params{"entity": "identifier", "target_id": ann.id})["items"].([]any) {
		rollbacks = append(rollbacks, params{"entry_id": entry.(params)["id"]})
	}
	for _, in := range rollbacks {
		if _, err := testkit.Try(t, s.Admin(), op.Call{Op: "rollback.create"}, in); err == nil {
			t.Errorf("the rollback %v has succeeded", in)
		}
	}
	testkit.EqualText(t, []any{ann.address(), bob.address()}, []any{newEmail, email})
	s.Verify()
}

func TestChangeOfAddressKeepsProviders(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	h := newOrganization(t, s, bob)
	as, user, err := h.enter(t, "subject=1")
	testkit.ExpectCode(t, "the first login", err, "")
	person{as, s, string(user.ID)}.moveTo(newEmail)
	testkit.EqualText(t, len(recipients(t, s, mail.EmailChange)), 0)
	_, again, err := h.enter(t, "subject=1")
	testkit.ExpectCode(t, "the next login", err, "")
	testkit.EqualText(t, []any{again.ID, *again.Email}, []any{user.ID, newEmail})

	s.Call(h.owner, "mfa.require_of", params{"org_id": h.id, "required": true})
	s.Call(s.As(""), "auth.reset_password", resetRequest(s, newEmail))
	result := s.Call(s.As(""), "auth.login", params{"identifier": newEmail, "password": newPassword})["result"]
	testkit.EqualText(t, result, "mfa_enrollment_required")
}

func TestChangeOfAddressKeepsPasskeys(t *testing.T) {
	t.Parallel()
	s, key, _ := withKey(t, true)
	first, err := byPasskey(s, await(t, s), key)
	testkit.ExpectCode(t, "before", err, "")
	person{Runner: s.As(first.AccessToken), s: s}.moveTo(newEmail)
	_, err = byPasskey(s, await(t, s), key)
	testkit.ExpectCode(t, "afterwards", err, "")
	in := testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: newEmail, Password: password})
	testkit.EqualText(t, in.Result, "mfa_required")
}

package auth_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestChangeOfAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	confirm, reset := ann.Request(" "+signin.NewEmail+"\r\n"), signin.ResetRequest(s, signin.Email)
	testkit.EqualText(t, signin.Recipients(t, s, mail.EmailChange), []string{signin.Email})
	testkit.EqualText(t, signin.Recipients(t, s, mail.ConfirmEmail), []string{signin.NewEmail})
	testkit.EqualText(t, ann.Address(), signin.Email)
	for range 5 {
		s.Refused(fault.Unauthenticated, s.As(""), "auth.login", params{"identifier": signin.NewEmail, "password": signin.Password})
	}

	testkit.EqualText(t, s.Call(ann, "auth.confirm_email", confirm), params{"email": signin.NewEmail, "verified": true})
	s.Refused(fault.InvalidToken, ann, "auth.confirm_email", confirm)
	testkit.EqualText(t, signin.SignIn(s, strings.ToUpper(signin.NewEmail), signin.Password).ID, ann.ID)
	s.Refused(fault.Unauthenticated, s.As(""), "auth.login", params{"identifier": signin.Email, "password": signin.Password})
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", signin.ResetRequest(s, signin.Email))

	signin.SignUp(s, "bob@example.com").MoveTo(signin.Email)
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
	ann := signin.SignUp(s, signin.Email)
	testkit.EqualText(t, s.Call(ann, "auth.confirm_email", ann.Request(signin.NewEmail))["email"], signin.NewEmail)
	testkit.EqualText(t, signin.Recipients(t, s, mail.EmailChange), []string{signin.Email})
	testkit.EqualText(t, signin.SignIn(s, signin.NewEmail, signin.Password).Address(), signin.NewEmail)
	s.Call(s.Admin(), "user.update", params{"id": ann.ID, "email": signin.Email, "password": signin.NewPassword})
	testkit.EqualText(t, signin.SignIn(s, signin.Email, signin.NewPassword).ID, ann.ID)
	s.Verify()
}

func TestOnlySessionsOfTheUserChangeAnAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	confirm, change := ann.Request(signin.NewEmail), params{"email": "other@example.org"}
	key := s.As(s.Call(ann, "key.create", params{"id": ann.ID, "name": "laptop"})["token"].(string))
	agent := s.As(s.Call(ann, "agent.create", params{"name": "helper"})["token"].(string))
	host := s.For(s.Host("shop"), signin.UserID(t, s))
	for _, c := range []struct {
		as              op.Runner
		change, confirm fault.Code
	}{
		{key, fault.StepUpRequired, fault.PermissionDenied},
		{host, fault.StepUpRequired, fault.PermissionDenied},
		{agent, fault.PermissionDenied, fault.PermissionDenied},
		{impersonating(t, s, ann.ID), fault.PermissionDenied, fault.PermissionDenied},
		{s.As(""), fault.APIKeyInvalid, fault.APIKeyInvalid},
	} {
		s.Refused(c.change, c.as, "auth.change_email", change)
		s.Refused(c.confirm, c.as, "auth.confirm_email", confirm)
	}
	s.Refused(fault.InvalidToken, signin.SignUp(s, "bob@example.com"), "auth.confirm_email", confirm)
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", confirm)
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", params{"token": confirm["token"], "password": signin.NewPassword})

	tokens := signin.Login(t, s).Tokens
	s.Clock.Advance(31 * time.Minute)
	old := s.As(signin.Refreshed(t, s, tokens).AccessToken)
	s.Refused(fault.StepUpRequired, old, "auth.change_email", change)
	s.Call(old, "auth.confirm_email", confirm)
}

func TestEndOfConfirmationTokens(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		end      func(s *testkit.Solo, ann signin.Person)
		password string
	}{
		"newer change": {func(_ *testkit.Solo, ann signin.Person) { ann.Request("other@example.org") }, signin.Password},
		"one day":      {func(s *testkit.Solo, _ signin.Person) { s.Clock.Advance(24 * time.Hour) }, signin.Password},
		"restore":      {func(s *testkit.Solo, _ signin.Person) { s.Restore(false) }, signin.Password},
		"copy":         {func(s *testkit.Solo, _ signin.Person) { s.Restore(true) }, signin.Password},
		"reset": {func(s *testkit.Solo, _ signin.Person) {
			s.Call(s.As(""), "auth.reset_password", signin.ResetRequest(s, signin.Email))
		}, signin.NewPassword},
		"changed password": {func(s *testkit.Solo, ann signin.Person) {
			s.Call(ann, "auth.change_password", params{"current_password": signin.Password, "new_password": signin.NewPassword})
		}, signin.NewPassword},
		"password of an administrator": {func(s *testkit.Solo, ann signin.Person) {
			s.Call(s.Admin(), "user.update", params{"id": ann.ID, "password": signin.NewPassword})
		}, signin.NewPassword},
		"address of an administrator": {func(s *testkit.Solo, ann signin.Person) {
			s.Call(s.Admin(), "user.update", params{"id": ann.ID, "email": strings.ToUpper(signin.Email)})
		}, signin.Password},
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			ann := signin.SignUp(s, signin.Email)
			confirm := ann.Request(signin.NewEmail)
			c.end(s, ann)
			s.Refused(fault.InvalidToken, signin.SignIn(s, signin.Email, c.password), "auth.confirm_email", confirm)
		})
	}
}

func TestChangeToATakenAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	between := ann.Request(signin.NewEmail)
	bob := signin.SignUp(s, signin.NewEmail)
	s.Refused(fault.IdentifierInUse, ann, "auth.confirm_email", between)
	s.Refused(fault.IdentifierInUse, ann, "auth.confirm_email", ann.Request(strings.ToUpper(signin.NewEmail)))
	testkit.EqualText(t, []any{ann.Address(), bob.Address()}, []any{signin.Email, signin.NewEmail})
}

func TestChangeVoidsTheRegistrationOfTheAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	pending := s.Call(s.As(""), "auth.register", params{"email": signin.NewEmail, "password": signin.NewPassword})
	signin.SignUp(s, signin.Email).MoveTo(signin.NewEmail)
	s.Refused(fault.InvalidToken, s.As(""), "auth.verify", params{"token": pending["verification_token"]})
}

func TestInvitationsFollowTheAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, owner := signin.SignUp(s, signin.Email), signin.SignUp(s, "owner@example.com")
	invite := func(address string) params {
		org := s.Call(owner, "org.create", params{})["org"].(params)["id"]
		return s.Call(owner, "invitation.create", params{"id": org, "identifier": address, "role": "member", "expires_at": s.Clock.Now().Add(time.Hour)})
	}
	toOld, toNew, unproved := invite(signin.Email), invite(signin.NewEmail), invite(signin.NewEmail)
	s.Call(s.As(""), "invitation.accept", params{"id": unproved["id"], "token": unproved["token"]}) // its user has not verified the address
	ann.MoveTo(signin.NewEmail)
	s.Refused(fault.IdentifierMismatch, ann, "invitation.accept", params{"id": toOld["id"], "accepting_identifier": signin.Email})
	s.Call(ann, "offer.accept", params{"id": toNew["id"]})
	s.Verify()
}

func TestChangesOfAddressAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, bob := signin.SignUp(s, signin.Email), signin.SignUp(s, "bob@example.com")
	for range 10 {
		ann.Request(signin.NewEmail)
	}
	refusal := s.Refused(fault.RateLimited, ann, "auth.change_email", params{"email": "other@example.org"})
	testkit.EqualText(t, refusal["retry_after"], 3600)
	bob.Request(signin.NewEmail)
	testkit.EqualText(t, len(signin.Recipients(t, s, mail.ConfirmEmail)), 10)
	signin.SignUp(s, signin.NewEmail) // registrations have their own limit
	s.Clock.Advance(time.Hour)
	signin.SignIn(s, signin.Email, signin.Password).MoveTo("other@example.org")
}

func TestInvalidNewAddresses(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	for _, address := range []string{"", "    ", "ann", "Ann <ann@example.org>", "ann@example.org\r\nBcc: x@example.org", "a\u200bnn@example.org", strings.Repeat("a", 320) + "@example.org"} {
		s.Refused(fault.ValidationFailed, ann, "auth.change_email", params{"email": address})
		s.Refused(fault.ValidationFailed, s.Admin(), "user.update", params{"id": ann.ID, "email": address})
	}
}

func TestChangeOfAddressKeepsPasskeys(t *testing.T) {
	t.Parallel()
	s, key, _ := signin.WithKey(t, true)
	first, err := signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
	testkit.ExpectCode(t, "before", err, "")
	signin.Person{Runner: s.As(first.AccessToken), Store: s}.MoveTo(signin.NewEmail)
	_, err = signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
	testkit.ExpectCode(t, "afterwards", err, "")
	in := testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: signin.NewEmail, Password: signin.Password})
	testkit.EqualText(t, in.Result, "mfa_required")
}

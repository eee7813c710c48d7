package session_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const unknownSession urn.ID = "ses_01890a5d0c1e7000a0000000000000ff"

// loggedIn returns a store with a registered user, and the tokens of a login.
func loggedIn(t *testing.T) (*testkit.Solo, session.Tokens) {
	t.Helper()
	s := testkit.New(t)
	signin.Register(t, s)

	return s, signin.Login(t, s).Tokens
}

// forged returns a token of a session with a secret of a length.
func forged(id urn.ID, length int) string {
	return urn.Token{KeyID: id, Secret: strings.Repeat("x", length)}.Reveal()
}

func TestOnlyItsUserAndAdministratorsRevokeASession(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)
	in := session.RevokeInput{ID: tokens.SessionID}

	s.Refused(fault.NotFound, guard.Holder(s, "viewer", op.ListSessions), "session.revoke", in)
	testkit.ExpectCode(t, "after the refusal", signin.Me(s, tokens.AccessToken), "")

	s.Call(guard.Holder(s, "security", op.RevokeSessions), "session.revoke", in)
	testkit.ExpectCode(t, "after the revocation", signin.Me(s, tokens.AccessToken), fault.SessionRevoked)

	s.Refused(fault.NotFound, s.Admin(), "session.revoke", session.RevokeInput{ID: unknownSession})
	s.Refused(fault.NotFound, s.Admin(), "session.revoke_of", `{"id":"unknown"}`)
	s.Refused(fault.NotFound, s.Admin(), "session.list_of", `{"id":"unknown"}`)
	s.Refused(fault.PreconditionFailed, s.Admin(), "session.logout", `{}`)
}

func TestForgedTokensDoNotEndASession(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)

	for _, id := range []urn.ID{tokens.SessionID, unknownSession} {
		testkit.ExpectCode(t, "a forged access token", signin.Me(s, forged(id, 43)), fault.APIKeyInvalid)
	}

	before := s.Length()
	for _, token := range []string{"x", tokens.AccessToken, forged(tokens.SessionID, 86), forged(unknownSession, 86)} {
		s.Refused(fault.Unauthenticated, s.As(""), "session.refresh", session.RefreshInput{Token: token})
	}
	testkit.EqualText(t, s.Length(), before)

	signin.Refreshed(t, s, tokens)
}

func TestSessionsEndWithTheRightsOfTheirUser(t *testing.T) {
	t.Parallel()

	for name, input := range map[string]string{
		"principal.suspend":     `{"id":%q}`,
		"principal.archive":     `{"id":%q}`,
		"principal.forbid":      `{"id":%q,"permission":"ops.read"}`,
		"principal.revoke_role": `{"id":%q,"name":"support"}`,
		"session.revoke_of":     `{"id":%q}`,
	} {
		t.Run(name, func(t *testing.T) {
			s, tokens := loggedIn(t)
			user := signin.Self(t, s, tokens.AccessToken)
			s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"ops.read"}`, user)
			s.Call(s.Admin(), "principal.give_role", `{"id":%q,"name":"support"}`, user)

			s.Call(s.Admin(), name, input, user)

			s.Refused(fault.SessionRevoked, s.As(tokens.AccessToken), "principal.me", `{}`)
			s.Refused(fault.SessionRevoked, s.As(""), "session.refresh", session.RefreshInput{Token: tokens.RefreshToken})
		})
	}
}

// An erasure suspends its subject without the callbacks that end sessions.
func TestSessionOfAnInactiveUserIsNotRefreshed(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	signin.Register(t, s)
	tokens := signin.Login(t, s).Tokens
	user := signin.Self(t, s, tokens.AccessToken)
	script.Change(func(tx *op.Tx) { identity.Force(tx, user, identity.Suspended) })

	s.Refused(fault.SessionRevoked, s.As(""), "session.refresh", session.RefreshInput{Token: tokens.RefreshToken})
}

func TestLogChecksTheSessionAgain(t *testing.T) {
	t.Parallel()

	t.Run("refresh after a logout", func(t *testing.T) {
		s, tokens := loggedIn(t)
		guard.Meanwhile(s, func() { s.Call(s.As(tokens.AccessToken), "session.logout", `{}`) })

		s.Refused(fault.SessionRevoked, s.As(""), "session.refresh", session.RefreshInput{Token: tokens.RefreshToken})
	})

	t.Run("command after a refresh", func(t *testing.T) {
		s, tokens := loggedIn(t)
		guard.Meanwhile(s, func() { signin.Refreshed(t, s, tokens) })

		s.Refused(fault.APIKeyInvalid, s.As(tokens.AccessToken), "object.create", note)
	})

	t.Run("claims of other sessions", func(t *testing.T) {
		s, tokens := loggedIn(t)

		for name, claim := range map[string]apikey.Claim{
			"the session of another user": {Principal: apikey.Root, Credential: tokens.SessionID},
			"an unknown session":          {Principal: apikey.Root, Credential: unknownSession},
			"an unknown ongoing session":  {Principal: apikey.Root, Credential: unknownSession, Ongoing: true},
		} {
			testkit.ExpectCode(t, name, s.Look(func(v state.View) error {
				_, f := apikey.Authenticate(v, claim, guard.In(s, 0))
				return f.ErrorOrNil()
			}), fault.APIKeyInvalid)
		}
	})
}

func TestIssuedTokens(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)
	ended := signin.Login(t, s).Tokens
	s.Call(s.As(ended.AccessToken), "session.logout", `{}`)

	for token, want := range map[string]bool{
		tokens.AccessToken: true, tokens.RefreshToken: true, ended.AccessToken: false, s.Root: false, "x": false,
		forged(tokens.SessionID, 43): false, forged(tokens.SessionID, 86): false, forged(unknownSession, 43): false,
	} {
		id, shown := session.Digests(token)
		testkit.ExpectCode(t, "look", s.Look(func(v state.View) error {
			if got := session.Issued(v, id, shown, guard.In(s, 0)); got != want {
				t.Errorf("the token %s was issued and is in force: got %t, want %t", token, got, want)
			}
			return nil
		}), "")
	}
}

func TestRollbackOfASession(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)
	back := guard.Back(session.Entity, tokens.SessionID, s.Published())

	next := signin.Refreshed(t, s, tokens)
	guard.Unchanged(t, s.Admin(), back)
	testkit.ExpectCode(t, "after a skipped rollback", signin.Me(s, next.AccessToken), "")

	s.Call(s.As(next.AccessToken), "session.logout", `{}`)
	guard.Refused(t, fault.PreconditionFailed, "cannot be restored", s.Admin(), "rollback.create", back)
}

func TestDisablingNeedsARecentSession(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)
	user := signin.Self(t, s, tokens.AccessToken)

	for _, as := range []op.Runner{s.User("bob"), s.For(s.Host("shop"), user), signin.OldSession(t, s)} {
		s.Refused(fault.StepUpRequired, as, "user.disable", `{}`)
	}
}

func TestLastAdministratorCannotDisableTheAccount(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, ann.ID)
	s.Call(ann, "principal.forbid", `{"id":"root","permission":"cluster.admin"}`)

	guard.Refused(t, fault.PreconditionFailed, "last", ann, "user.disable", `{}`)
}

func TestRefreshReportsOutages(t *testing.T) {
	t.Parallel()
	s, tokens := withGrace(t)

	guard.ReportsOutages(t, s, "", "session.refresh", session.RefreshInput{Token: tokens.RefreshToken})
}

func TestUnchangedAndEndedSessionsAreNotReverted(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	signin.Register(t, s)
	before := s.Published()
	id := signin.Login(t, s).SessionID
	guard.NothingToRevert(t, script, session.Entity, id, s.Published())

	s.Call(s.Admin(), "session.revoke", `{"id":%q}`, id)
	guard.NothingToRevert(t, script, session.Entity, id, before)
}

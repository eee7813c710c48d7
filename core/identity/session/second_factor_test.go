package session_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOnlyAWaitingLoginTakesASecondFactor(t *testing.T) {
	t.Parallel()

	for name, challenge := range map[string]func(s *testkit.Solo, complete, waiting urn.ID) urn.ID{
		"unknown":  func(*testkit.Solo, urn.ID, urn.ID) urn.ID { return unknownSession },
		"complete": func(_ *testkit.Solo, complete, _ urn.ID) urn.ID { return complete },
		"expired": func(s *testkit.Solo, _, waiting urn.ID) urn.ID {
			s.Clock.Advance(session.ChallengeFor * time.Second)
			return waiting
		},
		"restored": func(s *testkit.Solo, _, waiting urn.ID) urn.ID {
			s.Restore(false)
			return waiting
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, tokens := loggedIn(t)
			seed := signin.Protect(t, s)
			s.Clock.Advance(30 * time.Second)
			id := challenge(s, tokens.SessionID, signin.Login(t, s).ChallengeID)

			in := auth.ChallengeInput{ID: id, Type: mfa.TOTP, Code: signin.AppCode(t, seed, s.Clock.Now())}
			s.Refused(fault.Unauthenticated, s.As(""), "mfa.verify", in)

			in.ID = signin.Login(t, s).ChallengeID
			s.Call(s.As(""), "mfa.verify", in)
		})
	}
}

func TestWaitingLoginIsNotASession(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)
	user := signin.Self(t, s, tokens.AccessToken)
	signin.Protect(t, s)
	waiting := signin.Login(t, s).ChallengeID

	testkit.ExpectCode(t, "a claim of the waiting login", s.Look(func(v state.View) error {
		_, f := apikey.Authenticate(v, apikey.Claim{Principal: user, Credential: waiting}, guard.In(s, 0))
		return f.ErrorOrNil()
	}), fault.APIKeyInvalid)

	listed := testkit.Do(t, s.As(tokens.AccessToken), session.List.Call, session.ListInput{}).Items
	if slices.ContainsFunc(listed, func(i session.Item) bool { return i.ID == waiting }) {
		t.Errorf("the sessions are %+v, want them without the waiting login %s", listed, waiting)
	}
}

func TestEnrollmentSessionIsConfined(t *testing.T) {
	t.Parallel()
	s, _ := loggedIn(t)
	s.Call(s.Admin(), "mfa.require", `{"required":true}`)
	confined := s.As(signin.Login(t, s).AccessToken)

	s.Refused(fault.InsufficientScope, confined, "object.create", note)
	s.Call(confined, "mfa.list", `{}`)
}

// The recent login of a host is not one of the user.
func TestSessionOfAHostIsNotRecentForItsUsers(t *testing.T) {
	t.Parallel()
	s, tokens := loggedIn(t)
	s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"org.host"}`, signin.Self(t, s, tokens.AccessToken))
	s.User("bob")

	s.Refused(fault.StepUpRequired, s.For(tokens.AccessToken, "bob"), "mfa.totp", `{}`)
	s.Call(s.As(tokens.AccessToken), "mfa.totp", `{}`)
}

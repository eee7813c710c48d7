package auth_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// An attacker who knows the password cannot guess more codes by starting new logins.
func TestCodesCannotBeGuessed(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	seed := signin.Protect(t, s)
	verify := func(challenge urn.ID, code string) error {
		_, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: challenge, Type: "totp", Code: code})
		return err
	}

	first, second, third := signin.Login(t, s).ChallengeID, signin.Login(t, s).ChallengeID, signin.Login(t, s).ChallengeID
	for range 4 {
		testkit.ExpectCode(t, "a wrong code", verify(first, "x"), fault.MFAInvalid)
	}

	testkit.ExpectCode(t, "code of another login", verify(second, "x"), fault.MFAInvalid)
	testkit.ExpectCode(t, "the next", verify(second, "x"), fault.MFAInvalid)
	s.Clock.Advance(30 * time.Second)
	code := func() string { return signin.AppCode(t, seed, s.Clock.Now()) }
	testkit.ExpectCode(t, "the right one in a pause", verify(third, code()), fault.AccountLocked)
	_, err := signin.Try(s, signin.Password)
	testkit.ExpectCode(t, "the password in a pause", err, fault.AccountLocked)
	s.Clock.Advance(30 * time.Second)
	testkit.ExpectCode(t, "the right one behind it", verify(third, code()), "")
	fourth := signin.Login(t, s).ChallengeID
	for range 4 {
		testkit.ExpectCode(t, "a wrong code after success", verify(fourth, "x"), fault.MFAInvalid)
	}

	signin.Login(t, s)
	s.Verify()
}

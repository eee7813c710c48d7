package identity_test

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// app computes the code for a time as authenticator apps do (RFC 6238).
func app(t *testing.T, seed string, at time.Time) string {
	t.Helper()
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(seed)
	if err != nil {
		t.Fatal(err)
	}
	h := hmac.New(sha1.New, secret)
	h.Write(binary.BigEndian.AppendUint64(nil, uint64(at.Unix()/30)))
	sum := h.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[19]&15:])&0x7FFFFFFF%1_000_000)
}

// protect adds a second factor to a user.
func protect(t *testing.T, s *testkit.Solo) (seed string) {
	t.Helper()
	as := s.As(login(t, s).AccessToken)
	made, err := auth.Enroll.Call(t.Context(), as, auth.EnrollInput{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := auth.Confirm.Call(t.Context(), as, auth.ConfirmInput{ID: made.ID, Code: app(t, made.Secret, s.Clock.Now())}); err != nil {
		t.Fatal(err)
	}
	return made.Secret
}

// An attacker who knows the password cannot guess more codes by starting new logins.
func TestCodesCannotBeGuessed(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	seed := protect(t, s)
	verify := func(challenge urn.ID, code string) error {
		_, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: challenge, Type: "totp", Code: code})
		return err
	}
	first, second, third := login(t, s).ChallengeID, login(t, s).ChallengeID, login(t, s).ChallengeID
	for range 4 {
		testkit.ExpectCode(t, "a wrong code", verify(first, "x"), fault.MFAInvalid)
	}
	testkit.ExpectCode(t, "code of another login", verify(second, "x"), fault.MFAInvalid)
	testkit.ExpectCode(t, "the next", verify(second, "x"), fault.MFAInvalid)
	s.Clock.Advance(30 * time.Second)
	code := func() string { return app(t, seed, s.Clock.Now()) }
	testkit.ExpectCode(t, "the right one in a pause", verify(third, code()), fault.AccountLocked)
	_, err := try(s, password)
	testkit.ExpectCode(t, "the password in a pause", err, fault.AccountLocked)
	s.Clock.Advance(30 * time.Second)
	testkit.ExpectCode(t, "the right one behind it", verify(third, code()), "")
	fourth := login(t, s).ChallengeID
	for range 4 {
		testkit.ExpectCode(t, "a wrong code after success", verify(fourth, "x"), fault.MFAInvalid)
	}
	login(t, s)
	s.Verify()
}

// An attacker who knows only the password cannot end sessions that used the second factor.
func TestWaitingLoginsAreEvictedFirst(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	before := login(t, s)
	protect(t, s)
	for range 101 {
		login(t, s)
	}
	testkit.ExpectCode(t, "a session from before", me(s, before.AccessToken), "")
}

package mfa_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOnlyUsableFactorsOfTheUserAreAccepted(t *testing.T) {
	t.Parallel()
	factors := mfa.Factors{
		{ID: "active", ActiveAt: 1, Step: 5}, {ID: "pending"}, {ID: "suspended", ActiveAt: 1, SuspendedAt: 2},
	}

	for name, c := range map[string]struct {
		signed mfa.Signed
		want   mfa.Flaw
	}{
		"a higher counter":     {mfa.Signed{Factor: "active", Before: 5, Count: 6}, ""},
		"the same counter":     {mfa.Signed{Factor: "active", Before: 5, Count: 5}, mfa.FlawCopied},
		"no counter any more":  {mfa.Signed{Factor: "active", Before: 5}, mfa.FlawCopied},
		"an invalid signature": {mfa.Signed{Factor: "active", Count: 6, Flaw: mfa.FlawSignature}, mfa.FlawSignature},
		"a removed factor":     {mfa.Signed{Factor: "removed", Count: 6}, mfa.FlawUnknown},
		"a pending factor":     {mfa.Signed{Factor: "pending", Count: 6}, mfa.FlawUnknown},
		"a suspended factor":   {mfa.Signed{Factor: "suspended", Count: 6}, mfa.FlawUnknown},
	} {
		if got := factors.Check(&c.signed); got != c.want {
			t.Errorf("%s: got the flaw %q, want %q", name, got, c.want)
		}
	}
}

func TestKeyOfAnotherUserHandleIsUnknown(t *testing.T) {
	t.Parallel()
	s, key, _ := signin.WithKey(t, false)
	key.Make("AAAA", "AAAA")

	in := signin.Login(t, s)
	_, err := signin.ShowKey(s, in.ChallengeID, key.Sign(in.Options.Challenge))
	signin.WantFlaw(t, "a key with another handle", err, fault.MFAInvalid, mfa.FlawUnknown)
}

func TestLoginFromBeforeAKeyHasNoChallenge(t *testing.T) {
	t.Parallel()
	s, key := testkit.New(t), testkit.Authenticator()
	signin.Register(t, s)
	seed := signin.Protect(t, s)
	s.Clock.Advance(30 * time.Second)
	waiting := signin.Login(t, s).ChallengeID

	code := signin.AppCode(t, seed, s.Clock.Now())
	in := auth.ChallengeInput{ID: signin.Login(t, s).ChallengeID, Type: mfa.TOTP, Code: code}
	_, err := signin.EnrollKey(t, s, testkit.Do(t, s.As(""), auth.VerifyFactor.Call, in).AccessToken, key, false)
	testkit.ExpectCode(t, "add a key", err, "")

	_, err = signin.ShowKey(s, waiting, key.Sign(""))
	signin.WantFlaw(t, "a signature of the empty challenge", err, fault.MFAInvalid, mfa.FlawSignature)
}

func TestRecoveryCodesReportOutages(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	guard.ReportsOutages(t, s, s.Root, "mfa.recovery", auth.RenewInput{})
}

package auth_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/authenticator"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// A login requires a signature of the user's own key for this challenge, made on the site with
// the user present.
func TestSecurityKeySignatures(t *testing.T) {
	s, key, codes := signin.WithKey(t, false)
	if len(codes) != 10 {
		t.Errorf("the recovery codes are %v", codes)
	}

	stranger := testkit.Authenticator()
	stranger.Make("AAAA", "AAAA")
	for what, test := range map[string]struct {
		reason mfa.Flaw
		spoil  func(key *authenticator.Authenticator, challenge string) []byte
	}{
		"another page": {mfa.FlawOrigin, func(key *authenticator.Authenticator, c string) []byte {
			key.Origin = "https://weir.example.evil"
			return key.Sign(c)
		}},
		"another site": {mfa.FlawSite, func(key *authenticator.Authenticator, c string) []byte {
			key.Site = "evil.example"
			return key.Sign(c)
		}},
		"user not verified": {mfa.FlawVerification, func(key *authenticator.Authenticator, c string) []byte {
			key.Careless = true
			return key.Sign(c)
		}},
		"another challenge":  {mfa.FlawSignature, func(key *authenticator.Authenticator, _ string) []byte { return key.Sign("AAAA") }},
		"the key of another": {"unknown", func(_ *authenticator.Authenticator, c string) []byte { return stranger.Sign(c) }},
		"no assertion":       {mfa.FlawForm, func(*authenticator.Authenticator, string) []byte { return []byte(`{"id":1}`) }},
	} {
		in, spoiled := signin.Login(t, s), *key
		if in.Result != "mfa_required" || fmt.Sprint(in.Methods) != "[webauthn recovery]" || in.Options == nil || len(in.Options.Allow) != 1 {
			t.Fatalf("the login returned %+v", in)
		}
		_, err := signin.ShowKey(s, in.ChallengeID, test.spoil(&spoiled, in.Options.Challenge))
		signin.WantFlaw(t, what, err, fault.MFAInvalid, test.reason)
		out, err := signin.ShowKey(s, in.ChallengeID, key.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "the right one", err, "")
		if err == nil {
			testkit.ExpectCode(t, "its session", signin.Me(s, out.AccessToken), "")
		}
		_, err = signin.ShowKey(s, in.ChallengeID, key.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "once more", err, fault.Unauthenticated)
	}

	in := signin.Login(t, s)
	for range session.MaxMisses {
		_, err := signin.ShowKey(s, in.ChallengeID, key.Sign("AAAA"))
		testkit.ExpectCode(t, "a wrong one", err, fault.MFAInvalid)
	}

	_, err := signin.ShowKey(s, in.ChallengeID, key.Sign(in.Options.Challenge))
	testkit.ExpectCode(t, "the right one behind five", err, fault.Unauthenticated)
	s.Verify()
}

// A passkey replaces both password and second factor, once per challenge.
func TestPasskeys(t *testing.T) {
	s, key, _ := signin.WithKey(t, true)
	challenge := signin.PasskeyChallenge(t, s)
	signed := key.Sign(challenge)
	enter := func() (auth.ChallengeResult, error) {
		return auth.FinishPasskeyLogin.Call(t.Context(), s.As(""), auth.PasskeyInput{Assertion: signed})
	}
	out, err := enter()
	testkit.ExpectCode(t, "log in", err, "")
	_, err = auth.Renew.Call(t.Context(), s.As(out.AccessToken), auth.RenewInput{})
	testkit.ExpectCode(t, "what takes a fresh factor", err, "")
	_, err = enter()
	testkit.ExpectCode(t, "again", err, fault.InvalidToken)
	before := s.Length()
	_, err = signin.ByPasskey(s, "AAAA", key)
	testkit.ExpectCode(t, "not asked for", err, fault.InvalidToken)
	if s.Length() != before {
		t.Error("an anonymous call was added to the log")
	}
	late := signin.PasskeyChallenge(t, s)
	s.Clock.Advance(session.ChallengeFor * time.Second)
	_, err = signin.ByPasskey(s, late, key)
	testkit.ExpectCode(t, "too late", err, fault.InvalidToken)

	challenge, careless := signin.PasskeyChallenge(t, s), *key
	careless.Careless = true
	for range session.MaxMisses {
		_, err = signin.ByPasskey(s, challenge, &careless)
		signin.WantFlaw(t, "without user verification", err, fault.Unauthenticated, mfa.FlawVerification)
	}
	_, err = signin.ByPasskey(s, challenge, key)
	testkit.ExpectCode(t, "behind five wrong ones", err, fault.InvalidToken)

	// A key that is only a second factor does not replace the password.
	second := testkit.Authenticator()
	second.Counts = false
	codes, err := signin.EnrollKey(t, s, out.AccessToken, second, false)
	testkit.ExpectCode(t, "a second key", err, "")
	if codes != nil {
		t.Error("there are new recovery codes, and the earlier codes would be void")
	}
	_, err = signin.ByPasskey(s, signin.PasskeyChallenge(t, s), second)
	signin.WantFlaw(t, "a second factor alone", err, fault.Unauthenticated, "unknown")
	for range 2 {
		in := signin.Login(t, s)
		_, err = signin.ShowKey(s, in.ChallengeID, second.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "one that does not count", err, "")
	}
	_, err = signin.EnrollKey(t, s, out.AccessToken, key, false)
	testkit.ExpectCode(t, "the first once more", err, fault.AlreadyExists)
	s.Verify()
}

// After a password reset or a restore, a passkey no longer works without the password. It
// remains a second factor.
func TestPasskeysAfterPasswordReset(t *testing.T) {
	reset := func(s *testkit.Solo, keep bool) {
		t.Helper()
		_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: signin.Email})
		testkit.ExpectCode(t, "forgot", err, "")
		_, _, token := signin.LastMessage(t, s)
		_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password, KeepKeys: keep})
		testkit.ExpectCode(t, "reset", err, "")
	}

	for what, end := range map[string]func(s *testkit.Solo){
		"a reset": func(s *testkit.Solo) { reset(s, false) },
		"a restore": func(s *testkit.Solo) {
			s.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)})
			reset(s, true)
		},
	} {
		s, key, _ := signin.WithKey(t, true)
		reset(s, true)
		_, err := signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
		testkit.ExpectCode(t, "with keep_keys", err, "")
		end(s)
		_, err = signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
		signin.WantFlaw(t, "behind "+what, err, fault.Unauthenticated, "unknown")
		in := signin.Login(t, s)
		_, err = signin.ShowKey(s, in.ChallengeID, key.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "with the new password", err, "")
	}
}

// Adding another factor requires using an existing one. An app and keys can be used together.
func TestSeveralFactors(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	before := signin.Login(t, s).AccessToken
	seed := signin.Protect(t, s)
	key := testkit.Authenticator()
	_, err := signin.EnrollKey(t, s, before, key, true)
	testkit.ExpectCode(t, "by the password alone", err, fault.StepUpRequired)
	s.Clock.Advance(30 * time.Second)
	out, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: signin.Login(t, s).ChallengeID, Type: "totp", Code: signin.AppCode(t, seed, s.Clock.Now())})
	testkit.ExpectCode(t, "by both", err, "")
	_, err = signin.EnrollKey(t, s, out.AccessToken, key, true)
	testkit.ExpectCode(t, "afterwards", err, "")
	in := signin.Login(t, s)
	if fmt.Sprint(in.Methods) != "[totp webauthn recovery]" {
		t.Errorf("the login accepts %v", in.Methods)
	}

	_, err = auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: in.ChallengeID, Type: "webauthn"})
	testkit.ExpectCode(t, "nothing", err, fault.ValidationFailed)
	_, err = auth.RemoveOf.Call(t.Context(), s.Admin(), auth.RemoveOfInput{ID: signin.Self(t, s, out.AccessToken)})
	testkit.ExpectCode(t, "take both away", err, "")
	signin.Login(t, s)
	if _, err = signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key); err == nil {
		t.Error("login with a removed passkey succeeded")
	}

	s.Verify()
}

// If a factor was replaced before it was confirmed, confirming it returns not-found for any
// input.
func TestConfirmReplacedFactor(t *testing.T) {
	s, key := testkit.New(t), testkit.Authenticator()
	signin.Register(t, s)
	as := s.As(signin.Login(t, s).AccessToken)
	made, err := auth.EnrollKey.Call(t.Context(), as, auth.KeyInput{Name: "stick"})
	testkit.ExpectCode(t, "begin", err, "")
	_, err = auth.EnrollKey.Call(t.Context(), as, auth.KeyInput{Name: "stick"})
	testkit.ExpectCode(t, "enroll again", err, "")
	for what, in := range map[string]auth.ConfirmInput{
		"a key":   {ID: made.ID, Credential: key.Make(made.Options.Challenge, made.Options.User.ID)},
		"a code":  {ID: made.ID, Code: "287082"},
		"nothing": {ID: made.ID},
	} {
		_, err := auth.Confirm.Call(t.Context(), as, in)
		testkit.ExpectCode(t, what, err, fault.NotFound)
	}
	s.Verify()
}

// Accounts with a factor from below the feature level of security keys keep it.
func TestFactorsOfOlderLevels(t *testing.T) {
	s := testkit.At(t, 4)
	signin.Register(t, s)
	seed := signin.Protect(t, s)
	_, err := auth.StartPasskeyLogin.Call(t.Context(), s.As(""), auth.StartPasskeyInput{})
	testkit.ExpectCode(t, "a passkey below its level", err, fault.FeatureLevel)
	in := signin.Login(t, s)
	_, err = signin.ShowKey(s, in.ChallengeID, testkit.Authenticator().Sign("AAAA"))
	testkit.ExpectCode(t, "a key below its level", err, fault.FeatureLevel)
	_, err = system.RaiseLevel.Call(t.Context(), s.Admin(), system.RaiseLevelInput{Level: 5})
	testkit.ExpectCode(t, "raise the level", err, "")
	s.Clock.Advance(30 * time.Second)
	out, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: in.ChallengeID, Type: "totp", Code: signin.AppCode(t, seed, s.Clock.Now())})
	testkit.ExpectCode(t, "the app", err, "")
	_, err = signin.EnrollKey(t, s, out.AccessToken, testkit.Authenticator(), false)
	testkit.ExpectCode(t, "a key beside it", err, "")
	if in := signin.Login(t, s); fmt.Sprint(in.Methods) != "[totp webauthn recovery]" {
		t.Errorf("the login accepts %v", in.Methods)
	}

	s.Verify()
}

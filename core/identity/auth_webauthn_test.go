package identity_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/authenticator"
	"github.com/weir-store/weir/tests/testkit"
)

// enroll adds a security key and returns the recovery codes.
func enroll(t *testing.T, s *testkit.Solo, token string, key *authenticator.Authenticator, passkey bool) ([]string, error) {
	t.Helper()
	made, err := auth.EnrollKey.Call(t.Context(), s.As(token), auth.KeyInput{Name: "stick", Passkey: passkey})
	if err != nil {
		return nil, err
	}
	out, err := auth.Confirm.Call(t.Context(), s.As(token), auth.ConfirmInput{
		ID: made.ID, Credential: key.Make(made.Options.Challenge, made.Options.User.ID),
	})
	return out.Codes, err
}

// withKey returns a store with a user who has a security key, and the key.
func withKey(t *testing.T, passkey bool) (*testkit.Solo, *authenticator.Authenticator, []string) {
	t.Helper()
	s, key := testkit.New(t), testkit.Authenticator()
	register(t, s)
	codes, err := enroll(t, s, login(t, s).AccessToken, key, passkey)
	if err != nil {
		t.Fatal(err)
	}
	return s, key, codes
}

func self(t *testing.T, s *testkit.Solo, token string) urn.ID {
	t.Helper()
	who, err := auth.Me.Call(t.Context(), s.As(token), auth.MeInput{})
	if err != nil {
		t.Fatal(err)
	}
	return who.ID
}

func show(s *testkit.Solo, challenge urn.ID, assertion []byte) (auth.ChallengeResult, error) {
	return auth.VerifyFactor.Call(context.Background(), s.As(""), auth.ChallengeInput{ID: challenge, Type: "webauthn", Assertion: op.JSON(assertion)})
}

// wantFlaw fails the test unless the key was rejected with the reason.
func wantFlaw(t *testing.T, what string, err error, code fault.Code, reason mfa.Flaw) {
	t.Helper()
	f, ok := fault.Of(err)
	if !ok || f.Code != code || len(f.Members) == 0 || f.Members[0].Value != string(reason) {
		t.Errorf("%s: %v, want %s for %s", what, err, code, reason)
	}
}

// A login requires a signature of the user's own key for this challenge, made on the site with
// the user present.
func TestSecurityKeySignatures(t *testing.T) {
	s, key, codes := withKey(t, false)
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
		in, spoiled := login(t, s), *key
		if in.Result != "mfa_required" || fmt.Sprint(in.Methods) != "[webauthn recovery]" || in.Options == nil || len(in.Options.Allow) != 1 {
			t.Fatalf("the login returned %+v", in)
		}
		_, err := show(s, in.ChallengeID, test.spoil(&spoiled, in.Options.Challenge))
		wantFlaw(t, what, err, fault.MFAInvalid, test.reason)
		out, err := show(s, in.ChallengeID, key.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "the right one", err, "")
		if err == nil {
			testkit.ExpectCode(t, "its session", me(s, out.AccessToken), "")
		}
		_, err = show(s, in.ChallengeID, key.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "once more", err, fault.Unauthenticated)
	}
	in := login(t, s)
	for range session.MaxMisses {
		_, err := show(s, in.ChallengeID, key.Sign("AAAA"))
		testkit.ExpectCode(t, "a wrong one", err, fault.MFAInvalid)
	}
	_, err := show(s, in.ChallengeID, key.Sign(in.Options.Challenge))
	testkit.ExpectCode(t, "the right one behind five", err, fault.Unauthenticated)
	s.Verify()
}

// A key whose signature counter decreased may have been copied. It is suspended with an alert
// in the audit trail, and login still requires a factor.
func TestCopiedKeysAreSuspended(t *testing.T) {
	s, key, codes := withKey(t, true)
	twin := *key
	in := login(t, s)
	_, err := show(s, in.ChallengeID, key.Sign(in.Options.Challenge))
	testkit.ExpectCode(t, "the first of two", err, "")
	in = login(t, s)
	_, err = show(s, in.ChallengeID, twin.Sign(in.Options.Challenge))
	wantFlaw(t, "the other", err, fault.MFAInvalid, "copied")
	if in = login(t, s); fmt.Sprint(in.Methods) != "[recovery]" || in.Options != nil || in.AccessToken != "" {
		t.Errorf("a later login returned %+v", in)
	}
	_, err = byPasskey(s, await(t, s), key)
	wantFlaw(t, "without a password", err, fault.Unauthenticated, "unknown")
	typed := " " + strings.ToLower(strings.ReplaceAll(codes[0], "-", " "))
	out, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: in.ChallengeID, Type: "recovery", Code: typed})
	testkit.ExpectCode(t, "a recovery code in lower case and without dashes", err, "")
	list, err := auth.ListFactors.Call(t.Context(), s.As(out.AccessToken), auth.FactorsInput{})
	testkit.ExpectCode(t, "list", err, "")
	if len(list.Methods) != 1 || list.Methods[0].Status != "suspended" || !list.Enabled {
		t.Errorf("listed: %+v", list)
	}
	trail, err := audit.Entries.Call(t.Context(), s.Admin(), audit.EntriesInput{Filter: audit.Filter{Action: "alert"}})
	testkit.ExpectCode(t, "the trail", err, "")
	if len(trail.Items) != 1 || trail.Items[0].TargetID != self(t, s, out.AccessToken) {
		t.Errorf("the alerts are %+v", trail.Items)
	}
	_, err = auth.Remove.Call(t.Context(), s.As(out.AccessToken), auth.RemoveInput{ID: list.Methods[0].ID})
	testkit.ExpectCode(t, "remove it", err, "")
	s.Verify()
}

// A login that was delayed while the key signed another one does not suspend the key.
func TestSlowLoginsSuspendNoKey(t *testing.T) {
	s, key, _ := withKey(t, false)
	slow, fast := login(t, s), login(t, s)
	_, err := show(s, slow.ChallengeID, key.Sign(slow.Options.Challenge))
	testkit.ExpectCode(t, "the first", err, "")
	held, err := entry.Decode(s.Entries[len(s.Entries)-1])
	if err != nil {
		t.Fatal(err)
	}
	again := login(t, s)
	_, err = show(s, fast.ChallengeID, key.Sign(fast.Options.Challenge))
	testkit.ExpectCode(t, "the second", err, "")
	// The first signature is sent again for another login.
	c := held.Commands[0]
	in := auth.ChallengeInput{}
	if err := op.Unmarshal(c.Items[0].Input, &in); err != nil {
		t.Fatal(err)
	}
	in.ID = again.ChallengeID
	c.Items[0].Input, _ = op.Marshal(in)
	out, refused := s.Judge(&c)
	if refused != nil {
		t.Fatal(refused)
	}
	testkit.ExpectCode(t, "what came late", op.Refuse(auth.VerifyFactor.Operation, out.Outputs[0]), fault.MFAInvalid)
	if in := login(t, s); in.Options == nil {
		t.Error("the key is suspended")
	}
}

func await(t *testing.T, s *testkit.Solo) string {
	t.Helper()
	out, err := auth.StartPasskeyLogin.Call(t.Context(), s.As(""), auth.StartPasskeyInput{})
	if err != nil {
		t.Fatal(err)
	}
	return out.Options.Challenge
}

func byPasskey(s *testkit.Solo, challenge string, key *authenticator.Authenticator) (auth.ChallengeResult, error) {
	return auth.FinishPasskeyLogin.Call(context.Background(), s.As(""), auth.PasskeyInput{Assertion: key.Sign(challenge)})
}

// A passkey replaces both password and second factor, once per challenge.
func TestPasskeys(t *testing.T) {
	s, key, _ := withKey(t, true)
	challenge := await(t, s)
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
	_, err = byPasskey(s, "AAAA", key)
	testkit.ExpectCode(t, "not asked for", err, fault.InvalidToken)
	if s.Length() != before {
		t.Error("an anonymous call was added to the log")
	}
	late := await(t, s)
	s.Clock.Advance(session.ChallengeFor * time.Second)
	_, err = byPasskey(s, late, key)
	testkit.ExpectCode(t, "too late", err, fault.InvalidToken)

	challenge, careless := await(t, s), *key
	careless.Careless = true
	for range session.MaxMisses {
		_, err = byPasskey(s, challenge, &careless)
		wantFlaw(t, "without user verification", err, fault.Unauthenticated, mfa.FlawVerification)
	}
	_, err = byPasskey(s, challenge, key)
	testkit.ExpectCode(t, "behind five wrong ones", err, fault.InvalidToken)

	// A key that is only a second factor does not replace the password.
	second := testkit.Authenticator()
	second.Counts = false
	codes, err := enroll(t, s, out.AccessToken, second, false)
	testkit.ExpectCode(t, "a second key", err, "")
	if codes != nil {
		t.Error("there are new recovery codes, and the earlier codes would be void")
	}
	_, err = byPasskey(s, await(t, s), second)
	wantFlaw(t, "a second factor alone", err, fault.Unauthenticated, "unknown")
	for range 2 {
		in := login(t, s)
		_, err = show(s, in.ChallengeID, second.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "one that does not count", err, "")
	}
	_, err = enroll(t, s, out.AccessToken, key, false)
	testkit.ExpectCode(t, "the first once more", err, fault.AlreadyExists)
	s.Verify()
}

// After a password reset or a restore, a passkey no longer works without the password. It
// remains a second factor.
func TestPasskeysAfterPasswordReset(t *testing.T) {
	reset := func(s *testkit.Solo, keep bool) {
		t.Helper()
		_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: email})
		testkit.ExpectCode(t, "forgot", err, "")
		_, _, token := lastMessage(t, s)
		_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: password, KeepKeys: keep})
		testkit.ExpectCode(t, "reset", err, "")
	}
	for what, end := range map[string]func(s *testkit.Solo){
		"a reset": func(s *testkit.Solo) { reset(s, false) },
		"a restore": func(s *testkit.Solo) {
			s.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)})
			reset(s, true)
		},
	} {
		s, key, _ := withKey(t, true)
		reset(s, true)
		_, err := byPasskey(s, await(t, s), key)
		testkit.ExpectCode(t, "with keep_keys", err, "")
		end(s)
		_, err = byPasskey(s, await(t, s), key)
		wantFlaw(t, "behind "+what, err, fault.Unauthenticated, "unknown")
		in := login(t, s)
		_, err = show(s, in.ChallengeID, key.Sign(in.Options.Challenge))
		testkit.ExpectCode(t, "with the new password", err, "")
	}
}

// Adding another factor requires using an existing one. An app and keys can be used together.
func TestSeveralFactors(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	before := login(t, s).AccessToken
	seed := protect(t, s)
	key := testkit.Authenticator()
	_, err := enroll(t, s, before, key, true)
	testkit.ExpectCode(t, "by the password alone", err, fault.StepUpRequired)
	s.Clock.Advance(30 * time.Second)
	out, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: login(t, s).ChallengeID, Type: "totp", Code: app(t, seed, s.Clock.Now())})
	testkit.ExpectCode(t, "by both", err, "")
	_, err = enroll(t, s, out.AccessToken, key, true)
	testkit.ExpectCode(t, "afterwards", err, "")
	in := login(t, s)
	if fmt.Sprint(in.Methods) != "[totp webauthn recovery]" {
		t.Errorf("the login accepts %v", in.Methods)
	}
	_, err = auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: in.ChallengeID, Type: "webauthn"})
	testkit.ExpectCode(t, "nothing", err, fault.ValidationFailed)
	_, err = auth.RemoveOf.Call(t.Context(), s.Admin(), auth.RemoveOfInput{ID: self(t, s, out.AccessToken)})
	testkit.ExpectCode(t, "take both away", err, "")
	login(t, s)
	if _, err = byPasskey(s, await(t, s), key); err == nil {
		t.Error("login with a removed passkey succeeded")
	}
	s.Verify()
}

// If a factor was replaced before it was confirmed, confirming it returns not-found for any
// input.
func TestConfirmReplacedFactor(t *testing.T) {
	s, key := testkit.New(t), testkit.Authenticator()
	register(t, s)
	as := s.As(login(t, s).AccessToken)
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
	register(t, s)
	seed := protect(t, s)
	_, err := auth.StartPasskeyLogin.Call(t.Context(), s.As(""), auth.StartPasskeyInput{})
	testkit.ExpectCode(t, "a passkey below its level", err, fault.FeatureLevel)
	in := login(t, s)
	_, err = show(s, in.ChallengeID, testkit.Authenticator().Sign("AAAA"))
	testkit.ExpectCode(t, "a key below its level", err, fault.FeatureLevel)
	_, err = system.RaiseLevel.Call(t.Context(), s.Admin(), system.RaiseLevelInput{Level: 5})
	testkit.ExpectCode(t, "raise the level", err, "")
	s.Clock.Advance(30 * time.Second)
	out, err := auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: in.ChallengeID, Type: "totp", Code: app(t, seed, s.Clock.Now())})
	testkit.ExpectCode(t, "the app", err, "")
	_, err = enroll(t, s, out.AccessToken, testkit.Authenticator(), false)
	testkit.ExpectCode(t, "a key beside it", err, "")
	if in := login(t, s); fmt.Sprint(in.Methods) != "[totp webauthn recovery]" {
		t.Errorf("the login accepts %v", in.Methods)
	}
	s.Verify()
}

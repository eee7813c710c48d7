package auth_test

import (
	"crypto/sha256"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/webauthn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const unknownFactor urn.ID = "mfa_01890a5d0c1e7000a0000000000000ff"

// enrolling returns a store with a session of a user who has started to add an authenticator app.
func enrolling(t *testing.T) (*testkit.Solo, signin.Person, auth.Enrolled) {
	t.Helper()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)

	return s, ann, testkit.Do(t, ann, auth.Enroll.Call, auth.EnrollInput{})
}

// rightCode returns the confirmation of an app.
func rightCode(t *testing.T, s *testkit.Solo, app auth.Enrolled) auth.ConfirmInput {
	t.Helper()
	return auth.ConfirmInput{ID: app.ID, Code: signin.AppCode(t, app.Secret, s.Clock.Now())}
}

func TestConfirmationOfAnAppNeedsItsCode(t *testing.T) {
	t.Parallel()
	s, ann, app := enrolling(t)

	guard.Refused(t, fault.ValidationFailed, "/code", ann, "mfa.confirm", auth.ConfirmInput{ID: app.ID})

	for range 5 {
		s.Refused(fault.MFAInvalid, ann, "mfa.confirm", auth.ConfirmInput{ID: app.ID, Code: "x"})
	}
	s.Refused(fault.AccountLocked, ann, "mfa.confirm", rightCode(t, s, app))

	s.Clock.Advance(10 * time.Minute)
	s.Refused(fault.NotFound, ann, "mfa.confirm", rightCode(t, s, app))
	testkit.EqualText(t, s.Call(ann, "mfa.list", `{}`), params{"enabled": false, "methods": []any{}, "required": false})
}

func TestConfirmationOfAKeyNeedsItsCredential(t *testing.T) {
	t.Parallel()
	s, key := testkit.New(t), testkit.Authenticator()
	ann := signin.SignUp(s, signin.Email)
	made := testkit.Do(t, ann, auth.EnrollKey.Call, auth.KeyInput{})

	guard.Refused(t, fault.ValidationFailed, "/credential", ann, "mfa.confirm", auth.ConfirmInput{ID: made.ID})
	s.Refused(fault.MFAInvalid, ann, "mfa.confirm", auth.ConfirmInput{ID: made.ID, Credential: key.Make("AAAA", "AAAA")})
	testkit.EqualText(t, s.Call(ann, "mfa.list", `{}`)["enabled"], false)
}

func TestFactorsChangeOnlyAfterARecentProof(t *testing.T) {
	t.Parallel()
	s, ann, app := enrolling(t)
	withPassword := signin.SignIn(s, signin.Email, signin.Password)

	s.Refused(fault.PreconditionFailed, ann, "mfa.recovery", `{}`)
	s.Refused(fault.NotFound, ann, "mfa.remove", auth.RemoveInput{ID: unknownFactor})

	s.Call(ann, "mfa.confirm", rightCode(t, s, app))
	s.Refused(fault.NotFound, ann, "mfa.confirm", rightCode(t, s, app))
	s.Refused(fault.AlreadyExists, ann, "mfa.totp", `{}`)
	s.Refused(fault.StepUpRequired, withPassword, "mfa.recovery", `{}`)
	s.Refused(fault.StepUpRequired, withPassword, "mfa.remove", auth.RemoveInput{ID: app.ID})

	s.Call(ann, "mfa.remove", auth.RemoveInput{ID: app.ID})
	s.Refused(fault.SessionRevoked, withPassword, "auth.me", `{}`)

	old := signin.OldSession(t, s)
	s.Refused(fault.StepUpRequired, old, "mfa.totp", `{}`)
	s.Refused(fault.StepUpRequired, old, "mfa.webauthn", `{}`)
}

func TestAppIsAddedOnlyAfterAnExistingFactor(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	withPassword := signin.SignUp(s, signin.Email)
	_, err := signin.EnrollKey(t, s, signin.Login(t, s).AccessToken, testkit.Authenticator(), false)
	testkit.ExpectCode(t, "add a key", err, "")

	s.Refused(fault.StepUpRequired, withPassword, "mfa.totp", `{}`)
}

func TestFactorsAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.Register(t, s)
	token := signin.Login(t, s).AccessToken

	for range 20 {
		_, err := signin.EnrollKey(t, s, token, testkit.Authenticator(), false)
		testkit.ExpectCode(t, "a key within the limit", err, "")
	}

	s.Refused(fault.LimitExceeded, s.As(token), "mfa.webauthn", `{}`)
}

func TestCodesWorkOnce(t *testing.T) {
	t.Parallel()
	s, ann, app := enrolling(t)
	recovery := testkit.Do(t, ann, auth.Confirm.Call, rightCode(t, s, app)).Codes
	s.Clock.Advance(30 * time.Second)

	for kind, code := range map[string]string{mfa.TOTP: rightCode(t, s, app).Code, mfa.Recovery: recovery[0]} {
		in := auth.ChallengeInput{ID: signin.Login(t, s).ChallengeID, Type: kind}
		guard.Refused(t, fault.ValidationFailed, "/code", s.As(""), "mfa.verify", in)

		in.Code = code
		s.Call(s.As(""), "mfa.verify", in)

		in.ID = signin.Login(t, s).ChallengeID
		s.Refused(fault.MFAInvalid, s.As(""), "mfa.verify", in)
	}
}

func TestCodeIsRefusedWithoutAnApp(t *testing.T) {
	t.Parallel()
	s, _, _ := signin.WithKey(t, false)

	in := auth.ChallengeInput{ID: signin.Login(t, s).ChallengeID, Type: mfa.TOTP, Code: "123456"}
	s.Refused(fault.MFAInvalid, s.As(""), "mfa.verify", in)
}

func TestLogChecksASecondFactorAgain(t *testing.T) {
	t.Parallel()
	s, ann, app := enrolling(t)
	s.Call(ann, "mfa.confirm", rightCode(t, s, app))
	s.Clock.Advance(30 * time.Second)
	in := auth.ChallengeInput{ID: signin.Login(t, s).ChallengeID, Type: mfa.TOTP, Code: rightCode(t, s, app).Code}
	guard.Meanwhile(s, func() { s.Call(s.Admin(), "session.revoke_of", `{"id":%q}`, ann.ID) })

	s.Refused(fault.Unauthenticated, s.As(""), "mfa.verify", in)
}

func TestPasskeyEndsWithItsUser(t *testing.T) {
	t.Parallel()
	s, key, _ := signin.WithKey(t, true)
	first, err := signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
	testkit.ExpectCode(t, "an active user", err, "")
	user, challenge := signin.Self(t, s, first.AccessToken), signin.PasskeyChallenge(t, s)

	guard.Meanwhile(s, func() { s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, user) })
	for _, when := range []string{"during the login", "before the login"} {
		_, err = signin.ByPasskey(s, challenge, key)
		testkit.ExpectCode(t, "a user who is suspended "+when, err, fault.AccountDisabled)
	}
}

func TestInvalidAndCopiedPasskeys(t *testing.T) {
	t.Parallel()
	s, key, _ := signin.WithKey(t, true)
	twin := *key

	guard.Refused(t, fault.ValidationFailed, "/assertion", s.As(""), "auth.passkey_finish", `{"assertion":{"id":1}}`)

	_, err := signin.ByPasskey(s, signin.PasskeyChallenge(t, s), key)
	testkit.ExpectCode(t, "the original", err, "")

	_, err = signin.ByPasskey(s, signin.PasskeyChallenge(t, s), &twin)
	signin.WantFlaw(t, "the copy", err, fault.Unauthenticated, mfa.FlawCopied)
}

func TestLogRejectsAnAppAsAPasskey(t *testing.T) {
	t.Parallel()
	s, ann, app := enrolling(t)
	s.Call(ann, "mfa.confirm", rightCode(t, s, app))
	under := sha256.Sum256([]byte("passkey " + signin.PasskeyChallenge(t, s)))

	for _, factor := range []urn.ID{app.ID, unknownFactor} {
		in := auth.PasskeyInput{Under: under, PrincipalID: urn.ID(ann.ID), Signed: mfa.Signed{Factor: factor, Count: 1 << 40}}
		err := guard.Apply(t, s, s.Root, "auth.passkey_finish", in)
		signin.WantFlaw(t, string(factor), err, fault.Unauthenticated, mfa.FlawUnknown)
	}
}

func TestSecurityKeysNeedASite(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	s.Configure(func(c *gateway.Config) { op.Provide[mfa.CredentialVerifier](c.Services, webauthn.Site{}) })

	s.Refused(fault.PreconditionFailed, ann, "mfa.webauthn", `{}`)
	s.Refused(fault.PreconditionFailed, s.As(""), "auth.passkey_start", `{}`)
}

func TestFactorsReportOutages(t *testing.T) {
	t.Parallel()
	s, key, codes := signin.WithKey(t, true)
	challenge := signin.PasskeyChallenge(t, s)
	guard.ReportsOutages(t, s, "", "auth.passkey_finish", auth.PasskeyInput{Assertion: key.Sign(challenge)})

	in := auth.ChallengeInput{ID: signin.Login(t, s).ChallengeID, Type: mfa.Recovery, Code: codes[0]}
	guard.ReportsOutages(t, s, "", "mfa.verify", in)

	token := testkit.Do(t, s.As(""), auth.VerifyFactor.Call, in).AccessToken
	app := testkit.Do(t, s.As(token), auth.Enroll.Call, auth.EnrollInput{})
	guard.ReportsOutages(t, s, token, "mfa.confirm", rightCode(t, s, app))
}

func TestPolicyNamesOneExistingTarget(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, bob := signin.SignUp(s, signin.Email), signin.SignUp(s, "bob@example.com")
	org := signin.CreateOrg(t, ann)
	s.Call(s.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, bob.ID)
	const ofOrg = `{"org_id":%q,"required":true}`

	s.Refused(fault.ValidationFailed, s.Admin(), "mfa.require", `{"org_id":%q,"principal_id":"root","required":true}`, org)
	s.Refused(fault.NotFound, s.Admin(), "mfa.require", `{"principal_id":"unknown","required":true}`)
	s.Refused(fault.NotFound, s.Admin(), "mfa.require", ofOrg, "org_01890a5d0c1e7000a0000000000000ff")
	s.Refused(fault.PermissionDenied, bob, "mfa.require_of", ofOrg, org)
	s.Refused(fault.StepUpRequired, signin.OldSession(t, s), "mfa.require_of", ofOrg, org)

	s.Call(s.Admin(), "org.suspend", `{"id":%q}`, org)
	s.Refused(fault.NotFound, s.Admin(), "mfa.require", ofOrg, org)
	s.Refused(fault.NotFound, s.Admin(), "mfa.require_of", ofOrg, org)
	testkit.EqualText(t, s.Call(s.Admin(), "mfa.policy", `{}`)["items"], []any{})
}

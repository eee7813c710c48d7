package auth_test

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

// If an address was registered with several passwords, none of them works, because its owner
// chose at most one.
func TestContestedRegistration(t *testing.T) {
	const foreign, next = "Battery-Staple-8", "Staple-Battery-9"
	for name, passwords := range map[string][]string{"last": {signin.Password, foreign}, "first": {foreign, signin.Password}, "between": {signin.Password, foreign, signin.Password}} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			for _, p := range passwords {
				_, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: signin.Email, Password: p})
				testkit.ExpectCode(t, "register", err, "")
			}

			_, err := auth.Resend.Call(t.Context(), s.As(""), auth.ResendInput{Email: signin.Email})
			testkit.ExpectCode(t, "send it again", err, "")
			_, _, token := signin.LastMessage(t, s)
			out, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: token})
			testkit.ExpectCode(t, "verify", err, "")
			if !out.Choose {
				t.Error("the reply does not require choosing a password")
			}

			for _, p := range passwords {
				_, err := signin.Try(s, p)
				testkit.ExpectCode(t, p, err, fault.Unauthenticated)
			}

			reset := func() error {
				_, err := auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: next})
				return err
			}

			testkit.ExpectCode(t, "choose one", reset(), "")
			testkit.ExpectCode(t, "choose another", reset(), fault.InvalidToken)
			_, err = signin.Try(s, next)
			testkit.ExpectCode(t, "the one that was chosen", err, "")
			s.Verify()
		})
	}
}

// A password reset revokes everything that an attacker who knew the password could have
// created. Second factors stay; only an administrator can remove them.
func TestResetRevokesAccess(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	stranger := signin.Login(t, s)
	me, err := auth.Me.Call(t.Context(), s.As(stranger.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "the stranger", err, "")
	key := func() string {
		t.Helper()
		made, err := apikey.Issue.Call(t.Context(), s.As(stranger.AccessToken), apikey.IssueInput{Name: "way back", Scopes: []keyscope.Scope{"auth.me"}})
		if err != nil {
			t.Fatal(err)
		}
		return *made.Token
	}
	works := func(token string) error {
		_, err := auth.Me.Call(t.Context(), s.As(token), auth.MeInput{})
		return err
	}
	first := key()
	reset := func(keep bool, want int64) {
		t.Helper()
		_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: signin.Email})
		testkit.ExpectCode(t, "forgot", err, "")
		_, _, token := signin.LastMessage(t, s)
		out, err := auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password, KeepKeys: keep})
		testkit.ExpectCode(t, "reset", err, "")
		if out.Keys != want {
			t.Errorf("%d keys were ended, want %d", out.Keys, want)
		}
	}
	reset(true, 0)
	testkit.ExpectCode(t, "a key that was to be kept", works(first), "")
	stranger = signin.Login(t, s)
	second := key()
	signin.Protect(t, s)
	reset(false, 2)
	testkit.ExpectCode(t, "a key", works(first), fault.APIKeyInvalid)
	testkit.ExpectCode(t, "another", works(second), fault.APIKeyInvalid)

	if out := signin.Login(t, s); out.Result != "mfa_required" {
		t.Error("login succeeded without the second factor")
	}
	remove := func(as op.Runner, id urn.ID) error {
		_, err := auth.RemoveOf.Call(t.Context(), as, auth.RemoveOfInput{ID: id})
		return err
	}
	testkit.ExpectCode(t, "removed by another user", remove(s.User("bob"), me.ID), fault.PermissionDenied)
	testkit.ExpectCode(t, "of an unknown user", remove(s.Admin(), "unknown"), fault.NotFound)
	testkit.ExpectCode(t, "an administrator removes it", remove(s.Admin(), me.ID), "")
	testkit.ExpectCode(t, "again", remove(s.Admin(), me.ID), "")
	testkit.ExpectCode(t, "the owner", works(signin.Login(t, s).AccessToken), "")
	s.Verify()
}

// Locking an address does not lock out its owner on a known device, where failures are counted
// separately.
func TestKnownDeviceIsNotLocked(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	known := signin.Login(t, s).DeviceToken
	on := func(device, secret string) (auth.LoggedIn, error) {
		return auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: signin.Email, Password: secret, Remembered: device})
	}
	locked := func(what, device string, want fault.Code) {
		t.Helper()
		for range 5 {
			_, err := on(device, "wrong")
			testkit.ExpectCode(t, "a miss "+what, err, fault.Unauthenticated)
		}
		_, err := on(device, signin.Password)
		testkit.ExpectCode(t, "the right password "+what, err, want)
	}
	locked("elsewhere", "", fault.AccountLocked)
	_, err := on(known+"x", signin.Password)
	testkit.ExpectCode(t, "unknown device", err, fault.AccountLocked)
	out, err := on(known, signin.Password)
	testkit.ExpectCode(t, "the device", err, "")
	if out.DeviceToken != known {
		t.Error("the device token changed")
	}
	_, err = signin.Try(s, signin.Password)
	testkit.ExpectCode(t, "elsewhere, after a login on the device", err, fault.AccountLocked)
	locked("on the device", known, fault.AccountLocked)
	s.Clock.Advance(time.Hour)

	seed := signin.Protect(t, s)
	guess := func(device, code string) (auth.ChallengeResult, error) {
		t.Helper()
		waits, err := on(device, signin.Password)
		testkit.ExpectCode(t, "the password", err, "")
		return auth.VerifyFactor.Call(t.Context(), s.As(""), auth.ChallengeInput{ID: waits.ChallengeID, Type: "totp", Code: code, Last: device})
	}
	for range 5 {
		_, err := guess("", "x")
		testkit.ExpectCode(t, "a wrong code", err, fault.MFAInvalid)
	}
	_, err = signin.Try(s, signin.Password)
	testkit.ExpectCode(t, "elsewhere", err, fault.AccountLocked)
	last, err := guess(known, signin.AppCode(t, seed, s.Clock.Now().Add(30*time.Second)))
	testkit.ExpectCode(t, "the code on the device", err, "")
	if last.DeviceToken != known {
		t.Error("the device token changed")
	}
	_, err = auth.Change.Call(t.Context(), s.As(last.AccessToken), auth.ChangeInput{Current: signin.Password, New: "Battery-Staple-8"})
	testkit.ExpectCode(t, "a new password", err, "")
	s.Clock.Advance(time.Hour)
	for range 5 {
		_, err = signin.Try(s, "wrong")
		testkit.ExpectCode(t, "a miss", err, fault.Unauthenticated)
	}
	_, err = on(known, "Battery-Staple-8")
	testkit.ExpectCode(t, "the device of the old password", err, fault.AccountLocked)
	s.Verify()
}

// Keys and passwords that were revoked after the backup do not work after a restore that
// revokes all.
func TestRestoreRevokesAll(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	bob := s.Token("bob")
	// Ann has a password; dan accepted an invitation and has none. Both requested a reset.
	host := s.User("usr_01890a5d0c1e7000a0000000000000b0")
	accept(t, s, host, signin.CreateOrg(t, host), "dan@example.com")
	var tokens []string
	for _, address := range []string{signin.Email, "dan@example.com"} {
		_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: address})
		testkit.ExpectCode(t, "forgot", err, "")
		_, _, token := signin.LastMessage(t, s)
		tokens = append(tokens, token)
	}

	key := urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000099", Secret: "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}
	sum := key.Digest()
	s.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: key.KeyID, Digest: hex.EncodeToString(sum[:])})
	testkit.ExpectCode(t, "a key", signin.Me(s, bob), fault.APIKeyInvalid)
	testkit.ExpectCode(t, "the administrator's old key", signin.Me(s, s.Root), fault.APIKeyInvalid)
	testkit.ExpectCode(t, "the new one", signin.Me(s, key.Reveal()), "")
	_, err := signin.Try(s, signin.Password)
	testkit.ExpectCode(t, "a password", err, fault.Unauthenticated)
	for _, token := range tokens {
		_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password})
		testkit.ExpectCode(t, "reset token", err, fault.InvalidToken)
	}

	_, err = auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: signin.Email})
	testkit.ExpectCode(t, "forgot", err, "")
	_, _, token := signin.LastMessage(t, s)
	_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password})
	testkit.ExpectCode(t, "a new password", err, "")
	testkit.ExpectCode(t, "the owner", signin.Me(s, signin.Login(t, s).AccessToken), "")
}

// accept invites an address and accepts with the token, which creates a user without a
// password.
func accept(t *testing.T, s *testkit.Solo, owner op.Runner, to urn.ID, address string) urn.ID {
	t.Helper()
	i, err := invitation.Create.Call(t.Context(), owner, invitation.CreateInput{
		ID: to, Identifier: address, Role: tenancy.Member, ExpiresAt: state.Time(s.Clock.Now().Add(time.Hour).UnixMicro()),
	})
	testkit.ExpectCode(t, "invite", err, "")
	out, err := invitation.Accept.Call(t.Context(), s.As(""), invitation.AcceptInput{ID: i.ID, Token: &i.Token})
	testkit.ExpectCode(t, "accept", err, "")
	return out.Membership.UsrID
}

// A user who was created with the token of an invitation does not block the owner of the
// address from registering. An invitee who verifies the address keeps the membership.
func TestInvitationTokenVerifiesNoAddress(t *testing.T) {
	s := testkit.New(t)
	bob := s.User("usr_01890a5d0c1e7000a0000000000000b0")
	acme := signin.CreateOrg(t, bob)
	foreign := accept(t, s, bob, acme, signin.Email)
	signin.Register(t, s)
	ann, err := auth.Me.Call(t.Context(), s.As(signin.Login(t, s).AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "the owner", err, "")
	if ann.ID == foreign || len(ann.Tenants) != 0 || !ann.Verified {
		t.Errorf("the registered user is %+v", ann)
	}

	const other = "dan@example.com"
	dan := accept(t, s, bob, acme, other)
	_, err = auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: other})
	testkit.ExpectCode(t, "forgot", err, "")
	_, _, token := signin.LastMessage(t, s)
	_, err = auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: signin.Password})
	testkit.ExpectCode(t, "a first password", err, "")
	out, err := auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: other, Password: signin.Password})
	testkit.ExpectCode(t, "the invitee", err, "")
	me, err := auth.Me.Call(t.Context(), s.As(out.AccessToken), auth.MeInput{})
	testkit.ExpectCode(t, "own profile", err, "")
	if me.ID != dan || len(me.Tenants) != 1 || !me.Verified {
		t.Errorf("the invitee is %+v", me)
	}
	_, err = auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: other, Password: "Battery-Staple-8"})
	testkit.ExpectCode(t, "registration of the address", err, "")
	if kind, _, _ := signin.LastMessage(t, s); kind != mail.AccountExists {
		t.Errorf("the owner receives a message of kind %s", kind)
	}
	s.Verify()
}

// A restore revokes any number of keys in several steps.
func TestRevokeAllInSteps(t *testing.T) {
	s := testkit.New(t)
	for _, id := range []urn.ID{"ann", "bob"} {
		s.Token(id)
		for range 100 {
			if _, err := apikey.Create.Call(t.Context(), s.Admin(), apikey.CreateInput{PrincipalID: id, Name: "test"}); err != nil {
				t.Fatal(err)
			}
		}
	}
	in := auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)}
	steps, keys := 0, int64(0)
	for done := false; !done; steps++ {
		var out auth.RevokedAll
		if err := op.Unmarshal(s.System(auth.RevokeAll.Operation, in), &out); err != nil {
			t.Fatal(err)
		}
		keys += out.Keys
		in.After, done = out.Next, out.Next == ""
	}
	if steps < 2 || keys != 203 {
		t.Errorf("%d keys ended in %d steps", keys, steps)
	}
}

package auth_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestFirstLoginReplacesAnImportedHash(t *testing.T) {
	s := testkit.New(t)
	passwords := signin.WatchPasswords(s)
	signin.ImportUser(t, s)
	_, err := signin.Try(s, "wrong")
	testkit.ExpectCode(t, "a wrong password", err, fault.Unauthenticated)
	first := testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: signin.Email, Password: signin.FormerPassword})
	second := testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: signin.Email, Password: signin.FormerPassword, Remembered: first.DeviceToken})
	if got := passwords.Checked; got[1] != signin.FormerHash || !strings.HasPrefix(got[2], "$argon2id$") || passwords.Hashed != 1 {
		t.Errorf("the logins have checked %q and made %d hashes", got, passwords.Hashed)
	}
	if err := signin.Me(s, first.AccessToken); err != nil || second.DeviceToken != first.DeviceToken {
		t.Errorf("the session or the device token has ended: %v", err)
	}
	if log := bytes.Join(s.EntriesFrom(0), nil); bytes.Contains(log, []byte("SwB5Abdl")) || bytes.Contains(log, []byte("argon2")) {
		t.Error("the log has a hash")
	}
	s.Verify()
}

func TestFirstLoginKeepsAPasswordThatWasChangedMeanwhile(t *testing.T) {
	s := testkit.New(t)
	passwords := signin.WatchPasswords(s)
	host := s.Host("shop")
	user := signin.ImportUser(t, s)
	passwords.AfterCheck = func() {
		testkit.Do(t, s.For(host, user), auth.Change.Call, auth.ChangeInput{Current: signin.FormerPassword, New: signin.Password})
	}
	for range 2 {
		_, err := signin.Try(s, signin.FormerPassword)
		testkit.ExpectCode(t, "the former password", err, fault.Unauthenticated)
	}
	signin.Login(t, s)
}

func TestPendingRegistrationGetsNoCreatedAccount(t *testing.T) {
	s := testkit.New(t)
	asked := testkit.Do(t, s.As(""), auth.Register.Call, auth.RegisterInput{Email: signin.Email, Password: signin.Password})
	signin.ImportUser(t, s)
	_ = testkit.Fails(t, fault.InvalidToken, s.As(""), auth.Verify.Call, auth.VerifyInput{Token: asked.Token})
	if _, err := signin.Try(s, signin.Password); err == nil {
		t.Error("the password of the registration is accepted")
	}
	_, err := signin.Try(s, signin.FormerPassword)
	testkit.ExpectCode(t, "the imported password", err, "")
}

func TestCreatedAccountInheritsNoTokenAndNoLock(t *testing.T) {
	s := testkit.New(t)
	former := signin.ImportUser(t, s)
	reset := signin.ResetRequest(s, signin.Email)
	s.Call(s.Admin(), "principal.archive", params{"id": former})
	for range 5 {
		_, err := signin.Try(s, "wrong")
		testkit.ExpectCode(t, "a login without an account", err, fault.Unauthenticated)
	}
	testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{Email: signin.Email})
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	_, err := signin.Try(s, "wrong")
	testkit.ExpectCode(t, "the first login of the account", err, fault.Unauthenticated)
}

package identity_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/erasure"
)

// formerHash is the hash of formerPassword, which the policy would refuse.
const (
	formerHash     = "$pbkdf2$i=4096$c2FsdA$SwB5AbdlSJq+rUnZJvch0GWkKcE"
	formerPassword = "password"
)

// watchedPasswords records the hashes that logins check, and counts the new ones.
type watchedPasswords struct {
	auth.Passwords
	checked []string
	hashed  int
	// afterCheck runs once, between the check of a password and its log entry.
	afterCheck func()
}

func (w *watchedPasswords) Matches(ctx context.Context, hash, password string) (ok, outdated bool, err error) {
	w.checked = append(w.checked, hash)
	if run := w.afterCheck; run != nil {
		w.afterCheck = nil
		defer run()
	}
	return w.Passwords.Matches(ctx, hash, password)
}

func (w *watchedPasswords) Hash(ctx context.Context, password string) (string, error) {
	w.hashed++
	return w.Passwords.Hash(ctx, password)
}

func (w *watchedPasswords) CheckHash(hash string) error {
	return w.Passwords.(account.Passwords).CheckHash(hash)
}

func watchPasswords(s *testkit.Solo) *watchedPasswords {
	w := &watchedPasswords{}
	s.Configure(func(c *gateway.Config) {
		w.Passwords = op.Provided[auth.Passwords](c.Services)
		op.Provide[auth.Passwords](c.Services, w)
		op.Provide[account.Passwords](c.Services, w)
	})
	return w
}

func importUser(t *testing.T, s *testkit.Solo) urn.ID {
	t.Helper()
	return testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{Email: email, PasswordHash: formerHash}).ID
}

func TestHostCreatesAUserWithAProfileInOneCall(t *testing.T) {
	for name, s := range map[string]*testkit.Solo{"plain": testkit.New(t), "sealed": testkit.NewSealed(t)} {
		host := s.As(s.Host("shop"))
		batch := op.Call{IdempotencyKey: "short", Items: []op.Item{
			{Op: "user.create", Input: fmt.Appendf(nil, `{"email":" Ann@Example.com","password":%q}`, password)},
			{Op: "object.create", Input: op.JSON(`{"type":"profile","data":{"bio":"hello"}}`)},
			{Op: "object.transfer", Input: op.JSON(`{"id":{"$result":[1,"id"]},"owner_id":{"$result":[0,"id"]}}`)},
		}}
		first, second := batch, batch
		reply, err := host.Run(t.Context(), &first)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if again, err := host.Run(t.Context(), &second); err != nil || !again.Replayed || !bytes.Equal(again.Output, reply.Output) {
			t.Errorf("%s: the repeated call: %+v, %v", name, again, err)
		}
		var out struct{ Results []struct{ ID urn.ID } }
		if err := json.Unmarshal(reply.Output, &out); err != nil {
			t.Fatal(err)
		}
		profile := testkit.Do(t, s.As(login(t, s).AccessToken), objects.Get.Call, objects.GetInput{ID: out.Results[1].ID})
		if profile.OwnerID != out.Results[0].ID {
			t.Errorf("%s: the profile belongs to %s", name, profile.OwnerID)
		}
		if log := bytes.Join(s.EntriesFrom(0), nil); bytes.Contains(log, []byte(password)) || bytes.Contains(log, []byte("argon2")) || bytes.Contains(log, []byte("Example.com")) {
			t.Errorf("%s: the log has the address, the password or its hash", name)
		}
		s.Verify()
	}
}

func TestFirstLoginReplacesAnImportedHash(t *testing.T) {
	s := testkit.New(t)
	passwords := watchPasswords(s)
	importUser(t, s)
	_, err := try(s, "wrong")
	testkit.ExpectCode(t, "a wrong password", err, fault.Unauthenticated)
	first := testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: email, Password: formerPassword})
	second := testkit.Do(t, s.As(""), auth.Login.Call, auth.LoginInput{Identifier: email, Password: formerPassword, Remembered: first.DeviceToken})
	if got := passwords.checked; got[1] != formerHash || !strings.HasPrefix(got[2], "$argon2id$") || passwords.hashed != 1 {
		t.Errorf("the logins have checked %q and made %d hashes", got, passwords.hashed)
	}
	if err := me(s, first.AccessToken); err != nil || second.DeviceToken != first.DeviceToken {
		t.Errorf("the session or the device token has ended: %v", err)
	}
	if log := bytes.Join(s.EntriesFrom(0), nil); bytes.Contains(log, []byte("SwB5Abdl")) || bytes.Contains(log, []byte("argon2")) {
		t.Error("the log has a hash")
	}
	s.Verify()
}

func TestFirstLoginKeepsAPasswordThatWasChangedMeanwhile(t *testing.T) {
	s := testkit.New(t)
	passwords := watchPasswords(s)
	host := s.Host("shop")
	user := importUser(t, s)
	passwords.afterCheck = func() {
		testkit.Do(t, s.For(host, user), auth.Change.Call, auth.ChangeInput{Current: formerPassword, New: password})
	}
	for range 2 {
		_, err := try(s, formerPassword)
		testkit.ExpectCode(t, "the former password", err, fault.Unauthenticated)
	}
	login(t, s)
}

func TestInvalidAccountsAreRefused(t *testing.T) {
	s := testkit.New(t)
	user := importUser(t, s)
	for _, c := range []struct {
		input         string
		code          fault.Code
		member, value string
	}{
		{`{"email":"ANN@example.com"}`, fault.IdentifierInUse, "user_id", string(user)},
		{`{"email":"Ben <ben@example.com>"}`, fault.ValidationFailed, "pointer", "/email"},
		{`{"email":"b\u200ben@example.com"}`, fault.ValidationFailed, "pointer", "/email"},
		{`{"email":"   "}`, fault.ValidationFailed, "pointer", "/email"},
		{`{"email":""}`, fault.ValidationFailed, "pointer", "/email"},
		{`{"password":"Correct-Horse-7"}`, fault.ValidationFailed, "pointer", "/email"},
		{`{"email":"ben@example.com","password":""}`, fault.ValidationFailed, "pointer", "/password"},
		{`{"email":"ben@example.com","password":"a","password_hash":"b"}`, fault.ValidationFailed, "pointer", "/password_hash"},
		{`{"email":"ben@example.com","password_hash":"$sealed$1.AAAA"}`, fault.ValidationFailed, "pointer", "/password_hash"},
		{`{"email":"ben@example.com","credentials":{}}`, fault.ValidationFailed, "pointer", "/credentials"},
		{`{"email":"ben@example.com","password":"Horse-Kit"}`, fault.PasswordPolicy, "detail", "the password must have at least 12 characters and contain a digit"},
	} {
		if got := s.Refused(c.code, s.Admin(), "user.create", c.input); got[c.member] != c.value {
			t.Errorf("%s: %v", c.input, got)
		}
	}
}

// A caller without the permission causes no hash, and learns nothing about addresses.
func TestOnlyHostsAndAdministratorsCreateAccounts(t *testing.T) {
	s := testkit.New(t)
	passwords := watchPasswords(s)
	host := s.Host("shop")
	user := importUser(t, s)
	token := func(as op.Runner, name, input string, args ...any) op.Runner {
		return s.As(s.Call(as, name, input, args...)["token"].(string))
	}
	s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"org.host"}`, user)
	owner := token(s.Admin(), "key.create", `{"id":%q,"name":"all"}`, user)
	org := s.Call(owner, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"]
	plain := testkit.Do(t, s.As(host), account.Create.Call, account.CreateInput{}).ID
	for _, c := range []struct {
		as   op.Runner
		code fault.Code
	}{
		{s.User("alice"), fault.PermissionDenied},
		{s.For(host, plain), fault.PermissionDenied},
		{token(owner, "key.create", `{"id":%q,"name":"org","org_id":%q}`, user, org), fault.InsufficientScope},
		{token(owner, "key.create", `{"id":%q,"name":"narrow","scopes":["object.read"]}`, user), fault.InsufficientScope},
		{token(owner, "agent.create", `{"name":"bot"}`), fault.PermissionDenied},
	} {
		s.Refused(c.code, c.as, "user.create", `{"email":%q,"password":%q}`, email, password)
	}
	if passwords.hashed != 0 {
		t.Errorf("the refused calls have computed %d hashes", passwords.hashed)
	}
}

func TestPendingRegistrationGetsNoCreatedAccount(t *testing.T) {
	s := testkit.New(t)
	asked := testkit.Do(t, s.As(""), auth.Register.Call, auth.RegisterInput{Email: email, Password: password})
	importUser(t, s)
	_ = testkit.Fails(t, fault.InvalidToken, s.As(""), auth.Verify.Call, auth.VerifyInput{Token: asked.Token})
	if _, err := try(s, password); err == nil {
		t.Error("the password of the registration is accepted")
	}
	_, err := try(s, formerPassword)
	testkit.ExpectCode(t, "the imported password", err, "")
}

func TestCreatedAccountInheritsNoTokenAndNoLock(t *testing.T) {
	s := testkit.New(t)
	former := importUser(t, s)
	reset := resetRequest(s, email)
	s.Call(s.Admin(), "principal.archive", params{"id": former})
	for range 5 {
		_, err := try(s, "wrong")
		testkit.ExpectCode(t, "a login without an account", err, fault.Unauthenticated)
	}
	testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{Email: email})
	s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	_, err := try(s, "wrong")
	testkit.ExpectCode(t, "the first login of the account", err, fault.Unauthenticated)
}

func TestRollbackOfACreationReleasesTheAddress(t *testing.T) {
	s := testkit.New(t)
	testkit.Call(t, s.Admin(), op.Call{Op: "user.create", RequestID: "first"}, account.CreateInput{Email: email, PasswordHash: formerHash})
	s.Call(s.Admin(), "rollback.create", `{"request_id":"first"}`)
	_, err := try(s, formerPassword)
	testkit.ExpectCode(t, "a login after the rollback", err, fault.Unauthenticated)
	testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{Email: email, Password: password})
	login(t, s)
	s.Verify()
}

func TestErasureRemovesAnImportedHash(t *testing.T) {
	s, script := testkit.NewScripted(t)
	s.Seal()
	user := importUser(t, s)
	s.Call(s.Admin(), "erasure.create", `{"subject_id":%q,"reason":"requested"}`, user)
	var eraser erasure.Eraser
	for more := true; more; {
		var err error
		if more, _, err = eraser.Round(t.Context(), s.Gateway); err != nil {
			t.Fatal(err)
		}
	}
	script.View(func(v *op.View) {
		if hasPassword, _ := auth.LoginMethods(v, user); hasPassword {
			t.Error("the hash is still stored")
		}
	})
	importUser(t, s)
}

func TestAccountsNeedLevel12(t *testing.T) {
	s := testkit.At(t, 11)
	testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{})
	_ = testkit.Fails(t, fault.FeatureLevel, s.Admin(), account.Create.Call, account.CreateInput{Email: email})
}

package identity_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/erasure"
)

func TestHostCreatesAUserWithAProfileInOneCall(t *testing.T) {
	for name, s := range map[string]*testkit.Solo{"plain": testkit.New(t), "sealed": testkit.NewSealed(t)} {
		host := s.As(s.Host("shop"))
		batch := op.Call{IdempotencyKey: "short", Items: []op.Item{
			{Op: "user.create", Input: fmt.Appendf(nil, `{"email":" Ann@Example.com","password":%q}`, signin.Password)},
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

		profile := testkit.Do(t, s.As(signin.Login(t, s).AccessToken), objects.Get.Call, objects.GetInput{ID: out.Results[1].ID})
		if profile.OwnerID != out.Results[0].ID {
			t.Errorf("%s: the profile belongs to %s", name, profile.OwnerID)
		}

		if log := bytes.Join(s.EntriesFrom(0), nil); bytes.Contains(log, []byte(signin.Password)) || bytes.Contains(log, []byte("argon2")) || bytes.Contains(log, []byte("Example.com")) {
			t.Errorf("%s: the log has the address, the password or its hash", name)
		}

		s.Verify()
	}
}

func TestInvalidAccountsAreRefused(t *testing.T) {
	s := testkit.New(t)
	user := signin.ImportUser(t, s)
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
	passwords := signin.WatchPasswords(s)
	host := s.Host("shop")
	user := signin.ImportUser(t, s)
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
		s.Refused(c.code, c.as, "user.create", `{"email":%q,"password":%q}`, signin.Email, signin.Password)
	}

	if passwords.Hashed != 0 {
		t.Errorf("the refused calls have computed %d hashes", passwords.Hashed)
	}
}

func TestRollbackOfACreationReleasesTheAddress(t *testing.T) {
	s := testkit.New(t)
	testkit.Call(t, s.Admin(), op.Call{Op: "user.create", RequestID: "first"}, account.CreateInput{Email: signin.Email, PasswordHash: signin.FormerHash})
	s.Call(s.Admin(), "rollback.create", `{"request_id":"first"}`)
	_, err := signin.Try(s, signin.FormerPassword)
	testkit.ExpectCode(t, "a login after the rollback", err, fault.Unauthenticated)
	testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{Email: signin.Email, Password: signin.Password})
	signin.Login(t, s)
	s.Verify()
}

func TestErasureRemovesAnImportedHash(t *testing.T) {
	s, script := testkit.NewScripted(t)
	s.Seal()
	user := signin.ImportUser(t, s)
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
	signin.ImportUser(t, s)
}

func TestAccountsNeedLevel12(t *testing.T) {
	s := testkit.At(t, 11)
	testkit.Do(t, s.Admin(), account.Create.Call, account.CreateInput{})
	_ = testkit.Fails(t, fault.FeatureLevel, s.Admin(), account.Create.Call, account.CreateInput{Email: signin.Email})
}

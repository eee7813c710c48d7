package auth_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

var passwordChange = auth.ChangeInput{Current: signin.Password, New: signin.NewPassword}

func TestAdministrationNeedsItsPermission(t *testing.T) {
	t.Parallel()

	guard.Permissions(t, map[string][]op.Permission{
		"auth.unlock": {op.UnlockUsers}, "mfa.remove_of": nil, "mfa.require": nil, "mfa.policy": nil,
		"oidc.set": nil, "oidc.remove": nil, "oidc.list": nil, "oidc.trust": nil,
	})
}

func TestChangeOfPasswordNeedsTheCurrentOne(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)

	wrong := auth.ChangeInput{Current: "wrong", New: signin.NewPassword}
	for range 5 {
		s.Refused(fault.Unauthenticated, ann, "auth.change_password", wrong)
	}
	s.Refused(fault.AccountLocked, ann, "auth.change_password", passwordChange)
	other := signin.SignIn(s, signin.Email, signin.Password)

	s.Refused(fault.NotFound, s.Admin(), "auth.unlock", `{"id":"unknown"}`)
	s.Call(guard.Holder(s, "support", op.UnlockUsers), "auth.unlock", `{"id":%q}`, ann.ID)
	s.Call(ann, "auth.change_password", passwordChange)
	s.Refused(fault.SessionRevoked, other, "auth.me", `{}`)

	s.Refused(fault.PreconditionFailed, s.Admin(), "auth.change_password", passwordChange)
}

func TestLogRejectsAPasswordProofOfAnotherUser(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.Register(t, s)
	bob := signin.SignUp(s, "bob@example.com")

	in := auth.ChangeInput{Proof: &auth.Proof{PrincipalID: urn.ID(bob.ID), Version: 1}, Hash: "$other"}
	err := guard.Apply(t, s, signin.Login(t, s).AccessToken, "auth.change_password", in)
	testkit.ExpectCode(t, "a change with the proof of Bob", err, fault.Unauthenticated)
}

func TestCallersWithoutTheRightTestNoPassword(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	narrow := s.As(s.Call(ann, "key.issue", `{"name":"app","scopes":["object.read"]}`)["key"].(string))
	passwords := signin.WatchPasswords(s)

	s.Refused(fault.InsufficientScope, narrow, "auth.change_password", passwordChange)
	s.Refused(fault.InsufficientScope, narrow, "auth.login", auth.LoginInput{Identifier: signin.Email, Password: "wrong"})
	s.Refused(fault.PermissionDenied, ann, "user.update", params{"id": ann.ID, "password": signin.NewPassword})

	if len(passwords.Checked) > 0 || passwords.Hashed > 0 {
		t.Errorf("the refused calls have checked %d and made %d hashes, want none", len(passwords.Checked), passwords.Hashed)
	}
}

func TestLockedLoginTestsNoPassword(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.Register(t, s)
	passwords := signin.WatchPasswords(s)

	for range 5 {
		s.Refused(fault.Unauthenticated, s.As(""), "auth.login", auth.LoginInput{Identifier: signin.Email, Password: "wrong"})
	}
	s.Refused(fault.AccountLocked, s.As(""), "auth.login", auth.LoginInput{Identifier: signin.Email, Password: "wrong"})

	testkit.EqualText(t, len(passwords.Checked), 5)
}

func TestResetTokenEndsWithItsUser(t *testing.T) {
	t.Parallel()

	for _, name := range []string{"principal.suspend", "principal.archive"} {
		s := testkit.New(t)
		ann := signin.SignUp(s, signin.Email)
		reset := signin.ResetRequest(s, signin.Email)

		s.Call(s.Admin(), name, `{"id":%q}`, ann.ID)
		s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)

		signin.ResetRequest(s, signin.Email)
		testkit.EqualText(t, len(signin.Recipients(t, s, mail.Reset)), 1)
	}
}

func TestLogChecksAResetAgain(t *testing.T) {
	t.Parallel()

	t.Run("the user is suspended meanwhile", func(t *testing.T) {
		s := testkit.New(t)
		ann := signin.SignUp(s, signin.Email)
		reset := signin.ResetRequest(s, signin.Email)
		guard.Meanwhile(s, func() { s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, ann.ID) })

		s.Refused(fault.InvalidToken, s.As(""), "auth.reset_password", reset)
	})

	// The node hashes no password for an invalid token.
	t.Run("the user is resumed meanwhile", func(t *testing.T) {
		s := testkit.New(t)
		ann := signin.SignUp(s, signin.Email)
		reset := signin.ResetRequest(s, signin.Email)
		s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, ann.ID)
		guard.Meanwhile(s, func() { s.Call(s.Admin(), "principal.resume", `{"id":%q}`, ann.ID) })

		s.Refused(fault.InvalidToken, s.Admin(), "auth.reset_password", reset)
		signin.Login(t, s)
	})
}

func TestLogChecksAnUpdateOfAUserAgain(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann, host := signin.SignUp(s, signin.Email), s.As(s.Host("shop"))
	update := params{"id": ann.ID, "password": signin.NewPassword}

	guard.Meanwhile(s, func() { s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"ops.read"}`, ann.ID) })
	s.Refused(fault.PermissionDenied, host, "user.update", update)

	guard.Meanwhile(s, func() { s.Call(s.Admin(), "principal.forbid", `{"id":%q,"permission":"ops.read"}`, ann.ID) })
	guard.Refused(t, fault.PreconditionFailed, "repeat it", host, "user.update", update)
	signin.Login(t, s)
}

func TestHostDoesNotUpdateUsersAsAnAdministrator(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	guard.Holder(s, "admin", op.Administer)

	guard.Refused(t, fault.PermissionDenied, "omit the header X-Act-As", s.For(s.Host("shop"), "admin"), "user.update",
		params{"id": ann.ID, "password": signin.NewPassword})
}

func TestUpdateOfTheOwnProfileChecksItsVersion(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	s.Refused(fault.VersionConflict, s.Admin(), "auth.update_me", `{"display_name":"Root","version":7}`)
}

func TestKeyOfAnOrganizationShowsNoOtherOne(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	org := signin.CreateOrg(t, ann)
	signin.CreateOrg(t, ann)
	key := s.As(s.Call(ann, "key.issue", `{"name":"ci","scopes":["*.*"],"org_id":%q}`, org)["key"].(string))

	if got := testkit.Do(t, key, auth.Me.Call, auth.MeInput{}).Tenants; len(got) != 1 || got[0].ID != org {
		t.Errorf("the key of %s shows %+v, want only that organization", org, got)
	}
}

func TestRevokeAllNeedsAValidKeyAndAnAdministrator(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	in := auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099"}

	for _, in.Digest = range []string{"00", strings.Repeat("x", 64), strings.Repeat("0", 64) + "x"} {
		testkit.ExpectCode(t, "the digest "+in.Digest, guard.Apply(t, s, "", "auth.begin_anew", in), fault.ValidationFailed)
	}
	s.Call(s.Admin(), "auth.me", `{}`)

	in.Digest = strings.Repeat("0", 64)
	script.Change(func(tx *op.Tx) { identity.Force(tx, apikey.Root, identity.Suspended) })
	testkit.ExpectCode(t, "no administrator", guard.Apply(t, s, "", "auth.begin_anew", in), fault.PreconditionFailed)
}

func TestUpdateNeedsAUserAndAnAvailableAddress(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	signin.SignUp(s, signin.Email)
	const user, printer = testkit.OrgOwner, testkit.ReleasedUser
	s.User(user)

	taken := params{"id": user, "email": signin.Email}
	guard.Refused(t, fault.IdentifierInUse, "this e-mail address", s.Admin(), "user.update", taken)

	script.Change(func(tx *op.Tx) {
		_, f := identity.Add(tx, identity.Principal{ID: printer, Kind: "service"})
		testkit.ExpectCode(t, "add a service with the ID of a user", f.ErrorOrNil(), "")
	})
	s.Refused(fault.NotFound, s.Admin(), "user.update", params{"id": printer, "email": signin.NewEmail})
}

func TestUpdateFailsAtTheLimitOfAddresses(t *testing.T) {
	t.Parallel()
	s := stage.New(t)
	s.Principal("root", op.Administer)
	s.Principal(testkit.OrgOwner)
	address := func(i int) op.Identifier {
		return op.Identifier{Login: sha256.Sum256(fmt.Append(nil, i)), Sealed: op.Sealed(fmt.Sprint("1.", i))}
	}

	s.Change(func(tx *op.Tx) {
		for i := range 1000 {
			testkit.ExpectCode(t, "an address", identifier.Bind(tx, testkit.OrgOwner, address(i)).ErrorOrNil(), "")
		}

		tx.Caller = op.Caller{ID: "root", Permissions: []op.Permission{op.Administer}}
		in := auth.UpdateUserInput{ID: testkit.OrgOwner, Named: new(address(1000))}
		_, err := op.Execute(auth.UpdateUser.Operation, tx, in)
		testkit.ExpectCode(t, "one more", err, fault.LimitExceeded)
	})
}

// interruptedLook is an op.Env in which a read of the state fails after the caller was found to be permitted.
type interruptedLook struct {
	op.Env
	script *testkit.Script
	caller op.Caller
}

var errRead = errors.New("failed to read a row")

func (e interruptedLook) Look(fn func(v *op.View)) error {
	e.script.View(func(v *op.View) {
		v.Caller = e.caller
		fn(v)
	})

	return errRead
}

// Without the address of the caller, the right password would count as a wrong one.
func TestChangeOfPasswordStopsAtAFailedRead(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	ann := op.Caller{ID: urn.ID(signin.SignUp(s, signin.Email).ID), Kind: identity.KindUser}

	_, _, err := op.Prepare(auth.Change.Operation, interruptedLook{script: script, caller: ann}, passwordChange)
	if !errors.Is(err, errRead) {
		t.Errorf("prepare a change of the password: got %v, want %v", err, errRead)
	}
}

package auth_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

type params = map[string]any

// Each failure after the fifth doubles the pause, up to an hour. The right password and time
// clear them.
func TestPauses(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	miss := func() error { _, err := signin.Try(s, "wrong"); return err }
	for range 5 {
		testkit.ExpectCode(t, "a free miss", miss(), fault.Unauthenticated)
	}

	for _, want := range []int64{30, 60, 120, 240, 480, 960, 1920, 3600, 3600} {
		_, err := signin.Try(s, signin.Password)
		testkit.ExpectCode(t, "the right password in a pause", err, fault.AccountLocked)
		f, _ := fault.Of(err)
		if got := f.Members[0].Value.(int64); got != want {
			t.Errorf("wait %d s, want %d", got, want)
		}
		s.Clock.Advance(time.Duration(want) * time.Second)
		testkit.ExpectCode(t, "a miss behind the pause", miss(), fault.Unauthenticated)
	}

	s.Clock.Advance(time.Hour)
	signin.Login(t, s)
	for range 2 {
		for range 4 {
			testkit.ExpectCode(t, "a miss after success", miss(), fault.Unauthenticated)
		}
		s.Clock.Advance(15 * time.Minute)
	}

	signin.Login(t, s)
}

// A proof from before a change of the password is rejected when the log applies it.
func TestProofOfOldPassword(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	tokens := signin.Login(t, s)
	old, err := entry.Decode(s.Entries[len(s.Entries)-1])
	if err != nil {
		t.Fatal(err)
	}

	again := func() (code fault.Code) {
		t.Helper()
		out, err := entry.OutcomeOf(s.Append(s.Pack(old.Commands))[0])
		if err != nil {
			t.Fatal(err)
		}
		f, err := out.Fault()
		if err != nil {
			t.Fatal(err)
		}
		if f != nil {
			code = f.Code
		}
		return code
	}

	if code := again(); code != "" {
		t.Errorf("the same proof before the change: %s", code)
	}

	if _, err := auth.Change.Call(t.Context(), s.As(tokens.AccessToken), auth.ChangeInput{Current: signin.Password, New: "Battery-Staple-8"}); err != nil {
		t.Fatal(err)
	}

	if code := again(); code != fault.Unauthenticated {
		t.Errorf("the proof of an old password: %q", code)
	}
}

// Login state is deleted once it has expired.
func TestExpiredStateIsDeleted(t *testing.T) {
	s := testkit.New(t)
	for i := range 3 {
		in := auth.RegisterInput{Email: fmt.Sprint(i, signin.Email), Password: signin.Password}
		if _, err := auth.Register.Call(t.Context(), s.As(""), in); err != nil {
			t.Fatal(err)
		}
	}

	_, err := signin.Try(s, "wrong")
	testkit.ExpectCode(t, "unknown address", err, fault.Unauthenticated)
	idle := func() (found []op.Digest) {
		t.Helper()
		if err := s.Look(func(v state.View) error {
			found, _ = auth.FindExpired(v, state.Time(s.Clock.Now().UnixMicro()), nil)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return found
	}

	for _, row := range []struct {
		after time.Duration
		want  int
	}{{0, 0}, {14 * time.Minute, 0}, {time.Minute, 1}, {time.Hour, 0}, {24 * time.Hour, 3}} {
		s.Clock.Advance(row.after)
		found := idle()
		if len(found) != row.want {
			t.Errorf("%v later %d are forgotten, want %d", row.after, len(found), row.want)
		}
		if len(found) > 0 {
			s.System(auth.Forget.Operation, auth.ForgetInput{Under: found})
		}
	}

	if left := idle(); len(left) != 0 {
		t.Errorf("%d are left", len(left))
	}
}

// During maintenance, only principals who can end it or read meanwhile can log in.
func TestLoginDuringMaintenance(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	for mode, reads := range map[string]fault.Code{system.ReadOnly: "", system.AdminOnly: fault.Maintenance} {
		in := system.MaintainInput{Mode: mode, Reason: "disks"}
		if _, err := system.Maintain.Call(t.Context(), s.Admin(), in); err != nil {
			t.Fatal(err)
		}
		testkit.ExpectCode(t, "to read in "+mode, signin.Me(s, signin.Login(t, s).AccessToken), reads)
		_, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: "bob@example.com", Password: signin.Password})
		testkit.ExpectCode(t, "to register in "+mode, err, fault.Maintenance)
	}
}

// Messages go to the verified address and not to the one in the request, which compares equal
// but may belong to another user. İ is also lowered to i in host names.
func TestMessagesGoToTheVerifiedAddress(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	if _, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: "ANN@example.com"}); err != nil {
		t.Fatal(err)
	}
	if kind, to, _ := signin.LastMessage(t, s); kind != mail.Reset || to != signin.Email {
		t.Errorf("%s to %s", kind, to)
	}
}

// The latest link works regardless of how many messages were requested, until the password
// changes.
func TestLatestLinkWorks(t *testing.T) {
	s := testkit.New(t)
	ask := func(what string) {
		t.Helper()
		var err error
		if what == mail.Reset {
			_, err = auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: signin.Email})
		} else {
			_, err = auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: signin.Email, Password: signin.Password})
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	for range 12 {
		ask(mail.Verify)
	}

	_, _, token := signin.LastMessage(t, s)
	_, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: token})
	testkit.ExpectCode(t, "latest verification link", err, "")
	for range 12 {
		ask(mail.Reset)
	}

	_, _, token = signin.LastMessage(t, s)
	reset := func() error {
		_, err := auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: "Battery-Staple-8"})
		return err
	}

	testkit.ExpectCode(t, "latest reset link", reset(), "")
	s.Clock.Advance(time.Hour)
	ask(mail.Reset)
	_, _, token = signin.LastMessage(t, s)
	out, err := signin.Try(s, "Battery-Staple-8")
	testkit.ExpectCode(t, "the next password", err, "")
	_, err = auth.Change.Call(t.Context(), s.As(out.AccessToken), auth.ChangeInput{Current: "Battery-Staple-8", New: signin.Password})
	testkit.ExpectCode(t, "a change", err, "")
	testkit.ExpectCode(t, "link from before the change", reset(), fault.InvalidToken)
	s.Verify()
}

// A registration followed by a login attempt does not reveal whether the address has an
// account.
func TestRegistrationRevealsNothing(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	for _, address := range []string{signin.Email, "nobody@example.com"} {
		if _, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: address, Password: "Battery-Staple-8"}); err != nil {
			t.Fatal(err)
		}
		_, err := auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: address, Password: "Battery-Staple-8"})
		testkit.ExpectCode(t, address, err, fault.Unverified)
	}
	signin.Login(t, s)
}

// Spellings of an address count as one, so that messages to it can be limited.
func TestAddresses(t *testing.T) {
	s := testkit.New(t)
	for _, address := range []string{
		"ann", "@example.com", "ann@", "one <ann@example.com>", "ann@example.com (one)", `"ann"@example.com`, "ann@example.com,bob@example.com",
		"ann@example.com\r\nBcc: bob@example.com", "ann@bob@example.com",
	} {
		_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: address})
		testkit.ExpectCode(t, address, err, fault.ValidationFailed)
	}
	_, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: " Ann.O'Neil+x@example.com "})
	testkit.ExpectCode(t, "an address", err, "")
}

// The sender of an invitation knows its token, which must not give access to an account with
// the address.
func TestInvitationsVerifyNoAddress(t *testing.T) {
	s := testkit.New(t)
	bob := s.User("usr_01890a5d0c1e7000a0000000000000b0")
	made, err := org.Create.Call(t.Context(), bob, org.CreateInput{})
	if err != nil {
		t.Fatal(err)
	}

	invite := func(address string) auth.RegisterInput {
		t.Helper()
		i, err := invitation.Create.Call(t.Context(), bob, invitation.CreateInput{
			ID: made.Org.ID, Identifier: address, Role: tenancy.Member, ExpiresAt: state.Time(s.Clock.Now().Add(time.Hour).UnixMicro()),
		})
		if err != nil {
			t.Fatal(err)
		}
		return auth.RegisterInput{Email: address, Password: signin.Password, Invitation: i.ID, Invited: i.Token}
	}

	for _, row := range []struct {
		address string
		wait    time.Duration
		member  int
	}{{signin.Email, 0, 1}, {"late@example.com", 2 * time.Hour, 0}} {
		in := invite(row.address)
		_, err := auth.Register.Call(t.Context(), s.As(""), in)
		testkit.ExpectCode(t, "register", err, "")
		enter := func() (auth.LoggedIn, error) {
			return auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: row.address, Password: signin.Password})
		}

		_, err = enter()
		testkit.ExpectCode(t, "before verification", err, fault.Unverified)
		_, to, token := signin.LastMessage(t, s)
		if to != row.address {
			t.Errorf("the message was sent to %s", to)
		}

		s.Clock.Advance(row.wait)
		_, err = auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: token})
		testkit.ExpectCode(t, "verify", err, "")
		tokens, err := enter()
		testkit.ExpectCode(t, "behind it", err, "")
		me, err := auth.Me.Call(t.Context(), s.As(tokens.AccessToken), auth.MeInput{})
		if err != nil || len(me.Tenants) != row.member {
			t.Errorf("%s is a member of %v: %v", row.address, me.Tenants, err)
		}
	}

	s.Verify()
}

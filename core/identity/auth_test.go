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
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	email    = "ann@example.com"
	password = "Correct-Horse-7"
)

// register creates a user who can log in.
func register(t *testing.T, s *testkit.Solo) {
	t.Helper()
	asked, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: email, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: asked.Token}); err != nil {
		t.Fatal(err)
	}
}

func try(s *testkit.Solo, secret string) (auth.LoggedIn, error) {
	return auth.Login.Call(context.Background(), s.As(""), auth.LoginInput{Identifier: email, Password: secret})
}

func login(t *testing.T, s *testkit.Solo) auth.LoggedIn {
	t.Helper()
	out, err := try(s, password)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func me(s *testkit.Solo, token string) error {
	_, err := auth.Me.Call(context.Background(), s.As(token), auth.MeInput{})
	return err
}

// Each failure after the fifth doubles the pause, up to an hour. The right password and time
// clear them.
func TestPauses(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	miss := func() error { _, err := try(s, "wrong"); return err }
	for range 5 {
		testkit.ExpectCode(t, "a free miss", miss(), fault.Unauthenticated)
	}
	for _, want := range []int64{30, 60, 120, 240, 480, 960, 1920, 3600, 3600} {
		_, err := try(s, password)
		testkit.ExpectCode(t, "the right password in a pause", err, fault.AccountLocked)
		f, _ := fault.Of(err)
		if got := f.Members[0].Value.(int64); got != want {
			t.Errorf("wait %d s, want %d", got, want)
		}
		s.Clock.Advance(time.Duration(want) * time.Second)
		testkit.ExpectCode(t, "a miss behind the pause", miss(), fault.Unauthenticated)
	}
	s.Clock.Advance(time.Hour)
	login(t, s)
	for range 2 {
		for range 4 {
			testkit.ExpectCode(t, "a miss after success", miss(), fault.Unauthenticated)
		}
		s.Clock.Advance(15 * time.Minute)
	}
	login(t, s)
}

// Tokens and sessions expire; refreshing does not extend the session.
func TestLifetimes(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	now := login(t, s).Tokens
	refresh := func() error {
		next, err := session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: now.RefreshToken})
		if err == nil {
			now = next
		}
		return err
	}
	s.Clock.Advance(14 * time.Minute)
	testkit.ExpectCode(t, "within a quarter of an hour", me(s, now.AccessToken), "")
	s.Clock.Advance(time.Minute)
	testkit.ExpectCode(t, "behind it", me(s, now.AccessToken), fault.TokenExpired)
	for range 5 {
		testkit.ExpectCode(t, "refreshed in time", refresh(), "")
		testkit.ExpectCode(t, "with the next token", me(s, now.AccessToken), "")
		s.Clock.Advance(143 * time.Hour)
	}
	testkit.ExpectCode(t, "refreshed once more", refresh(), "")
	s.Clock.Advance(10 * time.Hour)
	testkit.ExpectCode(t, "behind 30 days", refresh(), fault.TokenExpired)
	now = login(t, s).Tokens
	s.Clock.Advance(7 * 24 * time.Hour)
	testkit.ExpectCode(t, "not refreshed for a week", refresh(), fault.TokenExpired)
}

func TestSessionsAreBounded(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	first, second := login(t, s), login(t, s)
	for range 99 {
		login(t, s)
	}
	testkit.ExpectCode(t, "the oldest of 101", me(s, first.AccessToken), fault.SessionRevoked)
	testkit.ExpectCode(t, "the next", me(s, second.AccessToken), "")
	out, err := session.RevokeAll.Call(t.Context(), s.As(second.AccessToken), session.RevokeAllInput{Except: "current"})
	if err != nil || out.Revoked != 99 {
		t.Errorf("ended %+v: %v", out, err)
	}
	s.Verify()
}

// A proof from before a change of the password is rejected when the log applies it.
func TestProofOfOldPassword(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	tokens := login(t, s)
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
	if _, err := auth.Change.Call(t.Context(), s.As(tokens.AccessToken), auth.ChangeInput{Current: password, New: "Battery-Staple-8"}); err != nil {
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
		in := auth.RegisterInput{Email: fmt.Sprint(i, email), Password: password}
		if _, err := auth.Register.Call(t.Context(), s.As(""), in); err != nil {
			t.Fatal(err)
		}
	}
	_, err := try(s, "wrong")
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

// A rollback ends sessions that started since, and does not restore ended ones.
func TestRollbackRestoresNoSessions(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	tokens := login(t, s)
	before := s.Engine.Published()
	later := login(t, s)
	if _, err := session.Revoke.Call(t.Context(), s.As(later.AccessToken), session.RevokeInput{ID: tokens.SessionID}); err != nil {
		t.Fatal(err)
	}
	if _, err := auth.Change.Call(t.Context(), s.As(later.AccessToken), auth.ChangeInput{Current: password, New: "Battery-Staple-8"}); err != nil {
		t.Fatal(err)
	}
	var user urn.ID
	if p, err := identity.Me.Call(t.Context(), s.As(later.AccessToken), identity.MeInput{}); err != nil {
		t.Fatal(err)
	} else {
		user = p.ID
	}
	for _, id := range []urn.ID{tokens.SessionID, later.SessionID, user} {
		// It may be rejected, or find nothing to revert.
		_, _ = temporal.Create.Call(t.Context(), s.Admin(), temporal.CreateInput{Target: string(id), At: fmt.Sprint(before), Reason: "test"})
	}
	testkit.ExpectCode(t, "a session that was ended", me(s, tokens.AccessToken), fault.SessionRevoked)
	testkit.ExpectCode(t, "one that began since", me(s, later.AccessToken), fault.SessionRevoked)
	_, err := try(s, password)
	testkit.ExpectCode(t, "the old password", err, fault.Unauthenticated)
	_, err = try(s, "Battery-Staple-8")
	testkit.ExpectCode(t, "the new one", err, "")
	s.Verify()
}

// During maintenance, only principals who can end it or read meanwhile can log in.
func TestLoginDuringMaintenance(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	for mode, reads := range map[string]fault.Code{system.ReadOnly: "", system.AdminOnly: fault.Maintenance} {
		in := system.MaintainInput{Mode: mode, Reason: "disks"}
		if _, err := system.Maintain.Call(t.Context(), s.Admin(), in); err != nil {
			t.Fatal(err)
		}
		testkit.ExpectCode(t, "to read in "+mode, me(s, login(t, s).AccessToken), reads)
		_, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: "bob@example.com", Password: password})
		testkit.ExpectCode(t, "to register in "+mode, err, fault.Maintenance)
	}
}

// lastMessage returns the newest queued message.
func lastMessage(t *testing.T, s *testkit.Solo) (kind, to, token string) {
	t.Helper()
	if err := s.Confirmed(t.Context(), func(v *op.View) error {
		var last outbox.Row
		for _, m := range mail.Pending(v, 100, func(*mail.Message) bool { return false }) {
			last = m.Row()
		}
		outbox.Each(v, outbox.Mail, outbox.Mail, outbox.Waiting, func(r *outbox.Row) bool { last = *r; return true })
		kind = last.Reference
		token, _ = v.Sealer.Unseal(last.Body[0])
		to, _ = v.Sealer.Unseal(last.Body[1])
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return kind, to, token
}

// Messages go to the verified address and not to the one in the request, which compares equal
// but may belong to another user. İ is also lowered to i in host names.
func TestMessagesGoToTheVerifiedAddress(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	if _, err := auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: "ANN@example.com"}); err != nil {
		t.Fatal(err)
	}
	if kind, to, _ := lastMessage(t, s); kind != mail.Reset || to != email {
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
			_, err = auth.Forgot.Call(t.Context(), s.As(""), auth.ForgotInput{Email: email})
		} else {
			_, err = auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: email, Password: password})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for range 12 {
		ask(mail.Verify)
	}
	_, _, token := lastMessage(t, s)
	_, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: token})
	testkit.ExpectCode(t, "latest verification link", err, "")
	for range 12 {
		ask(mail.Reset)
	}
	_, _, token = lastMessage(t, s)
	reset := func() error {
		_, err := auth.Reset.Call(t.Context(), s.As(""), auth.ResetInput{Token: token, Password: "Battery-Staple-8"})
		return err
	}
	testkit.ExpectCode(t, "latest reset link", reset(), "")
	s.Clock.Advance(time.Hour)
	ask(mail.Reset)
	_, _, token = lastMessage(t, s)
	out, err := try(s, "Battery-Staple-8")
	testkit.ExpectCode(t, "the next password", err, "")
	_, err = auth.Change.Call(t.Context(), s.As(out.AccessToken), auth.ChangeInput{Current: "Battery-Staple-8", New: password})
	testkit.ExpectCode(t, "a change", err, "")
	testkit.ExpectCode(t, "link from before the change", reset(), fault.InvalidToken)
	s.Verify()
}

// A registration followed by a login attempt does not reveal whether the address has an
// account.
func TestRegistrationRevealsNothing(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	for _, address := range []string{email, "nobody@example.com"} {
		if _, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: address, Password: "Battery-Staple-8"}); err != nil {
			t.Fatal(err)
		}
		_, err := auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: address, Password: "Battery-Staple-8"})
		testkit.ExpectCode(t, address, err, fault.Unverified)
	}
	login(t, s)
}

// An API key cannot be created with a session that is an hour old.
func TestKeysRequireRecentLogin(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	as := login(t, s)
	p, err := identity.Me.Call(t.Context(), s.As(as.AccessToken), identity.MeInput{})
	if err != nil {
		t.Fatal(err)
	}
	create := func() (apikey.CreateOutput, error) {
		return apikey.Create.Call(t.Context(), s.As(as.AccessToken), apikey.CreateInput{PrincipalID: p.ID, Name: "program"})
	}
	made, err := create()
	testkit.ExpectCode(t, "a key in a new session", err, "")
	s.Clock.Advance(time.Hour)
	as.Tokens, err = session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: as.RefreshToken})
	testkit.ExpectCode(t, "a refresh", err, "")
	_, err = create()
	testkit.ExpectCode(t, "a key", err, fault.StepUpRequired)
	_, err = apikey.Issue.Call(t.Context(), s.As(as.AccessToken), apikey.IssueInput{Name: "program", Scopes: []keyscope.Scope{}})
	testkit.ExpectCode(t, "a key of one's own", err, fault.StepUpRequired)
	_, err = apikey.Rotate.Call(t.Context(), s.As(as.AccessToken), apikey.RotateInput{ID: made.Key.ID})
	testkit.ExpectCode(t, "the next secret of a key", err, fault.StepUpRequired)
}

// A restored backup may lack the end of a session, so all sessions end.
func TestRestoreEndsSessions(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	tokens := login(t, s).Tokens
	s.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "backup", Digest: strings.Repeat("0", 64), Revision: 1})
	testkit.ExpectCode(t, "the access token", me(s, tokens.AccessToken), fault.SessionRevoked)
	_, err := session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: tokens.RefreshToken})
	testkit.ExpectCode(t, "the refresh token", err, fault.SessionRevoked)
	testkit.ExpectCode(t, "a new session", me(s, login(t, s).AccessToken), "")
	s.Verify()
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

// A rollback that removes permissions ends the user's sessions, as the command does.
func TestRollbacksEndSessions(t *testing.T) {
	s := testkit.New(t)
	register(t, s)
	p, err := identity.Me.Call(t.Context(), s.As(login(t, s).AccessToken), identity.MeInput{})
	if err != nil {
		t.Fatal(err)
	}
	suspend := func() error {
		_, err := identity.Suspend.Call(t.Context(), s.Admin(), identity.LifecycleInput{ID: p.ID})
		return err
	}
	resume := func() error {
		_, err := identity.Resume.Call(t.Context(), s.Admin(), identity.LifecycleInput{ID: p.ID})
		return err
	}
	back := func(at uint64) error {
		_, err := temporal.Create.Call(t.Context(), s.Admin(), temporal.CreateInput{Target: string(p.ID), At: fmt.Sprint(at), Reason: "test"})
		return err
	}
	free := s.Engine.Published()
	testkit.ExpectCode(t, "suspend", suspend(), "")
	suspended := s.Engine.Published()
	testkit.ExpectCode(t, "resume", resume(), "")

	first := login(t, s)
	testkit.ExpectCode(t, "back to a suspended user", back(suspended), "")
	testkit.ExpectCode(t, "resume", resume(), "")
	testkit.ExpectCode(t, "a session from before", me(s, first.AccessToken), fault.SessionRevoked)

	_, err = identity.Permit.Call(t.Context(), s.Admin(), identity.PermitInput{ID: p.ID, Permission: op.ReadAudit})
	testkit.ExpectCode(t, "permit", err, "")
	second := login(t, s)
	testkit.ExpectCode(t, "back to a user without permissions", back(free), "")
	testkit.ExpectCode(t, "a session with them", me(s, second.AccessToken), fault.SessionRevoked)
	s.Verify()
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
		return auth.RegisterInput{Email: address, Password: password, Invitation: i.ID, Invited: i.Token}
	}
	for _, row := range []struct {
		address string
		wait    time.Duration
		member  int
	}{{email, 0, 1}, {"late@example.com", 2 * time.Hour, 0}} {
		in := invite(row.address)
		_, err := auth.Register.Call(t.Context(), s.As(""), in)
		testkit.ExpectCode(t, "register", err, "")
		enter := func() (auth.LoggedIn, error) {
			return auth.Login.Call(t.Context(), s.As(""), auth.LoginInput{Identifier: row.address, Password: password})
		}
		_, err = enter()
		testkit.ExpectCode(t, "before verification", err, fault.Unverified)
		_, to, token := lastMessage(t, s)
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

package session_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

type params = map[string]any

// Tokens and sessions expire; refreshing does not extend the session.
func TestLifetimes(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	now := signin.Login(t, s).Tokens
	refresh := func() error {
		next, err := session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: now.RefreshToken})
		if err == nil {
			now = next
		}
		return err
	}

	s.Clock.Advance(14 * time.Minute)
	testkit.ExpectCode(t, "within a quarter of an hour", signin.Me(s, now.AccessToken), "")
	s.Clock.Advance(time.Minute)
	testkit.ExpectCode(t, "behind it", signin.Me(s, now.AccessToken), fault.TokenExpired)
	for range 5 {
		testkit.ExpectCode(t, "refreshed in time", refresh(), "")
		testkit.ExpectCode(t, "with the next token", signin.Me(s, now.AccessToken), "")
		s.Clock.Advance(143 * time.Hour)
	}

	testkit.ExpectCode(t, "refreshed once more", refresh(), "")
	s.Clock.Advance(10 * time.Hour)
	testkit.ExpectCode(t, "behind 30 days", refresh(), fault.TokenExpired)
	now = signin.Login(t, s).Tokens
	s.Clock.Advance(7 * 24 * time.Hour)
	testkit.ExpectCode(t, "not refreshed for a week", refresh(), fault.TokenExpired)
}

func TestSessionsAreBounded(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	first, second := signin.Login(t, s), signin.Login(t, s)
	for range 99 {
		signin.Login(t, s)
	}
	testkit.ExpectCode(t, "the oldest of 101", signin.Me(s, first.AccessToken), fault.SessionRevoked)
	testkit.ExpectCode(t, "the next", signin.Me(s, second.AccessToken), "")
	out, err := session.RevokeAll.Call(t.Context(), s.As(second.AccessToken), session.RevokeAllInput{Except: "current"})
	if err != nil || out.Revoked != 99 {
		t.Errorf("ended %+v: %v", out, err)
	}
	s.Verify()
}

// A rollback ends sessions that started since, and does not restore ended ones.
func TestRollbackRestoresNoSessions(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	tokens := signin.Login(t, s)
	before := s.Engine.Published()
	later := signin.Login(t, s)
	if _, err := session.Revoke.Call(t.Context(), s.As(later.AccessToken), session.RevokeInput{ID: tokens.SessionID}); err != nil {
		t.Fatal(err)
	}

	if _, err := auth.Change.Call(t.Context(), s.As(later.AccessToken), auth.ChangeInput{Current: signin.Password, New: "Battery-Staple-8"}); err != nil {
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

	testkit.ExpectCode(t, "a session that was ended", signin.Me(s, tokens.AccessToken), fault.SessionRevoked)
	testkit.ExpectCode(t, "one that began since", signin.Me(s, later.AccessToken), fault.SessionRevoked)
	_, err := signin.Try(s, signin.Password)
	testkit.ExpectCode(t, "the old password", err, fault.Unauthenticated)
	_, err = signin.Try(s, "Battery-Staple-8")
	testkit.ExpectCode(t, "the new one", err, "")
	s.Verify()
}

// A restored backup may lack the end of a session, so all sessions end.
func TestRestoreEndsSessions(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	tokens := signin.Login(t, s).Tokens
	s.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "backup", Digest: strings.Repeat("0", 64), Revision: 1})
	testkit.ExpectCode(t, "the access token", signin.Me(s, tokens.AccessToken), fault.SessionRevoked)
	_, err := session.Refresh.Call(t.Context(), s.As(""), session.RefreshInput{Token: tokens.RefreshToken})
	testkit.ExpectCode(t, "the refresh token", err, fault.SessionRevoked)
	testkit.ExpectCode(t, "a new session", signin.Me(s, signin.Login(t, s).AccessToken), "")
	s.Verify()
}

// A rollback that removes permissions ends the user's sessions, as the command does.
func TestRollbacksEndSessions(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	p, err := identity.Me.Call(t.Context(), s.As(signin.Login(t, s).AccessToken), identity.MeInput{})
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

	first := signin.Login(t, s)
	testkit.ExpectCode(t, "back to a suspended user", back(suspended), "")
	testkit.ExpectCode(t, "resume", resume(), "")
	testkit.ExpectCode(t, "a session from before", signin.Me(s, first.AccessToken), fault.SessionRevoked)

	_, err = identity.Permit.Call(t.Context(), s.Admin(), identity.PermitInput{ID: p.ID, Permission: op.ReadAudit})
	testkit.ExpectCode(t, "permit", err, "")
	second := signin.Login(t, s)
	testkit.ExpectCode(t, "back to a user without permissions", back(free), "")
	testkit.ExpectCode(t, "a session with them", signin.Me(s, second.AccessToken), fault.SessionRevoked)
	s.Verify()
}

// An attacker who knows only the password cannot end sessions that used the second factor.
func TestWaitingLoginsAreEvictedFirst(t *testing.T) {
	s := testkit.New(t)
	signin.Register(t, s)
	before := signin.Login(t, s)
	signin.Protect(t, s)
	for range 101 {
		signin.Login(t, s)
	}
	testkit.ExpectCode(t, "a session from before", signin.Me(s, before.AccessToken), "")
}

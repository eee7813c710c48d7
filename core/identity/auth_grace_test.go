package identity_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// setGrace sends the following calls to a node with this --refresh-grace.
func setGrace(s *testkit.Solo, period state.Time) {
	s.Configure(func(c *gateway.Config) {
		op.Provide(c.Services, session.Grace{Period: period, Keys: testkit.Keyring{}})
	})
}

func refreshed(t *testing.T, s *testkit.Solo, used session.Tokens) session.Tokens {
	t.Helper()
	return testkit.Do(t, s.As(""), session.Refresh.Call, session.RefreshInput{Token: used.RefreshToken})
}

func wantReuse(t *testing.T, s *testkit.Solo, used, current session.Tokens) {
	t.Helper()
	s.Refused(fault.SessionRevoked, s.As(""), "session.refresh", params{"refresh_token": used.RefreshToken})
	testkit.ExpectCode(t, "after the reuse", me(s, current.AccessToken), fault.SessionRevoked)
}

// withGrace returns a store with a grace period of 30 seconds, and the tokens of a login.
func withGrace(t *testing.T) (*testkit.Solo, session.Tokens) {
	t.Helper()
	s := testkit.New(t)
	setGrace(s, 30*state.Second)
	register(t, s)
	return s, login(t, s).Tokens
}

func TestRepeatedRefreshOfAnAgentIsARetry(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	former, used := s.redeem(s.approve(params{"scope": "read write"}))
	first := s.Call(s.Gateway, "oauth.token", used)
	current := s.As(first["access_token"].(string))
	for range 2 {
		s.Clock.Advance(14 * time.Second)
		testkit.EqualText(t, s.Call(s.Gateway, "oauth.token", used), first)
		s.Call(former, "object.create", note)
		s.Call(current, "object.create", note)
	}
	s.Clock.Advance(2 * time.Second)
	s.Refused(fault.APIKeyInvalid, former, "object.list", params{})
	s.Call(current, "object.list", params{})
	s.refused("invalid_grant", s.Gateway, "oauth.token", used)
	s.Refused(fault.SessionRevoked, current, "object.list", params{})
	testkit.EqualText(t, len(s.agents("active")), 0)
	for _, entry := range s.EntriesFrom(0) {
		for _, token := range []any{used["refresh_token"], first["refresh_token"], first["access_token"]} {
			if text := fmt.Sprint(token); strings.Contains(string(entry), text[len(text)-20:]) {
				t.Fatal("the log contains a token")
			}
		}
	}
	s.Verify()
}

func TestRevocationEndsTheGracePeriod(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	second := refreshed(t, s, first)
	s.Call(s.As(first.AccessToken), "session.logout", params{})
	testkit.ExpectCode(t, "the former token", me(s, first.AccessToken), fault.SessionRevoked)
	wantReuse(t, s, first, second)
}

func TestSessionsHaveNoGracePeriodByDefault(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	register(t, s)
	first := login(t, s).Tokens
	second := refreshed(t, s, first)
	testkit.ExpectCode(t, "the former token", me(s, first.AccessToken), fault.APIKeyInvalid)
	wantReuse(t, s, first, second)
}

func TestFirstRefreshDecidesTheGracePeriod(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	second := refreshed(t, s, first)
	setGrace(s, 0)
	testkit.EqualText(t, refreshed(t, s, first), second)
	third := refreshed(t, s, second)
	setGrace(s, state.Minute)
	wantReuse(t, s, second, third)
}

// A slow request can arrive after the client has refreshed again.
func TestEachRefreshHasItsOwnGracePeriod(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	second := refreshed(t, s, first)
	s.Clock.Advance(20 * time.Second)
	third := refreshed(t, s, second)
	testkit.EqualText(t, refreshed(t, s, first), second)
	testkit.ExpectCode(t, "the first token", me(s, first.AccessToken), "")
	s.Clock.Advance(10 * time.Second)
	testkit.EqualText(t, refreshed(t, s, second), third)
	testkit.ExpectCode(t, "the first token, later", me(s, first.AccessToken), fault.APIKeyInvalid)
	wantReuse(t, s, first, third)
	s.Verify()
}

func TestGracePeriodsAreLimitedToEight(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	all := []session.Tokens{first}
	for i := range 9 {
		all = append(all, refreshed(t, s, all[i]))
	}
	testkit.EqualText(t, refreshed(t, s, all[1]), all[2])
	wantReuse(t, s, all[0], all[9])
}

func TestGracePeriodRenewsNoExpiredToken(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	s.Clock.Advance(15 * time.Minute)
	second := refreshed(t, s, first)
	testkit.ExpectCode(t, "the expired token", me(s, first.AccessToken), fault.TokenExpired)
	testkit.EqualText(t, refreshed(t, s, first), second)
}

func TestGracePeriodNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, session.SinceGrace-1)
	setGrace(s, state.Minute)
	register(t, s)
	first := login(t, s).Tokens
	wantReuse(t, s, first, refreshed(t, s, first))
}

func TestAccessTokensKeepTheLifetimeOfTheirIssue(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	register(t, s)
	long := login(t, s).Tokens
	s.Call(s.Admin(), "cluster.configure", params{"access_token_seconds": 10})
	short := login(t, s).Tokens
	testkit.EqualText(t, short.ExpiresIn, 10)
	s.Clock.Advance(9 * time.Second)
	s.Call(s.As(short.AccessToken), "object.create", note)
	s.Clock.Advance(2 * time.Second)
	testkit.ExpectCode(t, "the short token", me(s, short.AccessToken), fault.TokenExpired)
	s.Call(s.As(long.AccessToken), "object.create", note)
	testkit.EqualText(t, refreshed(t, s, long).ExpiresIn, 10)

	s.Call(s.Admin(), "cluster.configure", params{"access_token_seconds": 900})
	testkit.ExpectCode(t, "the short token under a longer setting", me(s, short.AccessToken), fault.TokenExpired)
	testkit.EqualText(t, refreshed(t, s, short).ExpiresIn, 900)
	s.Verify()
}

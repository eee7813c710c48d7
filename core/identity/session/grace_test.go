package session_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

var note = params{"type": "note", "data": params{}}

// setGrace sends the following calls to a node with this --refresh-grace.
func setGrace(s *testkit.Solo, period state.Time) {
	s.Configure(func(c *gateway.Config) {
		op.Provide(c.Services, session.Grace{Period: period, Keys: testkit.Keyring{}})
	})
}

func wantReuse(t *testing.T, s *testkit.Solo, used, current session.Tokens) {
	t.Helper()
	s.Refused(fault.SessionRevoked, s.As(""), "session.refresh", params{"refresh_token": used.RefreshToken})
	testkit.ExpectCode(t, "after the reuse", signin.Me(s, current.AccessToken), fault.SessionRevoked)
}

// withGrace returns a store with a grace period of 30 seconds, and the tokens of a login.
func withGrace(t *testing.T) (*testkit.Solo, session.Tokens) {
	t.Helper()
	s := testkit.New(t)
	setGrace(s, 30*state.Second)
	signin.Register(t, s)
	return s, signin.Login(t, s).Tokens
}

func TestRevocationEndsTheGracePeriod(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	second := signin.Refreshed(t, s, first)
	s.Call(s.As(first.AccessToken), "session.logout", params{})
	testkit.ExpectCode(t, "the former token", signin.Me(s, first.AccessToken), fault.SessionRevoked)
	wantReuse(t, s, first, second)
}

func TestSessionsHaveNoGracePeriodByDefault(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.Register(t, s)
	first := signin.Login(t, s).Tokens
	second := signin.Refreshed(t, s, first)
	testkit.ExpectCode(t, "the former token", signin.Me(s, first.AccessToken), fault.APIKeyInvalid)
	wantReuse(t, s, first, second)
}

func TestFirstRefreshDecidesTheGracePeriod(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	second := signin.Refreshed(t, s, first)
	setGrace(s, 0)
	testkit.EqualText(t, signin.Refreshed(t, s, first), second)
	third := signin.Refreshed(t, s, second)
	setGrace(s, state.Minute)
	wantReuse(t, s, second, third)
}

// A slow request can arrive after the client has refreshed again.
func TestEachRefreshHasItsOwnGracePeriod(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	second := signin.Refreshed(t, s, first)
	s.Clock.Advance(20 * time.Second)
	third := signin.Refreshed(t, s, second)
	testkit.EqualText(t, signin.Refreshed(t, s, first), second)
	testkit.ExpectCode(t, "the first token", signin.Me(s, first.AccessToken), "")
	s.Clock.Advance(10 * time.Second)
	testkit.EqualText(t, signin.Refreshed(t, s, second), third)
	testkit.ExpectCode(t, "the first token, later", signin.Me(s, first.AccessToken), fault.APIKeyInvalid)
	wantReuse(t, s, first, third)
	s.Verify()
}

func TestGracePeriodsAreLimitedToEight(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	all := []session.Tokens{first}
	for i := range 9 {
		all = append(all, signin.Refreshed(t, s, all[i]))
	}
	testkit.EqualText(t, signin.Refreshed(t, s, all[1]), all[2])
	wantReuse(t, s, all[0], all[9])
}

func TestGracePeriodRenewsNoExpiredToken(t *testing.T) {
	t.Parallel()
	s, first := withGrace(t)
	s.Clock.Advance(15 * time.Minute)
	second := signin.Refreshed(t, s, first)
	testkit.ExpectCode(t, "the expired token", signin.Me(s, first.AccessToken), fault.TokenExpired)
	testkit.EqualText(t, signin.Refreshed(t, s, first), second)
}

func TestGracePeriodNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.RefreshGrace.Level()-1)
	setGrace(s, state.Minute)
	signin.Register(t, s)
	first := signin.Login(t, s).Tokens
	wantReuse(t, s, first, signin.Refreshed(t, s, first))
}

func TestAccessTokensKeepTheLifetimeOfTheirIssue(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	signin.Register(t, s)
	long := signin.Login(t, s).Tokens
	s.Call(s.Admin(), "cluster.configure", params{"access_token_seconds": 10})
	short := signin.Login(t, s).Tokens
	testkit.EqualText(t, short.ExpiresIn, 10)
	s.Clock.Advance(9 * time.Second)
	s.Call(s.As(short.AccessToken), "object.create", note)
	s.Clock.Advance(2 * time.Second)
	testkit.ExpectCode(t, "the short token", signin.Me(s, short.AccessToken), fault.TokenExpired)
	s.Call(s.As(long.AccessToken), "object.create", note)
	testkit.EqualText(t, signin.Refreshed(t, s, long).ExpiresIn, 10)

	s.Call(s.Admin(), "cluster.configure", params{"access_token_seconds": 900})
	testkit.ExpectCode(t, "the short token under a longer setting", signin.Me(s, short.AccessToken), fault.TokenExpired)
	testkit.EqualText(t, signin.Refreshed(t, s, short).ExpiresIn, 900)
	s.Verify()
}

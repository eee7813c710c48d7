package oauth_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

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

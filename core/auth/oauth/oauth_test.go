package oauth_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"maps"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	callback = "https://chat.example.com/callback"
	verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
)

type params = map[string]any

// oauthStore has the user alice and a registered client.
type oauthStore struct {
	*testkit.Solo
	t      *testing.T
	alice  op.Runner
	client string
}

func newOAuth(t *testing.T) *oauthStore {
	t.Helper()
	return oauthOn(t, testkit.New(t))
}

func oauthOn(t *testing.T, solo *testkit.Solo) *oauthStore {
	t.Helper()
	s := &oauthStore{Solo: solo, t: t}
	s.alice, s.client = s.User("alice"), s.register("Example Chat", callback, "http://127.0.0.1:3000/back?app=1", "http://[::1]/back", "http://localhost/back")
	return s
}

func (s *oauthStore) register(name string, redirects ...string) string {
	s.t.Helper()
	return s.Call(s.Gateway, "oauth.register", params{"client_name": name, "redirect_uris": redirects})["client_id"].(string)
}

func changed(in, changes params) params {
	maps.Copy(in, changes)
	return in
}

func (s *oauthStore) request(changes params) params {
	sum := sha256.Sum256([]byte(verifier))
	return changed(params{"client_id": s.client, "redirect_uri": callback, "code_challenge": base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method": "S256"}, changes)
}

// approve returns the token request for a new code.
func (s *oauthStore) approve(changes params) params {
	s.t.Helper()
	code := s.Call(s.alice, "oauth.approve", s.request(changes))["code"]
	return params{"grant_type": "authorization_code", "client_id": s.client, "code": code, "code_verifier": verifier, "redirect_uri": callback}
}

// redeem returns a runner with the new access token, and the request for the next tokens.
func (s *oauthStore) redeem(grant params) (op.Runner, params) {
	s.t.Helper()
	out := s.Call(s.Gateway, "oauth.token", grant)
	return s.As(out["access_token"].(string)), params{"grant_type": "refresh_token", "client_id": s.client, "refresh_token": out["refresh_token"]}
}

func (s *oauthStore) refused(want string, as op.Runner, name string, in params) {
	s.t.Helper()
	if _, err := testkit.Try(s.t, as, op.Call{Op: name}, in); err == nil || testkit.Member(err, "error") != want {
		s.t.Errorf("%s %v: got %v, want %s", name, in, err, want)
	}
}

func (s *oauthStore) agents(status string) []agent.Agent {
	s.t.Helper()
	page, err := agent.List.Call(s.t.Context(), s.alice, agent.ListInput{Status: status})
	if err != nil {
		s.t.Fatal(err)
	}
	return page.Items
}

var note = params{"type": "note", "data": params{}}

func TestOAuthTokensHaveTheScopesOfTheirAgent(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	reader, _ := s.redeem(s.approve(nil))
	writer, _ := s.redeem(s.approve(params{"scope": "read write offline_access"}))
	testkit.Refused(t, fault.InsufficientScope, reader, "object.create", note)
	id := s.Call(writer, "object.create", note)["id"]
	testkit.EqualText(t, s.Call(reader, "object.get", params{"id": id})["owner_id"], "alice")
	testkit.Refused(t, fault.PermissionDenied, writer, "oauth.approve", s.request(nil))
	a := s.agents("active")[1]
	testkit.EqualText(t, []any{a.Name, a.Scopes, int64(a.ExpiresAt-a.CreatedAt) / 3600e6}, []any{"Example Chat-2", agent.DefaultScopes, 30 * 24})
	s.Verify()
}

func TestOAuthRedirects(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	for uri, host := range map[string]string{
		callback: "chat.example.com", "http://127.0.0.1:51234/back?app=1": "127.0.0.1", "http://127.0.0.1/back?app=1": "127.0.0.1",
		"http://[::1]:8/back": "::1", "http://localhost:8/back": "localhost",
	} {
		in := s.request(params{"redirect_uri": uri, "state": "a b&c", "resource": "https://WEIR.example.com/mcp"})
		out := s.Call(s.alice, "oauth.approve", in)
		rest, ok := strings.CutPrefix(out["redirect_to"].(string), uri)
		want := url.Values{"code": {out["code"].(string)}, "iss": {"https://weir.example.com"}, "state": {"a b&c"}}
		if !ok || rest[1:] != want.Encode() || out["redirect_host"] != host {
			t.Errorf("%s: %v", uri, out)
		}
	}
	for _, uri := range []string{
		callback + "/", callback + "?x", "https://chat.example.com:444/callback", "http://chat.example.com/callback", "https://CHAT.example.com/callback",
		"http://127.0.0.1:3000/back", "http://localhost:3000/back?app=1", "http://localhost:8/other", "https://localhost/back", "http://localhost:8@example.com/back",
	} {
		s.refused("invalid_request", s.alice, "oauth.approve", s.request(params{"redirect_uri": uri}))
	}
	for _, uri := range []string{
		"", "http://example.com/", "http://localhost.example.com/", "javascript:alert(1)", "//example.com/", "https:///x", callback + "#",
		"https://a.example@b.example/", `https://a.example\.b.example/`, "https://exämple.com/", "https://ex%C3%A4mple.com/",
	} {
		s.refused("invalid_redirect_uri", s.Gateway, "oauth.register", params{"redirect_uris": []string{callback, uri}})
	}
	s.refused("invalid_redirect_uri", s.Gateway, "oauth.register", params{})
	s.refused("invalid_client_metadata", s.Gateway, "oauth.register", params{"redirect_uris": []string{callback + strings.Repeat("/x", 800)}})
}

func TestOAuthDryRunAndInvalidRequestsCreateNothing(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	for name, want := range map[string]string{"<b>Chat</b>": "<b>Chat</b>", "a \n\u202eb": "a b", "": "chat.example.com", strings.Repeat("é", 200): strings.Repeat("é", 128)} {
		testkit.EqualText(t, s.Call(s.alice, "oauth.approve", s.request(params{"client_id": s.register(name, callback), "dry_run": true, "state": "s"})), params{
			"client_name": want, "redirect_host": "chat.example.com", "scope": "read", "deny_url": callback + "?error=access_denied&iss=https%3A%2F%2Fweir.example.com&state=s",
		})
	}
	for want, changes := range map[string][]params{
		"invalid_request":           {{"code_challenge_method": "plain"}, {"code_challenge": "short"}},
		"unsupported_response_type": {{"response_type": "token"}},
		"invalid_target":            {{"resource": "https://other.example.com/mcp"}, {"resource": "https://weir.example.com/v1"}},
		"invalid_client":            {{"client_id": "x"}, {"client_id": s.client[:len(s.client)-4]}, {"client_id": "http://chat.example.com/client.json"}},
	} {
		for _, change := range changes {
			s.refused(want, s.alice, "oauth.approve", s.request(change))
		}
	}
	testkit.EqualText(t, len(s.agents("")), 0)
}

func TestOAuthWrongTokenRequestsWriteNothing(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	grant, other := s.approve(nil), s.register("Other", callback)
	_, refresh := s.redeem(s.approve(nil))
	before := s.Length()
	for i := range 1000 {
		s.refused("invalid_grant", s.Gateway, "oauth.token", changed(maps.Clone(grant), params{"client_id": s.register("", callback), "code": strings.Repeat("x", 1+i%64)}))
	}
	for want, changes := range map[string][]params{
		"invalid_grant":          {{"code_verifier": verifier + "x"}, {"code_verifier": s.request(nil)["code_challenge"]}, {"client_id": other}, {"redirect_uri": callback + "2"}},
		"invalid_request":        {{"code_verifier": ""}, {"client_id": ""}, {"grant_type": "refresh_token"}},
		"invalid_target":         {{"resource": "https://other.example.com/mcp"}},
		"unsupported_grant_type": {{"grant_type": "password"}},
	} {
		for _, change := range changes {
			s.refused(want, s.Gateway, "oauth.token", changed(maps.Clone(grant), change))
		}
	}
	for _, change := range []params{{"client_id": other}, {"refresh_token": "x"}, {"refresh_token": s.Root}} {
		s.refused("invalid_grant", s.Gateway, "oauth.token", changed(maps.Clone(refresh), change))
	}
	testkit.EqualText(t, s.Length(), before)
	s.redeem(grant)
	s.redeem(refresh)
	for _, entry := range s.EntriesFrom(0) {
		if strings.Contains(string(entry), verifier) || strings.Contains(string(entry), grant["code"].(string)) {
			t.Fatal("the log contains the code or its verifier")
		}
	}
}

func TestOAuthAndTheSessionsOfUsers(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	ann := params{"email": "ann@example.com", "password": "Correct-Horse-7"}
	s.Call(s.Gateway, "auth.verify", params{"token": s.Call(s.Gateway, "auth.register", ann)["verification_token"]})
	credentials := params{"identifier": ann["email"], "password": ann["password"]}
	login := s.Call(s.Gateway, "auth.login", credentials)
	s.refused("invalid_grant", s.Gateway, "oauth.token", params{"grant_type": "refresh_token", "refresh_token": login["refresh_token"]})
	s.Clock.Advance(31 * time.Minute)
	old := s.Call(s.Gateway, "session.refresh", params{"refresh_token": login["refresh_token"]})
	approve := op.Call{Op: "oauth.approve", IdempotencyKey: verifier} // the console repeats the call after a new login
	if _, err := testkit.Try(t, s.As(old["access_token"].(string)), approve, s.request(nil)); !fault.Is(err, fault.StepUpRequired) {
		t.Errorf("with an old login: %v", err)
	}
	testkit.Call(t, s.As(s.Call(s.Gateway, "auth.login", credentials)["access_token"].(string)), approve, s.request(nil))
}

func TestOAuthTokensEndWithTheirAgent(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(s *oauthStore, code, refresh params){
		"reused code": func(s *oauthStore, code, _ params) { s.refused("invalid_grant", s.Gateway, "oauth.token", code) },
		"reused refresh token": func(s *oauthStore, _, refresh params) {
			s.Clock.Advance(30 * time.Second)
			s.refused("invalid_grant", s.Gateway, "oauth.token", refresh)
		},
		"revocation of a used refresh token": func(s *oauthStore, _, refresh params) {
			s.Call(s.Gateway, "oauth.revoke", params{"token": refresh["refresh_token"]})
		},
		"revoke":     func(s *oauthStore, _, _ params) { s.Call(s.alice, "agent.revoke", params{"id": s.agents("")[0].ID}) },
		"suspension": func(s *oauthStore, _, _ params) { s.Call(s.Admin(), "principal.suspend", params{"id": "alice"}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newOAuth(t)
			code := s.approve(nil)
			_, used := s.redeem(code)
			client, refresh := s.redeem(used)
			s.Call(client, "object.list", params{})
			end(s, code, used)
			before := s.Length()
			testkit.Refused(t, fault.SessionRevoked, client, "object.list", params{})
			for _, grant := range []params{code, used, refresh} {
				s.refused("invalid_grant", s.Gateway, "oauth.token", grant)
			}
			testkit.EqualText(t, s.Length(), before)
			s.Verify()
		})
	}
}

func TestOAuthRevokesAgentsThatCannotAct(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	wait := func(d time.Duration, active int) {
		t.Helper()
		s.Clock.Advance(d)
		s.RunDeadlines("")
		testkit.EqualText(t, len(s.agents("active")), active)
	}
	_, refresh := s.redeem(s.approve(nil))
	s.redeem(s.approve(nil))
	var late params
	for range 48 {
		late = s.approve(nil)
	}
	testkit.Refused(t, fault.LimitExceeded, s.alice, "oauth.approve", s.request(params{"dry_run": true}))
	wait(59*time.Second, 50)
	s.Clock.Advance(time.Second)
	s.refused("invalid_grant", s.Gateway, "oauth.token", late)
	wait(0, 2)
	for _, active := range []int{2, 1, 1, 1} { // a refresh token lasts 7 days
		wait(6*24*time.Hour, active)
		_, refresh = s.redeem(refresh)
	}
	wait(6*24*time.Hour+time.Minute, 0)
	s.refused("invalid_grant", s.Gateway, "oauth.token", refresh)
	testkit.EqualText(t, len(s.agents("expired")), 1)
	s.Verify()
}

// documents has the metadata documents of clients by URL, and counts the requests.
type documents struct {
	byURL   map[string]string
	fetches int
}

func (d *documents) Fetch(_ context.Context, address string) ([]byte, error) {
	d.fetches++
	if text, ok := d.byURL[address]; ok {
		return []byte(text), nil
	}
	return nil, errors.New("the server answered with status 404")
}

func TestOAuthMetadataDocuments(t *testing.T) {
	t.Parallel()
	const site = "https://chat.example.com/"
	valid := `{"client_id":"` + site + `client","client_name":"Chat","logo_uri":"x","redirect_uris":["app://back","javascript://back/%0aalert(1)","` + callback + `"]}`
	d := &documents{byURL: map[string]string{
		site + "client": valid, site + "copy": valid, site + "page": "<html>", site + "unnamed": `{"client_id":"` + site + `unnamed","redirect_uris":["` + callback + `"]}`,
	}}
	s := newOAuth(t)
	s.Configure(func(c *gateway.Config) { op.Provide[oauth.Documents](c.Services, d) })
	s.client = site + "client"
	client, _ := s.redeem(s.approve(params{"scope": "write"}))
	testkit.EqualText(t, s.agents("")[0].Name, "Chat")
	s.Call(s.alice, "oauth.approve", s.request(params{"redirect_uri": "app://back"}))
	s.refused("invalid_request", s.alice, "oauth.approve", s.request(params{"redirect_uri": "javascript://back/%0aalert(1)"}))
	for _, path := range []string{"copy", "page", "unnamed", "missing"} {
		s.refused("invalid_client", s.alice, "oauth.approve", s.request(params{"client_id": site + path}))
	}

	d.fetches = 0
	for _, path := range []string{"", "a/../client", "client#"} {
		s.refused("invalid_client", s.alice, "oauth.approve", s.request(params{"client_id": site + path}))
	}
	testkit.Refused(t, fault.APIKeyInvalid, s.Gateway, "oauth.approve", s.request(nil))
	testkit.Refused(t, fault.PermissionDenied, client, "oauth.approve", s.request(nil))
	testkit.EqualText(t, d.fetches, 0)
}

func TestOAuthClientsCanOnlyProposeInABranch(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	id := s.Call(s.alice, "object.create", note)["id"]
	s.Call(s.alice, "oauth.approve", s.request(params{"branch": true, "dry_run": true}))
	proposer, _ := s.redeem(s.approve(params{"branch": true}))
	s.Call(proposer, "object.patch", params{"id": id, "patch": params{"n": 1}})
	testkit.EqualText(t, s.Call(s.alice, "object.get", params{"id": id})["version"], 1)

	// Of two clients that never connect, one has a branch that its user has written to.
	s.Call(s.alice, "oauth.approve", s.request(params{"branch": true}))
	used := s.Call(s.alice, "oauth.approve", s.request(params{"branch": true}))["environment_id"]
	s.Call(s.alice, "object.create", params{"type": "note", "data": params{}, "environment_id": used})
	s.Clock.Advance(2 * time.Minute)
	s.RunDeadlines("")
	var statuses []any
	for _, a := range s.agents("") {
		statuses = append(statuses, s.Call(s.alice, "environment.get", params{"id": a.EnvironmentID})["status"])
	}
	testkit.EqualText(t, statuses, []any{"active", "discarded", "active"})
	s.Verify()
}

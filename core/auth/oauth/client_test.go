package oauth_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOAuthPrivateSchemes(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	for uri, scheme := range map[string]string{
		"cursor://anysphere.cursor-retrieval/oauth/callback": "cursor", "vscode://": "vscode", "com.example.app:/cb": "com.example.app",
		"vscode-insiders://vscode.github-authentication/did?window=1": "vscode-insiders", "MyApp://bank.example.com/": "myapp",
	} {
		s.client = s.register("", uri)
		preview := s.Call(s.alice, "oauth.approve", s.request(params{"redirect_uri": uri, "dry_run": true}))
		testkit.EqualText(t, []any{preview["client_name"], preview["redirect_scheme"], preview["redirect_host"]}, []string{scheme, scheme, scheme + "://"})
		out := s.Call(s.alice, "oauth.approve", s.request(params{"redirect_uri": uri}))
		for address, want := range map[any]string{preview["deny_url"]: "error=access_denied&", out["redirect_to"]: "code="} {
			if rest, ok := strings.CutPrefix(address.(string), uri); !ok || !strings.HasPrefix(rest[1:], want) {
				t.Errorf("%s redirects to %s", uri, address)
			}
		}
		s.redeem(params{"grant_type": "authorization_code", "client_id": s.client, "code": out["code"], "code_verifier": verifier, "redirect_uri": uri})
		for _, other := range []string{uri + "x", strings.ToUpper(uri), strings.Replace(uri, "/", "//", 1)} {
			s.refused("invalid_request", s.alice, "oauth.approve", s.request(params{"redirect_uri": other}))
		}
	}
	refused := []string{
		" javascript://x/", "java\tscript://x/", "java\nscript://x/", "\x00javascript://x/", "javascript\u200b://x/", "%6aavascript://x/", "view-source:https://example.com/",
		"localhost:3000/back", "app:back", "app://user@x/", "app://x/#", "app://x/<b>", `app://x\y`, "c:/back", "/back", "://back", "http:/back", "https:/example.com",
	}
	for scheme := range strings.FieldsSeq("javascript data file blob vbscript about view-source filesystem ws wss ftp intent chrome chrome-extension " +
		"moz-extension web+app ms-msdt x-safari-https microsoft-edge googlechromes git+https smb mailto") {
		refused = append(refused, scheme+"://example.com/%0aalert(1)", strings.ToUpper(scheme)+":/x")
	}
	for _, uri := range refused {
		s.refused("invalid_redirect_uri", s.Gateway, "oauth.register", params{"redirect_uris": []string{uri}})
	}
}

func TestOAuthRegistrationOmitsWhatEarlierReleasesOmitted(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	for _, uri := range []string{"ftp://example.com/back", "javascript://example.com/%0aalert(1)", "app://x/<b>", "app://x" + strings.Repeat("/x", 800)} {
		out := s.Call(s.Gateway, "oauth.register", params{"redirect_uris": []string{uri, callback}})
		testkit.EqualText(t, out["redirect_uris"], []string{callback})
		s.client = out["client_id"].(string)
		s.redeem(s.approve(nil))
		s.refused("invalid_request", s.alice, "oauth.approve", s.request(params{"redirect_uri": uri}))
	}
	s.refused("invalid_redirect_uri", s.Gateway, "oauth.register", params{"redirect_uris": []string{callback, "javascript:alert(1)"}})
}

func TestOAuthRevocation(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"access_token", "refresh_token"} {
		for _, hint := range []string{"", "access_token", "refresh_token", "other"} {
			s := newOAuth(t)
			tokens := s.Call(s.Gateway, "oauth.token", s.approve(params{"scope": "write"}))
			client, token := s.As(tokens["access_token"].(string)), tokens[kind].(string)
			s.Call(client, "object.create", note)

			before := s.Length()
			s.refused("invalid_grant", s.Gateway, "oauth.revoke", params{"token": token, "client_id": s.register("Other", callback)})
			for _, unknown := range []string{"x", s.Root, tokens["session_id"].(string) + "_" + strings.Repeat("x", 43), tokens["session_id"].(string) + "_" + strings.Repeat("x", 86)} {
				s.refused("invalid_token", s.Gateway, "oauth.revoke", params{"token": unknown, "client_id": s.client})
			}
			testkit.EqualText(t, s.Length(), before)

			request := params{"token": token, "token_type_hint": hint, "client_id": s.client}
			s.Call(s.Gateway, "oauth.revoke", request)
			before = s.Length()
			s.refused("invalid_token", s.Gateway, "oauth.revoke", request)
			s.refused("invalid_grant", s.Gateway, "oauth.token", params{"grant_type": "refresh_token", "refresh_token": tokens["refresh_token"]})
			testkit.Refused(t, fault.SessionRevoked, client, "object.list", params{})
			testkit.EqualText(t, s.Length(), before)

			a := s.agents("revoked")[0]
			s.Call(s.alice, "rollback.create", params{"actor_id": a.ID, "since": a.CreatedAt.String(), "partial": true})
			testkit.EqualText(t, s.Call(s.alice, "object.count", params{})["count"], 0)
			for _, entry := range s.EntriesFrom(0) {
				if strings.Contains(string(entry), token[len(token)-43:]) {
					t.Fatal("the log contains the token")
				}
			}
			s.Verify()
		}
	}
}

func TestOAuthRevocationByAnExpiredAccessToken(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	tokens := s.Call(s.Gateway, "oauth.token", s.approve(nil))
	s.Clock.Advance(time.Hour)
	s.Call(s.Gateway, "oauth.revoke", params{"token": tokens["access_token"]})
	testkit.EqualText(t, len(s.agents("active")), 0)
}

func (s *oauthStore) names(status string) []string {
	return slicesx.Map(s.agents(status), func(a agent.Agent) string { return a.Name })
}

// earlier returns the IDs of the agents that the consent screen offers to end.
func (s *oauthStore) earlier(changes params) []any {
	s.t.Helper()
	agents, _ := s.Call(s.alice, "oauth.approve", s.request(changed(params{"dry_run": true}, changes)))["earlier_agents"].([]any)
	return slicesx.Map(agents, func(a any) any { return a.(params)["id"] })
}

func TestOAuthReconnection(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	s.Call(s.alice, "agent.create", params{"name": "chat-2"})
	connect := func(port string, changes params) params {
		uri := "http://127.0.0.1:" + port + "/back"
		s.client = s.register("Chat", uri, callback)
		return s.Call(s.alice, "oauth.approve", s.request(changes))
	}
	first, second := connect("1", nil), connect("2", nil)
	testkit.EqualText(t, second["agent_name"], "Chat-3")
	testkit.EqualText(t, s.earlier(nil), []any{first["agent_id"], second["agent_id"]})
	const elsewhere = "https://other.example.com/callback"
	testkit.EqualText(t, len(s.earlier(params{"client_id": s.register("Chat", elsewhere), "redirect_uri": elsewhere})), 0)

	foreign := s.Call(s.User("bob"), "agent.create", params{"name": "Chat-4"})["id"]
	testkit.Refused(t, fault.NotFound, s.alice, "oauth.approve", s.request(params{"end_agents": []any{first["agent_id"], foreign}}))
	narrow := s.Call(s.alice, "key.create", params{"id": "alice", "name": "narrow", "scopes": []string{"oauth.approve"}})["token"].(string)
	testkit.Refused(t, fault.InsufficientScope, s.As(narrow), "oauth.approve", s.request(params{"end_agents": []any{first["agent_id"]}}))
	s.earlier(params{"end_agents": []any{second["agent_id"]}})
	connect("3", params{"end_agents": []any{first["agent_id"]}})
	connect("4", nil)
	testkit.EqualText(t, s.names("active"), []string{"chat-2", "Chat-3", "Chat-4", "Chat-5"})

	s.client = s.register(strings.Repeat("é", 200), callback)
	s.approve(nil)
	testkit.EqualText(t, s.Call(s.alice, "oauth.approve", s.request(nil))["agent_name"], strings.Repeat("é", 126)+"-2")
	s.Verify()
}

func TestOAuthNamesStayUniqueAmongManyAgents(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	seen, last := map[any]bool{}, []any{}
	for range 210 {
		out := s.Call(s.alice, "oauth.approve", s.request(params{"end_agents": last}))
		if seen[out["agent_name"]] {
			t.Fatalf("two agents have the name %v", out["agent_name"])
		}
		seen[out["agent_name"]], last = true, []any{out["agent_id"]}
	}
}

func TestOAuthInAnOrganization(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	const ann = "usr_01890a5d0c1e7000a0000000000000b1"
	s.alice = s.User(ann)
	owner := s.User("usr_01890a5d0c1e7000a0000000000000b2")
	org := s.Call(owner, "org.create", params{"name": "Acme"})["org"].(params)["id"]
	testkit.Refused(t, fault.NotFound, s.alice, "oauth.approve", s.request(params{"org_id": org}))
	offer := s.Call(owner, "org.add_member", params{"id": org, "usr_id": ann, "role": "member"})["id"]
	testkit.Refused(t, fault.ValidationFailed, s.alice, "oauth.approve", s.request(params{"org_id": org}))
	s.Call(s.alice, "offer.accept", params{"id": offer})

	private := s.Call(s.alice, "object.create", note)["id"]
	_, refresh := s.redeem(s.approve(params{"org_id": org, "scope": "write"}))
	client, _ := s.redeem(refresh)
	testkit.Refused(t, fault.NotFound, client, "object.get", params{"id": private})
	testkit.EqualText(t, s.Call(client, "object.create", note)["org_id"], org)
	s.Verify()
}

func TestAgentsOfAnEarlierLevel(t *testing.T) {
	t.Parallel()
	s := oauthOn(t, testkit.At(t, 11))
	s.alice = s.User("usr_01890a5d0c1e7000a0000000000000b1")
	org := s.Call(s.alice, "org.create", params{"name": "Acme"})["org"].(params)["id"].(string)
	inOrg := op.Trace{OrgID: urn.ID(org)}
	for name, in := range map[string]params{"agent.create": {"name": "a"}, "oauth.approve": s.request(params{"dry_run": true})} {
		made, err := testkit.Try(t, s.alice, op.Call{Op: name, Trace: inOrg}, in)
		if err != nil || made["org_id"] != nil {
			t.Errorf("%s with the header: %v, %v", name, made, err)
		}
		testkit.Refused(t, fault.FeatureLevel, s.alice, name, changed(in, params{"org_id": org}))
	}
	key := s.Call(s.alice, "key.issue", params{"name": "ci", "scopes": []string{"*.*"}, "org_id": org})["key"].(string)
	made, err := testkit.Try(t, s.As(key), op.Call{Op: "agent.create", Trace: inOrg}, params{"name": "Example Chat"})
	if err != nil || made["org_id"] != org {
		t.Errorf("with a key of the organization: %v, %v", made, err)
	}

	tokens := s.Call(s.Gateway, "oauth.token", s.approve(nil))
	s.Call(s.Admin(), "cluster.raise_level", params{"level": 12})
	testkit.EqualText(t, s.earlier(nil), []any{s.agents("")[2].ID})
	s.Call(s.Gateway, "oauth.revoke", params{"token": tokens["refresh_token"], "client_id": s.client})
	testkit.EqualText(t, len(s.earlier(nil)), 0)
	s.Verify()
}

package oauth_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOAuthIsOffWithoutAnIssuer(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	grant := s.approve(nil)
	s.Configure(func(c *gateway.Config) { op.Provide(c.Services, oauth.Issuer("")) })

	s.Refused(fault.NotFound, s.Gateway, "oauth.register", params{"redirect_uris": []string{callback}})
	s.Refused(fault.NotFound, s.alice, "oauth.approve", s.request(nil))
	s.Refused(fault.NotFound, s.Gateway, "oauth.token", grant)
	s.Refused(fault.NotFound, s.Gateway, "oauth.revoke", params{"token": "x"})
}

func TestOAuthGrantsEndWithTheHostOfTheirAgent(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	s.alice = s.For(s.Host("shop"), "alice")
	client, refresh := s.redeem(s.approve(nil))
	code := s.approve(nil)

	s.Call(s.Admin(), "principal.forbid", `{"id":"shop","permission":"org.host"}`)

	s.Refused(fault.APIKeyInvalid, client, "object.list", params{})
	s.refused("invalid_grant", s.Gateway, "oauth.token", code)
	s.refused("invalid_grant", s.Gateway, "oauth.token", refresh)
}

func TestOAuthLogChecksAGrantAgain(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	code := s.approve(nil)
	guard.Meanwhile(s.Solo, func() { s.Call(s.alice, "agent.revoke", params{"id": s.agents("")[0].ID}) })

	s.refused("invalid_grant", s.As(""), "oauth.token", code)
}

func TestOAuthRefusalsNameTheirCause(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	other, err := s.Sealer().Seal(`{"client_name":"Chat","redirect_uris":["` + callback + `"]}`)
	testkit.ExpectCode(t, "seal a text that is not a registration", err, "")

	for reason, changes := range map[string]params{
		"must be a SHA-256":                 {"code_challenge": strings.Repeat("=", 43)},
		"must be an https URL, an http URL": {"redirect_uri": "http://example.com/back"},
		"is unknown":                        {"client_id": other},
		"must be an https URL with a path":  {"client_id": "https://user@chat.example.com/client.json"},
	} {
		guard.Refused(t, fault.ValidationFailed, reason, s.alice, "oauth.approve", s.request(changes))
	}

	broken, err := s.Sealer().Seal("oauth client {")
	testkit.ExpectCode(t, "seal a broken registration", err, "")
	s.refused("invalid_client", s.alice, "oauth.approve", s.request(params{"client_id": broken}))

	s.refused("invalid_request", s.Gateway, "oauth.token", changed(s.approve(nil), params{"code": ""}))
	s.Refused(fault.ValidationFailed, s.Gateway, "oauth.revoke", params{"token": ""})
}

func TestOAuthMetadataDocumentErrors(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	const site = "https://chat.example.com/"
	d := &documents{byURL: map[string]string{
		site + "typed": `{"client_id":"` + site + `typed","client_name":"Chat","redirect_uris":["` + callback + `",1]}`,
	}}
	s.Configure(func(c *gateway.Config) { op.Provide[oauth.Documents](c.Services, d) })

	for path, reason := range map[string]string{"missing": "status 404", "typed": "must name a JSON document"} {
		in := s.request(params{"client_id": site + path})
		guard.Refused(t, fault.ValidationFailed, reason, s.alice, "oauth.approve", in)
	}
}

func TestOAuthEndsOnlyAgentsOfTheCaller(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	s.approve(nil)
	foreign := s.agents("active")[0].ID

	for _, id := range []urn.ID{foreign, "svc_01890a5d0c1e7000a0000000000000ff"} {
		s.Refused(fault.NotFound, s.Admin(), "oauth.approve", s.request(params{"end_agents": []urn.ID{id}}))
	}
	testkit.EqualText(t, len(s.agents("active")), 1)
}

func TestOAuthShowsEarlierAgentsOnlyToThoseWhoListThem(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	s.approve(nil)
	testkit.EqualText(t, len(s.earlier(nil)), 1)

	s.alice = s.As(s.Call(s.alice, "key.issue", `{"name":"narrow","scopes":["oauth.approve"]}`)["key"].(string))
	testkit.EqualText(t, len(s.earlier(nil)), 0)
}

func TestOAuthReportsOutages(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	_, refresh := s.redeem(s.approve(nil))

	guard.ReportsOutages(t, s.Solo, "", "oauth.register", oauth.RegisterInput{Redirects: []string{callback}})
	guard.ReportsOutages(t, s.Solo, s.Root, "oauth.approve", oauth.ApproveInput{
		ClientID: s.client, Redirect: callback, Challenge: verifier, Method: "S256",
	})
	guard.ReportsOutages(t, s.Solo, "", "oauth.token", oauth.TokenInput{
		Grant: "refresh_token", RefreshToken: refresh["refresh_token"].(string),
	})
}

func TestOAuthRefreshesCountForTheLimitOfTheUser(t *testing.T) {
	t.Parallel()
	s := newOAuth(t)
	s.alice = signin.SignUp(s.Solo, signin.Email)
	_, refresh := s.redeem(s.approve(nil))
	s.Call(s.Admin(), "cluster.configure", `{"max_write_bytes_per_hour":1}`)

	for range 2000 {
		out, err := testkit.Try(t, s.Gateway, op.Call{Op: "oauth.token"}, refresh)
		if err != nil {
			testkit.ExpectCode(t, "a refresh beyond the limit", err, fault.RateLimited)
			testkit.EqualText(t, len(s.agents("active")), 1)
			return
		}

		refresh["refresh_token"] = out["refresh_token"]
	}

	t.Error("2000 refreshes have succeeded, want a refusal")
}

package mcp_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

const issuer = "https://weir.example.com"

func withOAuth(c *transport.Config) { c.APIURL, c.Console = issuer+"/", true }

// ask sends JSON or a form to a route; headers are pairs of name and value.
func (n *node) ask(route, body string, headers ...string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(route, " ")
	r := httptest.NewRequestWithContext(n.tb.Context(), method, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	n.handler.ServeHTTP(w, r)
	return w
}

// answer returns the JSON of a response that must have a status.
func (n *node) answer(status int, w *httptest.ResponseRecorder) object {
	n.tb.Helper()
	if w.Code != status || w.Header().Get("Content-Type") != "application/json" || w.Header().Get("Cache-Control") != "no-store" {
		n.tb.Fatalf("status %d, want %d: %v %s", w.Code, status, w.Header(), w.Body)
	}
	return parse(n.tb, w.Body.Bytes())
}

func TestOAuthNeedsThePublicURL(t *testing.T) {
	t.Parallel()
	off, on := start(t, func(c *transport.Config) { c.Console = true }), start(t, withOAuth)
	for route, want := range map[string]int{
		"GET /.well-known/oauth-authorization-server": 200, "GET /.well-known/oauth-protected-resource": 200, "GET /.well-known/oauth-protected-resource/mcp": 200,
		"GET /oauth/authorize?client_id=x&redirect_uri=https://example.com": 200, "POST /oauth/register": 400, "POST /oauth/token": 400,
		"POST /oauth/revoke": 400, "POST /v1/oauth/approvals": 401,
	} {
		if without, with := off.ask(route, "").Code, on.ask(route, "").Code; without != http.StatusNotFound || with != want {
			t.Errorf("%s: status %d without the URL, and %d with it", route, without, with)
		}
	}
	for _, path := range []string{"", "/mcp"} {
		document := on.answer(http.StatusOK, on.ask("GET /.well-known/oauth-protected-resource"+path, ""))
		testkit.EqualText(t, []any{document["resource"], document["authorization_servers"]}, []any{issuer + path, []string{issuer}})
	}
}

func TestOAuthTokensDoNotCountAsLogins(t *testing.T) {
	t.Parallel()
	n := start(t, withOAuth)
	testkit.Call(t, n.Admin(), op.Call{Op: "limit.set"}, object{"name": "auth", "limit": 1, "window_seconds": 3600, "operation": "auth.*"})
	const client = `{"redirect_uris":["https://chat.example.com/callback"]}`
	n.answer(http.StatusCreated, n.ask("POST /oauth/register", client))
	testkit.EqualText(t, n.ask("POST /oauth/register", client).Code, http.StatusTooManyRequests)
	w := n.ask("POST /oauth/token", "grant_type=authorization_code&code=x&code_verifier=y&client_id=z")
	testkit.EqualText(t, n.answer(http.StatusBadRequest, w)["error"], "invalid_grant")
}

func TestOAuthOverHTTP(t *testing.T) {
	t.Parallel()
	n := start(t, withOAuth)
	const callback = "https://chat.example.com/callback"
	registered := n.answer(http.StatusCreated, n.ask("POST /oauth/register",
		`{"redirect_uris":["`+callback+`"],"client_name":null,"token_endpoint_auth_method":"client_secret_post","contacts":["a"],"sealed":"x"}`))
	testkit.EqualText(t, registered["token_endpoint_auth_method"], "none")
	id := registered["client_id"].(string)
	code := testkit.Call(t, n.User("alice"), op.Call{Op: "oauth.approve"}, object{ // the example of RFC 7636
		"client_id": id, "redirect_uri": callback, "code_challenge": "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM", "code_challenge_method": "S256",
	})["code"].(string)
	grant := url.Values{"grant_type": {"authorization_code"}, "code": {code}, "code_verifier": {"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"}, "client_secret": {""}}.Encode()

	for _, c := range []struct{ route, body, want string }{
		{"POST /oauth/register", `{"redirect_uris":["http://example.com"]}`, "invalid_redirect_uri"},
		{"POST /oauth/register", `{"redirect_uris":7}`, "invalid_client_metadata"},
		{"POST /oauth/register", `{`, "invalid_client_metadata"},
		{"POST /oauth/revoke", "token_type_hint=access_token", "invalid_request"},
		{"POST /oauth/revoke", "token=", "invalid_request"},
		{"POST /oauth/token", "", "invalid_request"},
		{"POST /oauth/token", grant, "invalid_request"},
		{"POST /oauth/token", grant + "&code=x&client_id=" + id, "invalid_request"},
		{"POST /oauth/token", grant + "&client_id=other", "invalid_grant"},
		{"POST /oauth/token", "grant_type=client_credentials", "unsupported_grant_type"},
	} {
		w := n.ask(c.route, c.body)
		if got := n.answer(http.StatusBadRequest, w); got["error"] != c.want || got["error_description"] == nil || strings.Contains(w.Body.String(), code) {
			t.Errorf("%s %s: %v, want %s", c.route, c.body, got, c.want)
		}
	}

	basic := &http.Request{Header: http.Header{}}
	basic.SetBasicAuth(url.QueryEscape(id), "")
	token := n.answer(http.StatusOK, n.ask("POST /oauth/token", grant, "Authorization", basic.Header.Get("Authorization")))["access_token"].(string)
	tools := n.send(token, "tools/list", "", "").Body.String()
	if !strings.Contains(tools, `"get_object"`) || strings.Contains(tools, `"create_object"`) {
		t.Errorf("the tools of a reader are %s", tools)
	}

	metadata := n.answer(http.StatusOK, n.ask("GET /.well-known/oauth-authorization-server", ""))
	testkit.EqualText(t, metadata["revocation_endpoint"], issuer+"/oauth/revoke")
	testkit.EqualText(t, n.answer(http.StatusBadRequest, n.ask("POST /oauth/revoke", "client_id=other&token="+token))["error"], "invalid_grant")
	before := n.Length()
	n.answer(http.StatusOK, n.ask("POST /oauth/revoke", "token=unknown&token_type_hint=other"))
	testkit.EqualText(t, n.Length(), before)
	for range 2 {
		n.answer(http.StatusOK, n.ask("POST /oauth/revoke", "token="+token, "Authorization", basic.Header.Get("Authorization")))
		testkit.EqualText(t, n.send(token, "tools/list", "", "").Code, http.StatusUnauthorized)
	}
}

//go:build e2e

package acceptance_test

import (
	"net/http"
	"strings"
	"testing"
)

// browser stores cookies like a browser, for all nodes.
type browser map[string]string

// cookies returns the Cookie header.
func (b browser) cookies() (all string) {
	for name, value := range b {
		all += name + "=" + value + "; "
	}
	return strings.TrimSuffix(all, "; ")
}

// does makes a call from a page of the node or of another site.
func (b browser) does(t *testing.T, site, method, path string, body any, more ...string) answer {
	t.Helper()
	more = append(more, "Sec-Fetch-Site", site)
	if len(b) > 0 {
		more = append(more, "Cookie", b.cookies())
	}
	a := person{}.ask(t, method, path, body, more...)
	for _, c := range (&http.Response{Header: a.header}).Cookies() {
		if !strings.HasPrefix(c.Name, "__Host-") || !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteLaxMode || c.Path != "/" || c.Domain != "" {
			t.Errorf("%v sets %v", a, c)
		}
		b[c.Name] = c.Value
		if c.MaxAge < 0 {
			delete(b, c.Name)
		}
	}
	return a
}

// A web console logs in without access of scripts to the tokens. Each call may go to another
// node.
func TestA1_01ConsoleKeepsTheSession(t *testing.T) {
	shareCluster(t)
	const here, elsewhere = "same-origin", "cross-site"
	email := someone(t)
	in := object{"identifier": email, "password": goodPassword}
	b := browser{}
	b.does(t, elsewhere, "POST", "/v1/auth/login?session=cookie", in).is(t, 403, "csrf")
	b.does(t, here, "POST", "/v1/auth/login?session=header", in).is(t, 400, "malformed-request")
	if a := b.does(t, here, "POST", "/v1/auth/login", in); a.good(t)["access_token"] == nil || len(b) > 0 {
		t.Errorf("a log-in that asks for no cookies: %v, %d", a, len(b))
	}
	entered := b.does(t, here, "POST", "/v1/auth/login?session=cookie", in).good(t)
	for _, name := range []string{"access_token", "refresh_token", "device_token"} {
		if entered[name] != nil {
			t.Errorf("the answer has the %s", name)
		}
	}
	if entered["session_id"] == nil || entered["expires_in"] == nil || len(b) != 3 {
		t.Errorf("logged in: %v, %d cookies", entered, len(b))
	}

	if me := b.does(t, here, "GET", "/v1/auth/me", nil).good(t); me["email"] != email {
		t.Errorf("me: %v", me)
	}
	note := object{"type": "note", "data": object{}}
	b.does(t, here, "POST", "/v1/objects", note).is(t, 201, "")
	b.does(t, elsewhere, "POST", "/v1/objects", note).is(t, 403, "csrf")
	b.does(t, "same-site", "POST", "/v1/batch", object{"operations": []any{object{"op": "object.create", "input": note}}}).is(t, 403, "csrf")
	b.does(t, here, "GET", "/v1/me", nil, "Authorization", "Bearer "+root().token).is(t, 400, "ambiguous-credentials")

	before := b.cookies()
	b.does(t, elsewhere, "POST", "/v1/auth/refresh?session=cookie", nil).is(t, 403, "csrf")
	b.does(t, here, "POST", "/v1/auth/refresh?session=cookie", nil).is(t, 200, "")
	if b.cookies() == before {
		t.Error("the tokens did not change")
	}
	b.does(t, here, "GET", "/v1/me", nil).is(t, 200, "")
	// An expired session cookie does not prevent a new login.
	b.does(t, here, "POST", "/v1/auth/login?session=cookie", in).is(t, 200, "")
	old := browser{}
	for name, value := range b {
		old[name] = value
	}
	b.does(t, here, "POST", "/v1/auth/logout", nil).is(t, 204, "")
	if len(b) != 1 || b["__Host-weir-device"] == "" {
		t.Errorf("after the log-out the browser keeps %d cookies", len(b))
	}
	old.does(t, here, "GET", "/v1/me", nil).is(t, 401, "session-revoked")
	old.does(t, here, "POST", "/v1/auth/password/forgot", object{"email": email}).is(t, 202, "")
	old.does(t, here, "POST", "/v1/auth/password/reset", object{"token": "x", "password": goodPassword}).is(t, 400, "invalid-token")
	old.does(t, here, "POST", "/v1/auth/refresh?session=cookie", nil).is(t, 401, "session-revoked")
	if len(old) != 1 {
		t.Errorf("after a refusal the browser keeps %d cookies", len(old))
	}
	old.does(t, here, "POST", "/v1/auth/refresh?session=cookie", nil).is(t, 401, "unauthenticated")
	old.does(t, here, "POST", "/v1/auth/login?session=cookie", in).is(t, 200, "")
}

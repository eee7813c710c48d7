//go:build e2e

package acceptance_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/skip"
)

// buildIssuer builds the identity provider once.
var buildIssuer = sync.OnceValues(func() (string, error) {
	if out, err := exec.Command("go", "-C", "issuer", "mod", "download").CombinedOutput(); err != nil {
		return "failed to download them: " + string(out), nil
	}
	out, err := exec.Command("go", "-C", "issuer", "build", "-o", filepath.Join(dir, "issuer"), ".").CombinedOutput()
	return string(out), err
})

// elsewhere is a running identity provider, as configured in the cluster.
type elsewhere struct {
	address, name string
	// owner configures it under a path.
	owner person
	path  string
	// callbacks are the redirect URIs of the nodes, in their order.
	callbacks []string
	config    object
}

// openIssuer starts an identity provider and configures it in the cluster.
func openIssuer(t *testing.T, name string, flags ...string) *elsewhere {
	t.Helper()
	e := runIssuer(t, name, flags...)
	e.owner, e.path = root(), "/v1/admin/oidc/providers/"+name
	e.set(t, "jit", "create")
	t.Cleanup(func() {
		// The context of the test has ended.
		_, _ = send(context.Background(), 0, cluster.Root, "DELETE", e.path, nil, nil)
	})
	return e
}

func runIssuer(t *testing.T, name string, flags ...string) *elsewhere {
	t.Helper()
	why, err := buildIssuer()
	if err != nil {
		t.Fatalf("build the provider: %v\n%s", err, why)
	}
	if why != "" {
		skip.Missing(t, "the modules of the identity provider", why)
	}
	e := &elsewhere{name: name}
	for _, node := range cluster.Nodes() {
		e.callbacks = append(e.callbacks, node+"/v1/auth/oidc/"+name+"/callback")
	}
	c := exec.CommandContext(t.Context(), filepath.Join(dir, "issuer"), append(flags, e.callbacks...)...)
	said, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Wait() }) // killed by the context of the test
	address, err := bufio.NewReader(said).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	e.address = strings.TrimSpace(address)
	e.config = object{"issuer": e.address, "client_id": "weir", "client_secret": "s3cret of weir", "redirect_uris": e.callbacks, "title": "The " + name}
	return e
}

// set changes the configuration of the provider.
func (e *elsewhere) set(t *testing.T, name string, value any) {
	t.Helper()
	e.config[name] = value
	e.owner.must(t, "PUT", e.path, e.config)
}

// leave starts a login on a node like a browser. It returns the provider's address and the
// cookie.
func (e *elsewhere) leave(t *testing.T, node int, query string) (at, cookie string) {
	t.Helper()
	a := person{}.at(t, node, "GET", "/v1/auth/oidc/"+e.name+"/start"+query, nil)
	if a.status != http.StatusFound {
		t.Fatal(a)
	}
	cookie, _, _ = strings.Cut(a.header.Get("Set-Cookie"), ";")
	return a.header.Get("Location"), cookie
}

// come starts a login on the first node and finishes it on the second. It also returns the
// redirect.
func (e *elsewhere) come(t *testing.T, name string) (a answer, path, cookie string) {
	t.Helper()
	at, cookie := e.leave(t, 0, "?redirect_uri="+url.QueryEscape(e.callbacks[1]))
	back := e.logIn(t, at, name)
	if !strings.HasPrefix(back.String(), e.callbacks[1]) {
		t.Fatalf("sent back to %s", back)
	}
	return person{}.at(t, 1, "GET", back.RequestURI(), nil, "Cookie", cookie), back.RequestURI(), cookie
}

// enter is come for a successful login. It returns the user as seen by the third node.
func (e *elsewhere) enter(t *testing.T, name string) (person, object) {
	t.Helper()
	a, _, _ := e.come(t, name)
	p := person{token: a.good(t)["access_token"].(string)}
	return p, p.at(t, 2, "GET", "/v1/auth/me", nil).good(t)
}

// logIn logs in at the provider like a browser and returns the redirect.
func (e *elsewhere) logIn(t *testing.T, at, name string) *url.URL {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := loopback.NewClient(loopback.Client.Transport)
	browser.Jar, browser.CheckRedirect = jar, func(r *http.Request, _ []*http.Request) error {
		if !strings.HasPrefix(r.URL.String(), e.address) {
			return http.ErrUseLastResponse
		}
		return nil
	}
	page, err := browser.Get(at)
	if err != nil {
		t.Fatal(err)
	}
	_ = page.Body.Close()
	form := url.Values{"id": {page.Request.URL.Query().Get("authRequestID")}, "username": {name}, "password": {"elsewhere"}}
	end, err := browser.PostForm(e.address+"/login/username", form)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = end.Body.Close() }()
	back, err := end.Location()
	if err != nil {
		text, _ := io.ReadAll(end.Body)
		t.Fatalf("the provider sends %s nowhere: %s %.500s", name, end.Status, text)
	}
	return back
}

// Start a login on one node, finish it on another, and use the session on the third.
func TestA1_01LogInWithAnAccountElsewhere(t *testing.T) {
	shareCluster(t)
	nobody, e, email := person{}, openIssuer(t, "acme"), address()
	offered := nobody.must(t, "GET", "/v1/auth/oidc/providers", nil)["providers"].([]any)
	if !slices.ContainsFunc(offered, func(p any) bool { return p.(object)["title"] == "The acme" }) {
		t.Errorf("offered: %v", offered)
	}
	first, path, cookie := e.come(t, email)
	me := person{token: first.good(t)["access_token"].(string)}.at(t, 2, "GET", "/v1/auth/me", nil).good(t)
	if me["email"] != email || me["verified"] != true || me["display_name"] != "Ann Elsewhere" {
		t.Errorf("who came is %v", me)
	}
	nobody.everywhere(t, "GET", path, nil, 400, "invalid-token") // in another browser
	for node := range 3 {
		nobody.at(t, node, "GET", path, nil, "Cookie", cookie).is(t, 400, "invalid-token") // a second time
	}
	if _, she := e.enter(t, email); she["id"] != me["id"] {
		t.Errorf("the second time it is %v", she)
	}
	// An unverified e-mail address is ignored.
	if _, she := e.enter(t, "unsure."+email); she["email"] != nil || she["verified"] != false {
		t.Errorf("unsure: %v", she)
	}
	nobody.ask(t, "GET", "/v1/auth/oidc/acme/start?redirect_uri=https://evil.example", nil).is(t, 400, "malformed-request")
	nobody.ask(t, "GET", "/v1/auth/oidc/other/start", nil).is(t, 404, "not-found")
	nobody.ask(t, "GET", "/v1/auth/oidc/acme/callback?error=access_denied", nil).is(t, 401, "unauthenticated")

	// A posted form arrives without the cookie and is redirected to a link.
	at, cookie := e.leave(t, 1, "")
	form, err := send(t.Context(), 2, "", "POST", "/v1/auth/oidc/acme/callback", e.logIn(t, at, email).Query().Encode(), header{"Content-Type", "application/x-www-form-urlencoded"})
	if err != nil || form.status != http.StatusSeeOther {
		t.Fatal(form, err)
	}
	nobody.ask(t, "GET", form.header.Get("Location"), nil, "Cookie", cookie).is(t, 200, "")
}

// An existing user links the external account explicitly, unless the provider is authoritative
// for the e-mail address.
func TestA1_01AddressesProveNoUser(t *testing.T) {
	shareCluster(t)
	e, email := openIssuer(t, "linked"), someone(t)
	denied, _, _ := e.come(t, email)
	denied.is(t, 409, "identifier-in-use")
	bob, _ := login(t, email, goodPassword)
	begun := person{}.must(t, "POST", "/v1/auth/oidc/linked/start", object{"redirect_uri": e.callbacks[2]})
	back := e.logIn(t, begun["authorization_url"].(string), email).Query()
	bob.must(t, "POST", "/v1/auth/oidc/linked/link", object{"state": back.Get("state"), "code": back.Get("code"), "secret": begun["secret"]})
	later, he := e.enter(t, email)
	if he["id"] != bob.id {
		t.Errorf("linked, and %v came", he)
	}
	if links := bob.must(t, "GET", "/v1/auth/oidc/links", nil)["links"].([]any); len(links) != 1 {
		t.Errorf("linked to %v", links)
	}
	bob.ask(t, "DELETE", "/v1/auth/oidc/linked/link", nil).is(t, 204, "")
	later.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	denied, _, _ = e.come(t, email)
	denied.is(t, 409, "identifier-in-use")
	e.set(t, "authoritative_for", []string{"example.com"})
	if _, he := e.enter(t, email); he["id"] != bob.id {
		t.Errorf("by the provider's say %v came", he)
	}
	denied, _, _ = e.come(t, "unsure."+email)
	denied.is(t, 200, "") // as another user
}

// The provider accepts each code once, with the client authentication method in its metadata.
func TestA1_01ClientAuthentication(t *testing.T) {
	shareCluster(t)
	e, email := openIssuer(t, "posted", "-auth=client_secret_post"), address()
	for range 2 {
		e.enter(t, email)
	}
}

// Rules for new users from an identity provider.
func TestA1_01WhoMayComeFromElsewhere(t *testing.T) {
	shareCluster(t)
	e, c, guest := openIssuer(t, "strict"), newCompany(t), address()
	for _, jit := range []string{"off", "invite"} {
		e.set(t, "jit", jit)
		kept, _, _ := e.come(t, guest)
		kept.is(t, 403, "permission-denied")
	}
	i, _ := c.owner.invite(t, c, object{"identifier": guest})
	enter := func(name string) answer {
		t.Helper()
		at, cookie := e.leave(t, 2, "?invitation="+i["id"].(string))
		return person{}.at(t, 0, "GET", e.logIn(t, at, name).RequestURI(), nil, "Cookie", cookie)
	}
	enter(address()).is(t, 409, "identifier-mismatch")
	in := enter(guest).good(t)
	if she := (person{token: in["access_token"].(string)}).must(t, "GET", "/v1/auth/me", nil); len(she["tenants"].([]any)) != 1 {
		t.Errorf("invited: %v", she)
	}
}

// Through the provider of an organization, users get access to this organization only, with
// the roles of their current groups.
func TestA1_04ProviderOfAnOrganization(t *testing.T) {
	shareCluster(t)
	c, email := newCompany(t), someone(t)
	e := runIssuer(t, c.id)
	e.owner, e.path = c.owner, "/v1/orgs/"+c.id+"/oidc/provider"
	e.config["role_claim"], e.config["roles"] = "groups", []object{{"value": "writers", "role": "editor"}}
	e.set(t, "jit", "create")
	e.owner.everywhere(t, "GET", "/v1/auth/oidc/"+c.id+"/start", nil, 503, "dependency-unavailable") // in the cluster's own network
	trust := "/v1/admin/tenants/" + c.id + "/oidc/trust"
	e.owner.ask(t, "PUT", trust, object{"private": true}).is(t, 403, "permission-denied")
	root().must(t, "PUT", trust, object{"private": true})

	bob, _ := login(t, email, goodPassword)
	for _, row := range []struct{ groups, role string }{{"", "member"}, {" writers admin", "editor"}, {" others", "member"}} {
		he, me := e.enter(t, email+row.groups)
		in := me["tenants"].([]any)
		if me["id"] == bob.id || me["verified"] != false || len(in) != 1 || in[0].(object)["id"] != c.id || in[0].(object)["role"] != row.role {
			t.Errorf("with%q he is %v", row.groups, me)
		}
		he.ask(t, "GET", "/v1/admin/users", nil).is(t, 403, "permission-denied")
	}
	e.config["roles"] = []object{{"value": "admins", "role": "admin"}, {"value": "x", "role": "auditor"}}
	e.owner.ask(t, "PUT", e.path, e.config).is(t, 422, "validation-failed")
	bob.ask(t, "GET", e.path, nil).is(t, 404, "not-found")
	bob.ask(t, "PUT", e.path, e.config).is(t, 422, "validation-failed")
	delete(e.config, "roles")
	bob.ask(t, "PUT", e.path, e.config).is(t, 404, "not-found")
	e.owner.ask(t, "DELETE", e.path, nil).is(t, 204, "")
	bob.everywhere(t, "GET", "/v1/auth/oidc/"+c.id+"/start", nil, 404, "not-found")
}

// Users without an e-mail address can add a second factor, and must do so where it is
// required.
func TestA1_07SecondFactorWithoutAnAddress(t *testing.T) {
	shareCluster(t)
	e, name := openIssuer(t, "nameless"), "unsure."+address()
	_, he := e.enter(t, name)
	root().must(t, "PUT", "/v1/admin/mfa/policy", object{"required": true, "principal_id": he["id"]})
	a, _, _ := e.come(t, name)
	confined := a.good(t)
	in := person{token: confined["access_token"].(string)}
	if confined["result"] != "mfa_enrollment_required" {
		t.Fatalf("let in: %v", confined)
	}
	in.ask(t, "GET", "/v1/objects", nil).is(t, 403, "insufficient-scope")
	made := in.must(t, "POST", "/v1/auth/mfa/totp", nil)
	seed := made["secret"].(string)
	in.must(t, "POST", "/v1/auth/mfa/"+made["id"].(string)+"/confirm", object{"code": app(t, seed, -1)})
	in.ask(t, "GET", "/v1/objects", nil).is(t, 200, "")

	a, _, _ = e.come(t, name)
	waits := a.good(t)
	if waits["result"] != "mfa_required" || waits["access_token"] != nil {
		t.Fatalf("with a factor: %v", waits)
	}
	path := "/v1/auth/mfa/challenges/" + waits["challenge_id"].(string) + "/verify"
	person{}.ask(t, "POST", path, object{"type": "totp", "code": "x"}).is(t, 401, "mfa-invalid")
	tokens := person{}.must(t, "POST", path, object{"type": "totp", "code": app(t, seed, 1)})
	if she := (person{token: tokens["access_token"].(string)}).must(t, "GET", "/v1/auth/me", nil); she["id"] != he["id"] || she["email"] != nil {
		t.Errorf("behind the factor: %v", she)
	}
}

// Administrators can find a user by e-mail address, which is not stored in the audit trail.
func TestA1_04UsersAreFoundByAddress(t *testing.T) {
	shareCluster(t)
	email := someone(t)
	bob, _ := login(t, email, goodPassword)
	find := func(address string) []any {
		t.Helper()
		return root().must(t, "GET", "/v1/admin/users?email="+url.QueryEscape(address), nil)["items"].([]any)
	}
	if found := find(strings.ToUpper(email)); len(found) != 1 || found[0].(object)["id"] != bob.id {
		t.Errorf("found %v", found)
	}
	if found := find(email[1:]); len(found) != 0 {
		t.Errorf("by a part: %v", found)
	}
	bob.ask(t, "GET", "/v1/admin/users?email="+url.QueryEscape(email), nil).is(t, 403, "permission-denied")
	bob.ask(t, "GET", "/v1/principals?email="+url.QueryEscape(email), nil).is(t, 400, "malformed-request")
}

// A provider that does not respond delays callers only briefly, and its outage is reported.
func TestA2_06OutboundTimeout(t *testing.T) {
	shareCluster(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }() // connections are not accepted and stay pending
	set := func(name, issuer string) {
		t.Helper()
		root().must(t, "PUT", "/v1/admin/oidc/providers/"+name, object{"issuer": issuer, "client_id": "weir", "redirect_uris": []string{issuer + "/back"}})
	}
	set("slow", "http://"+l.Addr().String())
	defer root().ask(t, "DELETE", "/v1/admin/oidc/providers/slow", nil)
	person{}.ask(t, "GET", "/v1/auth/oidc/slow/start", nil).is(t, 504, "upstream-timeout")

	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = gone.Close()
	set("gone", "http://"+gone.Addr().String())
	defer root().ask(t, "DELETE", "/v1/admin/oidc/providers/gone", nil)
	for range 5 {
		person{}.at(t, 0, "GET", "/v1/auth/oidc/gone/start", nil).is(t, 503, "dependency-unavailable")
	}
	a := person{}.at(t, 0, "GET", "/v1/auth/oidc/gone/start", nil)
	a.is(t, 503, "circuit-open")
	if a.header.Get("Retry-After") == "" {
		t.Error("no Retry-After")
	}
}

//go:build e2e

package browser_test

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// The expected requests come from the whole OpenAPI document, without code of the console.
func TestFormOfEveryCommand(t *testing.T) {
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.admin, "/account")
	script, err := os.ReadFile("testdata/forms.js")
	if err != nil {
		t.Fatal(err)
	}
	names := eval[[]string](p, string(script), p.base)
	if len(names) < 290 {
		t.Fatalf("found only %d commands", len(names))
	}
	for some := range slices.Chunk(names, 25) {
		for _, problem := range eval[[]string](p, "checkForms($1)", some) {
			t.Error(problem)
		}
	}
	p.checkNothingSent()
}

// checkNothingSent checks that the tab has sent no request that can change something.
func (p *page) checkNothingSent() {
	p.t.Helper()
	for _, r := range p.requests("/v1/") {
		if r.method != http.MethodGet && !slices.Contains([]string{"/v1/access/check", "/v1/access/actions", "/v1/auth/refresh"}, r.url.Path) {
			p.t.Errorf("the console has sent %v", r)
		}
	}
}

// filled returns the members of the form that have a value.
const filled = `[...document.querySelectorAll("form :is(input, select, textarea)")].filter((e) => e.value).map((e) => e.closest("[data-member]")?.dataset.member + "=" + e.value)`

func TestURLFillsInOnlyTheTarget(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	inputs := url.Values{
		"principal_id": {w.stranger.id}, "role": {"owner"}, "expires_at": {"2030-01-01T00:00:00Z"}, "offer": {"true"}, "name": {"admin"}, "scopes": {"*.read"},
		"org_id": {w.org}, "org": {w.org}, "url": {"https://localhost/"}, "confirmation": {"create"}, "submit": {"true"},
	}.Encode()
	for _, u := range []user{w.admin, w.member, w.stranger} {
		p := newPage(t, w.store)
		p.signInWithKey(u, "/account")
		sales := "id=Sales, of Alice Moreau"
		if u == w.stranger {
			sales = "id=" + w.sales // its name stays hidden
		}
		for path, want := range map[string]string{
			"scope.add_member?id=" + w.sales: sales, "key.create?id=" + u.id: "id=" + u.name, "principal.give_role?id=" + u.id: "id=" + u.name, "webhook.create?id=" + w.sales: "",
		} {
			p.visit("/run/" + path + "&" + inputs)
			p.wait("String("+filled+") === $1", want)
		}
		p.visit("/run/key.create?at=1&id=" + u.id)
		p.waitText("main", "Forms are off")
		if p.has("main form") {
			t.Error("the past has a form")
		}
		p.checkNothingSent()
	}
}

func TestFormWithoutRights(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Nora Blake")
	p := newPage(t, w.store)
	p.signInWithKey(u, "/run/scope.add_member?id="+w.sales)
	p.fill("Principal", u.id)
	p.click("Scope: add member")
	p.waitText("form [role=alert]", "There is nothing here that you can see")

	p.press("k", kb.ModifierCtrl)
	p.press("create role")
	p.waitText("dialog", "Nothing matches")
	p.press(kb.Escape)
	if shown := p.texts("#screens a"); slices.ContainsFunc([]string{"Roles", "Plans", "Invoices", "Erasures", "Queues"}, func(s string) bool { return slices.Contains(shown, s) }) {
		t.Errorf("the navigation has %q", shown)
	}
}

// commands passes the requests that change something to a hook, and returns a function that lists their headers.
func (p *page) commands(h hook) func() []http.Header {
	var mu sync.Mutex
	var seen []http.Header
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Header.Get("X-Request-Id") == "" {
			next.ServeHTTP(w, r)
			return
		}
		mu.Lock()
		seen = append(seen, r.Header.Clone())
		first := len(seen) == 1
		mu.Unlock()
		if first && h != nil {
			h(w, r, next)
			return
		}
		next.ServeHTTP(w, r)
	})
	return func() []http.Header {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(seen)
	}
}

func TestKeyFromCreationToRevocation(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Kim Osei")
	p := newPage(t, w.store)
	p.signIn(u, "/account")
	sent := p.commands(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		respond(w, http.StatusUnauthorized, object{"code": "step-up-required", "title": "Recent authentication required"})
	})
	p.click("New API key")
	p.fill("Name", "deploy")
	p.press(kb.Enter)
	p.waitText(signInDialog, "needs a recent sign-in")
	p.submitPassword(u)
	second := u
	second.key = p.text(".secret pre")
	if headers := sent(); len(headers) != 2 || headers[0].Get("Idempotency-Key") != headers[1].Get("Idempotency-Key") {
		t.Errorf("the call was not repeated once with its key: %v", headers)
	}
	second.must(t, "GET", "/v1/auth/me", nil)
	p.click("Done")
	p.waitText("main", "deploy")
	p.checkNoSecrets(second.key, u.password)

	p.click("Commands for deploy")
	p.click("Revoke")
	p.waitText("dialog .final", "A revoked key cannot be restored")
	p.fill("To confirm*", "laptop")
	p.press(kb.Enter)
	p.waitText("[data-member=confirmation] .message", "Type one of the texts")
	second.must(t, "GET", "/v1/auth/me", nil)
	p.fill("To confirm*", "Deploy")
	p.press(kb.Enter)
	p.click("See the audit entry")
	p.waitText("tbody", "Kim Osei revoked the API key")
	if status, _ := second.ask(t, "GET", "/v1/auth/me", nil); status != http.StatusUnauthorized {
		t.Errorf("the revoked key gets status %d", status)
	}
}

func TestSecretsAndUpdates(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Sven Aker")
	p := newPage(t, w.store)
	p.signInWithKey(u, "/secrets")
	const value = "-----BEGIN KEY-----\nc2VjcmV0IHZhbHVl\n-----END KEY-----\n"
	// The node applies the first call, but its response is an error. The second one must not create another secret.
	sent := p.commands(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		capture(r, next)
		respond(w, http.StatusInternalServerError, object{"title": "Internal error"})
	})
	p.click("New secret")
	p.fill("Name", "signing")
	eval[bool](p, `{ data: window.data = new DataTransfer(), set: data.setData("text", $1) } &&
		!document.querySelector("[data-member=value] [type=password]").dispatchEvent(new ClipboardEvent("paste", { clipboardData: data, cancelable: true }))`, value)
	p.click("More options*")
	p.fill("Description", "for releases")
	p.waitText("dialog .line", "weir secret create --name signing --value @value.txt --description 'for releases'")
	p.clickOn("dialog .primary", "")
	p.waitText("dialog [role=alert]", "Internal error")
	p.checkNoSecrets("c2VjcmV0IHZhbHVl")
	p.clickOn("dialog .primary", "")
	p.waitText("h1", "signing")
	if headers := sent(); len(headers) != 2 || headers[0].Get("Idempotency-Key") != headers[1].Get("Idempotency-Key") {
		t.Errorf("the repetition has another key: %v", headers)
	}
	for _, tab := range p.texts(".tabs a") {
		p.clickOn(".tabs a", tab)
		p.waitText(".tabs [aria-current]", tab)
		p.settle()
	}
	for _, r := range p.requests("/v1/secrets") {
		if strings.Contains(r.url.Path, "reveal") || strings.Contains(r.url.Path, "resolve") {
			t.Errorf("the screen has read the value: %v", r)
		}
	}
	p.click("More")
	p.click("Reveal")
	p.fill("To confirm*", "signing")
	p.press(kb.Enter)
	if got := eval[string](p, `(await new Promise(function look(done) { const e = document.querySelector(".secret pre"); e ? done(e) : setTimeout(look, 20, done); })).textContent`); got != value {
		t.Errorf("the value is %q, want %q", got, value)
	}
	p.click("Done")
	p.waitText("[data-band=done]", "done")

	scope := u.create(t, "/v1/scopes", object{"name": "Before", "description": "stays", "metadata": object{"a": 1}})
	p.visit("/run/scope.update?id=" + scope)
	p.fill("Name", "After")
	p.waitText(".line", "weir scope update "+scope+" --name After --if-match v1")
	p.press(kb.Enter)
	p.waitText(".verdict", "Done")
	if got := u.must(t, "GET", "/v1/scopes/"+scope, nil); got["name"] != "After" || got["description"] != "stays" || sent()[3].Get("If-Match") != `"v1"` {
		t.Errorf("the scope is %v after %v", got, sent()[3])
	}
}

// Each form here could lose data that its user has not touched.
func TestFormsKeepOtherValues(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Tara Voss", "admin")
	org := u.must(t, "POST", "/v1/orgs", object{"name": "Hooli", "owns_objects": true})["org"].(object)["id"].(string)
	u.must(t, "PUT", "/v1/orgs/"+org+"/quotas", object{"members": 10, "keys": 7, "soft": []string{"keys"}})
	scope := u.create(t, "/v1/scopes", object{"name": "Tagged", "metadata": object{"a": 1, "b": 2}})
	u.must(t, "PUT", "/v1/scopes/"+scope+"/settings/flag.beta", object{"value": true})
	p := newPage(t, w.store)
	want := func(path, text string) {
		t.Helper()
		if got := fmt.Sprint(u.must(t, "GET", path, nil)); !strings.Contains(got, text) {
			t.Errorf("%s is %s, want %s", path, got, text)
		}
	}
	run := func(path, label, value string) {
		t.Helper()
		p.visit("/run/" + path)
		eval[bool](p, `document.querySelector("form details").open = true`)
		p.fill(label, value)
		p.clickOn("form .primary", "")
		p.waitText(".verdict", "Done")
	}
	p.signInWithKey(u, "/flags?id="+scope)
	p.click("New flag")
	p.fill("Key", "beta")
	p.fill("Value", "false")
	p.clickOn("dialog .primary", "")
	p.waitText("dialog [role=alert]", "This name is in use")
	p.fill("Key", "gamma")
	p.submit()
	p.waitText("tbody", "flag.gamma")
	want("/v1/scopes/"+scope+"/settings/flag.beta", "value:true")

	run("quota.set?id="+org, "Members", "20")
	want("/v1/orgs/"+org+"/quotas", "limit:7 metric:keys resets_at:<nil> soft:true")
	run("scope.update?id="+scope, "Metadata", `{"a": 1}`)
	want("/v1/scopes/"+scope, "metadata:map[a:1] ")

	p.visit("/objects?org=none")
	p.click("New object")
	p.fill("Type", "diary")
	p.fill("Data", `{"title": "Private"}`)
	p.submit()
	p.waitText("tbody", "Private")
}

func TestNamesCannotPassForOthers(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u, friend := w.newUser(t, "Uma Stone"), w.newUser(t, "Finn Roth")
	forger := w.newUser(t, named(friend))
	own, twin := u.create(t, "/v1/scopes", object{"name": "Website"}), forger.create(t, "/v1/scopes", object{"name": "Website"})
	u.create(t, "/v1/scopes/"+own+"/members", object{"principal_id": friend.id})
	forger.create(t, "/v1/scopes/"+twin+"/members", object{"principal_id": u.id, "role": "editor"})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/run/scope.project?id="+twin)
	p.wait("String("+filled+") === $1", "id=Website, of "+named(forger))
	p.visit("/scopes/" + own)
	p.waitText("tbody", named(friend))
}

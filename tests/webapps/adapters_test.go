//go:build e2e

package webapps_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback"
)

// exchange is a request, and its expected response. Each comes from a new address.
type exchange struct {
	name, path string
	headers    headers
	want       want
	with       *setup
}

type want struct {
	status int
	// runs reports that the view is called.
	runs bool
	// body is the result of the view. code is the problem code, if it matters.
	body urn.ID
	code fault.Code
}

func returns(body urn.ID) want { return want{status: 200, runs: true, body: body} }

func refused(status int) want { return want{status: status} }

func viewFails(status int, code fault.Code) want { return want{status: status, runs: true, code: code} }

// setup has the settings of an exchange that few need.
type setup struct {
	method string
	// earlier is how often the same visitor has sent the request before.
	earlier int
	// script has the actions of the proxy before the node.
	script []action
	// tokensOnly skips the host mode.
	tokensOnly bool
}

// inView lets the store refuse the call of the view, after the adapter has checked the user.
func inView(refusal action) *setup { return &setup{script: []action{forward, refusal}} }

func both(a, b headers) headers {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

const unknownNote, unknownUser = "obj_01890a5d0c1e7000a000000000000003", "usr_01890a5d0c1e7000a000000000000001"

const unknownBranch = "env_01890a5d0c1e7000a00b4a9c40000001"

// wrong returns a user whose ID and token are well-formed, but unknown.
func (w *world) wrong() user {
	return user{id: unknownUser, token: w.alice.token[:38] + w.bob.token[38:]}
}

// cases run against each adapter in each mode, in this order.
func (w *world) cases(m mode) []exchange {
	return slices.Concat(w.credentialCases(m), w.pathCases(m), w.requireCases(m), w.problemCases(m), w.limitCases(m))
}

func (w *world) credentialCases(m mode) []exchange {
	as, other := m.credentials, hostMode
	if m == hostMode {
		other = bearerMode
	}
	ofWeir := headers{"X-Act-As": string(w.alice.id), "Weir-Org": "wrong", "Weir-Environment": unknownBranch, "Impersonation": "wrong", "Cookie": w.cookie}
	tokens := &setup{tokensOnly: true}
	return []exchange{
		{"user", "/me", as(w.alice), returns(w.alice.id), nil},
		{"next user", "/me", as(w.bob), returns(w.bob.id), nil},
		{"principal of the request", "/me?who=1", as(w.bob), returns(w.bob.id), nil},
		{"no credentials", "/me", nil, refused(401), nil},
		{"empty credentials", "/me", as(user{}), refused(401), nil},
		{"unknown credentials", "/me", as(w.wrong()), refused(401), nil},
		{"malformed credentials", "/me", as(user{id: "a b", token: "a b"}), refused(401), nil},
		{"credentials that are not ASCII", "/me", as(user{id: "é", token: "é"}), refused(401), nil},
		{"ID of the host", "/me", as(user{id: "host", token: "host"}), refused(401), nil},
		{"credentials of another mode", "/me", other.credentials(w.alice), refused(401), nil},
		{"another scheme", "/me", headers{"Authorization": "Basic " + w.alice.token}, refused(401), nil},
		{"X-Act-As alone", "/me", headers{"X-Act-As": string(w.alice.id)}, refused(401), nil},
		{"session cookie alone", "/me", headers{"Cookie": w.cookie}, refused(401), nil},
		{"headers of Weir are ignored", "/me", both(as(w.bob), ofWeir), returns(w.bob.id), nil},
		{"credentials of another mode are ignored", "/me", both(as(w.bob), other.credentials(user{id: w.alice.id, token: w.rootToken})), returns(w.bob.id), nil},
		{"Authorization is ignored in other modes", "/me", both(bearerMode.credentials(w.alice), as(w.bob)), returns(w.bob.id), nil},

		{"key that reads objects", "/me?get=" + string(w.note), as(w.keys["object.read"]), returns(w.note), tokens},
		{"key that creates objects", "/me?who=1", as(w.keys["object.create"]), returns(w.alice.id), tokens},
		{"key for principal.me", "/me", as(w.keys["principal.me"]), returns(w.alice.id), tokens},
		{"key for something else", "/me?who=1", as(w.keys["flag.evaluate"]), want{status: 403, code: fault.InsufficientScope}, tokens},
		{"call outside the scopes of a key", "/me?get=" + string(w.note), as(w.keys["object.create"]), viewFails(403, fault.InsufficientScope), tokens},
	}
}

func (w *world) pathCases(m mode) []exchange {
	alice, open := m.credentials(w.alice), want{status: 200}
	preflight, options := headers{"Origin": "https://app.example.org", "Access-Control-Request-Method": "PUT"}, &setup{method: http.MethodOptions}
	return []exchange{
		{"open path", "/health", nil, open, nil},
		{"open path with a query", "/health?verbose=1", nil, open, nil},
		{"open path with credentials", "/health", alice, open, nil},
		{"below an open folder", "/public/a/b", nil, open, nil},
		{"prefix of an open path", "/healthcare", nil, refused(401), nil},
		{"below an open path", "/health/a", nil, refused(401), nil},
		{"prefix of an open folder", "/publications", nil, refused(401), nil},
		{"open path in the query", "/me?next=/public/", nil, refused(401), nil},
		{"out of an open folder", "/public/../me", nil, refused(401), nil},
		{"out of an open folder, escaped", "/public/%2e%2e/me", nil, refused(401), nil},

		{"optional: user", "/maybe/me", alice, returns(w.alice.id), nil},
		{"optional: visitor has no principal", "/maybe/me?who=1", nil, returns("anonymous"), nil},
		{"optional: visitor has no key", "/maybe/me", nil, viewFails(401, fault.Unauthenticated), nil},
		{"optional: visitor reads a public object", "/maybe/me?get=" + string(w.article), nil, returns(w.article), nil},
		{"optional: visitor reads a private object", "/maybe/me?get=" + string(w.note), nil, viewFails(401, fault.Unauthenticated), nil},
		{"optional: wrong password", "/maybe/me?login=ann", nil, viewFails(401, fault.Unauthenticated), &setup{script: []action{refuse(failure(fault.Unauthenticated))}}},
		{"optional: empty header", "/maybe/me?who=1", headers{"Authorization": "", "X-Token": "", "X-Login": ""}, returns("anonymous"), nil},
		{"optional: unknown credentials", "/maybe/me?who=1", m.credentials(w.wrong()), refused(401), nil},
		{"optional: malformed credentials", "/maybe/me?who=1", m.credentials(user{id: "a b", token: "a b"}), refused(401), nil},
		{"optional: in an open folder", "/public/maybe", alice, returns(w.alice.id), nil},
		{"optional: prefix of the folder", "/maybe-not", nil, refused(401), nil},
		{"optional: out of the folder", "/maybe/../me?who=1", nil, refused(401), nil},

		{"preflight", "/me", preflight, want{status: 204}, options},
		{"preflight with credentials", "/me", both(preflight, alice), want{status: 204}, options},
		{"preflight for an optional path", "/maybe/me", preflight, want{status: 204}, options},
		{"preflight for a route with require", "/notes/" + string(w.note), preflight, want{status: 204}, options},
		{"OPTIONS that is not a preflight", "/me", headers{"Origin": "https://app.example.org"}, refused(401), options},
		{"headers of a preflight with GET", "/me", preflight, refused(401), nil},
	}
}

func (w *world) requireCases(m mode) []exchange {
	as, note, article := m.credentials, string(w.note), string(w.article)
	tokens := &setup{tokensOnly: true}
	return []exchange{
		{"require: owner", "/notes/" + note, as(w.alice), returns(w.alice.id), nil},
		{"require: viewer", "/notes/" + note, as(w.bob), refused(403), nil},
		{"require: stranger", "/notes/" + note, as(w.eve), refused(404), nil},
		{"require: unknown ID", "/notes/" + unknownNote, as(w.eve), refused(404), nil},
		{"require: malformed ID", "/notes/1", as(w.eve), refused(404), nil},
		{"require: no credentials", "/notes/" + note, nil, refused(401), nil},
		{"require: user reads a public object", "/read/" + article, as(w.eve), returns(w.eve.id), nil},
		{"require: key that reads, to read", "/read/" + note + "?who=1", as(w.keys["object.read"]), returns(w.alice.id), tokens},
		{"require: key that reads, to write", "/notes/" + note, as(w.keys["object.read"]), refused(403), tokens},
		{"require: key that writes, to write", "/notes/" + note + "?who=1", as(w.keys["object.*"]), returns(w.alice.id), tokens},
		{"require: key that reads, for an unknown ID", "/read/" + unknownNote, as(w.keys["object.read"]), refused(404), tokens},
		{"require: visitor reads a public object", "/maybe/read/" + article + "?who=1", nil, returns("anonymous"), nil},
		{"require: visitor writes a public object", "/maybe/notes/" + article, nil, refused(401), nil},
		{"require: visitor reads a private object", "/maybe/read/" + note, nil, refused(401), nil},
		{"require: visitor reads an unknown ID", "/maybe/read/" + unknownNote, nil, refused(401), nil},
		{"require: visitor reads a malformed ID", "/maybe/read/1", nil, refused(401), nil},
	}
}

func (w *world) problemCases(m mode) []exchange {
	alice, unreachable := m.credentials(w.alice), slices.Repeat([]action{hangUp}, 50)
	passedOn := func(name string, f *fault.Fault) exchange {
		return exchange{name, "/me", alice, viewFails(f.Status(), f.Code), inView(refuse(f))}
	}
	return []exchange{
		{"400 in a view", "/me?get=abc", alice, viewFails(400, fault.InvalidID), nil},
		{"ID that a path cannot contain", "/me?get=..", alice, viewFails(422, fault.ValidationFailed), nil},
		{"404 in a view", "/me?get=" + unknownNote, alice, viewFails(404, fault.NotFound), nil},
		passedOn("403 in a view", failure(fault.PermissionDenied)),
		passedOn("409 in a view", failure(fault.VersionConflict)),
		passedOn("410 in a view", failure(fault.Erased)),
		passedOn("412 in a view", failure(fault.VersionConflict).Precondition()),
		passedOn("413 in a view", failure(fault.PayloadTooLarge)),
		passedOn("422 in a view", failure(fault.ValidationFailed)),
		passedOn("428 in a view", failure(fault.PreconditionRequired)),
		{"temporary failure in a view", "/me", alice, returns(w.alice.id), inView(refuse(failure(fault.NoLeader)))},
		{"store is unreachable", "/me", alice, refused(503), &setup{script: unreachable}},
		{"store is unreachable in a view", "/me", alice, viewFails(503, fault.DependencyUnavailable), &setup{script: append([]action{forward}, unreachable...)}},
		{"no credentials while the store is unreachable", "/me", nil, refused(401), &setup{script: unreachable}},
		{"open path while the store is unreachable", "/health", nil, want{status: 200}, &setup{script: unreachable}},
	}
}

// limitCases refuse only the first attempt in their scripts, so an adapter that waited would respond with 200.
func (w *world) limitCases(m mode) []exchange {
	as, limited, article := m.credentials, want{status: 429, code: fault.RateLimited}, "/maybe/me?get="+string(w.article)
	return []exchange{
		{"rate limit in the adapter", "/me", as(w.alice), limited, &setup{script: []action{rateLimit(1)}}},
		{"rate limit in require", "/notes/" + string(w.note), as(w.alice), limited, inView(rateLimit(1))},
		{"rate limit in a view", "/me", as(w.alice), viewFails(429, fault.RateLimited), inView(rateLimit(1))},
		{"rate limit of a visitor", article, nil, viewFails(429, fault.RateLimited), &setup{script: []action{rateLimit(1)}}},
		{"locked login", "/maybe/me?login=ann", nil, viewFails(429, fault.AccountLocked), &setup{script: []action{lockOfReleasedNode}}},
		{"user beyond a limit", "/me", as(w.limited), limited, &setup{earlier: 1}},
		{"next user after it", "/me", as(w.bob), returns(w.bob.id), nil},

		{"forged address", "/me", both(as(w.bob), headers{"X-Forwarded-For": "192.0.2.7"}), returns(w.bob.id), nil},
		{"visitor beyond a limit", article, nil, viewFails(429, fault.RateLimited), &setup{earlier: callsOfAVisitor}},
		{"next visitor after it", article, nil, returns(w.article), nil},
		{"too many wrong tokens", "/me", as(w.wrong()), limited, &setup{earlier: callsOfAVisitor, tokensOnly: true}},
		{"wrong token of the next visitor", "/me", as(w.wrong()), refused(401), nil},
	}
}

var visitors atomic.Uint32

// newVisitor returns a loopback address that the node does not trust as a proxy.
func newVisitor() netip.Addr {
	n := visitors.Add(1)
	return netip.AddrFrom4([4]byte{127, 1, byte(n / 250), byte(1 + n%250)})
}

// expect makes the request, and returns the problem of the response, without the members that differ for each request.
func (a app) expect(t *testing.T, e exchange) map[string]any {
	t.Helper()
	with, visitor := cmp.Or(e.with, &setup{}), newVisitor()
	if with.tokensOnly && a.mode == hostMode {
		return nil
	}
	request := func() response {
		return sendWith(t, loopback.From(visitor), cmp.Or(with.method, http.MethodGet), a.url+e.path, e.headers, "")
	}
	for range with.earlier {
		request()
	}
	before := send(t, a.url+"/health", nil, "").body
	a.store.next(with.script...)
	got := request()
	if ran := send(t, a.url+"/health", nil, "").body != before; got.status != e.want.status || ran != e.want.runs {
		t.Errorf("%s: status %d, want %d; view called: %v\n%s", e.name, got.status, e.want.status, ran, got.body)
		return nil
	}
	for _, address := range a.store.received("X-Forwarded-For") {
		if address != visitor.String() {
			t.Errorf("%s: X-Forwarded-For is %q, want %s", e.name, address, visitor)
		}
	}
	switch {
	case got.status >= 400:
		return problemIn(t, e, got)
	case e.want.runs && got.body != string(e.want.body), !e.want.runs && got.status == 200 && !strings.HasSuffix(got.body, " calls"):
		t.Errorf("%s: body %q, want %q", e.name, got.body, e.want.body)
	}
	return nil
}

func problemIn(t *testing.T, e exchange, got response) (problem map[string]any) {
	t.Helper()
	needed := map[int]string{401: "WWW-Authenticate", 429: "Retry-After", 503: "Retry-After"}[got.status]
	if json.Unmarshal([]byte(got.body), &problem) != nil || got.header.Get("Content-Type") != "application/problem+json" || needed != "" && got.header.Get(needed) == "" {
		t.Errorf("%s: incomplete problem: %v\n%s", e.name, got.header, got.body)
	}
	if e.want.code != "" && problem["code"] != string(e.want.code) {
		t.Errorf("%s: code %v, want %s", e.name, problem["code"], e.want.code)
	}
	delete(problem, "request_id")
	delete(problem, "instance")
	return problem
}

// revoke ends the access of a user between two requests.
func (w *world) revoke(t *testing.T, a app) {
	t.Helper()
	leaver := newUser(t, w.root)
	a.expect(t, exchange{"before the revocation", "/me", a.mode.credentials(leaver), returns(leaver.id), nil})
	var err error
	if a.mode == hostMode {
		_, err = identity.Suspend.Call(t.Context(), w.root, identity.LifecycleInput{ID: leaver.id})
	} else {
		_, err = apikey.Revoke.Call(t.Context(), w.root, apikey.RevokeInput{ID: leaver.key})
	}
	check(t, err)
	a.expect(t, exchange{"after the revocation", "/me", a.mode.credentials(leaver), refused(401), nil})
}

func TestAdapters(t *testing.T) {
	t.Parallel()
	p := newProject(t, 1)
	w := newWorld(t, p)
	for _, framework := range frameworks {
		for _, m := range []mode{bearerMode, functionMode, hostMode} {
			t.Run(framework+"/"+string(m), func(t *testing.T) {
				t.Parallel()
				a := app{mode: m, store: newProxy(p)}
				a.url = startApp(t, p, framework, m, a.store.url)
				problems := map[string]map[string]any{}
				for _, e := range w.cases(m) {
					problems[e.name] = a.expect(t, e)
				}
				if hidden, unknown := problems["require: stranger"], problems["require: unknown ID"]; !maps.Equal(hidden, unknown) {
					t.Errorf("a hidden object gives %v, and an unknown one %v", hidden, unknown)
				}
				w.revoke(t, a)
			})
		}
	}
}

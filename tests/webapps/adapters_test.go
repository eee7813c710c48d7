//go:build e2e

package webapps_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/httpauth"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// app is the same application in each framework. In host mode, the header X-Login stands for its own login.
//
//	/health, /public/…   are open, and report how often the view was called, unless they have a client
//	/checked             is not open, and does nothing
//	/notes/{id}          requires the action write, and calls the view
//	all other paths      call the view, which returns the ID of the principal of its client
type app struct {
	name, url string
	host      bool
}

func goApp(tb testing.TB, root *client.Client, hostKeyFile ...string) string {
	tb.Helper()
	options := []httpauth.Option{httpauth.OpenPaths("/health", "/public/"), httpauth.Logger(slog.New(slog.DiscardHandler))}
	for _, file := range hostKeyFile {
		options = append(options, httpauth.HostKeyFile(file), httpauth.PrincipalFunc(func(r *http.Request) (urn.ID, error) { return urn.ID(r.Header.Get("X-Login")), nil }))
	}
	auth, err := httpauth.New(root, options...)
	check(tb, err)
	var calls atomic.Int64
	report := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if httpauth.Client(r.Context()) == nil && httpauth.Principal(r.Context()) == nil {
			_, _ = fmt.Fprint(w, calls.Load(), " calls") // the test checks the body
		}
	})
	view := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		if me, err := identity.Me.Call(r.Context(), httpauth.Client(r.Context()), identity.MeInput{}); err == nil && me.ID == httpauth.Principal(r.Context()).ID {
			_, _ = fmt.Fprint(w, me.ID) // the test checks the body
		}
	})
	mux := http.NewServeMux()
	mux.Handle("/health", report)
	mux.Handle("/public/", report)
	mux.HandleFunc("/checked", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/notes/{id}", auth.Require("write", "id")(view))
	mux.Handle("/", view)
	server := httptest.NewServer(auth.Middleware(mux))
	tb.Cleanup(server.Close)
	return server.URL
}

func startApps(tb testing.TB, p *project, root *client.Client) (apps []app) {
	tb.Helper()
	for mode, key := range map[string][]string{"token": nil, "host": {filepath.Join(p.dir, "host.key")}} {
		add := func(framework, url string) { apps = append(apps, app{framework + "/" + mode, url, key != nil}) }
		for _, framework := range []string{"Django", "Django-ASGI", "Flask", "FastAPI"} {
			add(framework, p.serve(tb, append([]string{built.Python(tb), "apps.py", framework}, key...)...))
		}
		add("Express", p.serve(tb, append([]string{"node", "express.mjs"}, key...)...))
		add("Go", goApp(tb, root, key...))
	}
	return apps
}

type user struct {
	id, key urn.ID
	token   string
}

func newUser(tb testing.TB, root *client.Client) user {
	tb.Helper()
	created, err := account.Create.Call(tb.Context(), root, account.CreateInput{})
	check(tb, err)
	key, err := apikey.Create.Call(tb.Context(), root, apikey.CreateInput{PrincipalID: created.ID, Name: "test"})
	check(tb, err)
	return user{created.ID, key.Key.ID, key.Token}
}

// as returns the credentials of a user for the mode of the application.
func (a app) as(u user) headers {
	if a.host {
		return headers{"X-Login": string(u.id)}
	}
	return headers{"Authorization": "Bearer " + u.token}
}

func with(a, b headers) headers {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return both
}

// world has the users and records of the cases. Alice owns the note, Bob can read it, and Eve cannot.
type world struct {
	root            *client.Client
	rootToken       string
	alice, bob, eve user
	note, cookie    string
}

func newWorld(tb testing.TB, p *project) *world {
	tb.Helper()
	root, err := weirclient.New(p.Nodes(), p.Root, client.Attempts(5))
	check(tb, err)
	tb.Cleanup(func() { root.Close() })
	w := &world{root: root, rootToken: p.Root, alice: newUser(tb, root), bob: newUser(tb, root), eve: newUser(tb, root), cookie: sessionCookie(tb, p.Nodes()[0])}
	alice := root.ActingAs(w.alice.id)
	note, err := objects.Create.Call(tb.Context(), alice, objects.CreateInput{Type: "note", Data: op.JSON("{}")})
	check(tb, err)
	team, err := tenancy.Create.Call(tb.Context(), alice, tenancy.CreateInput{Name: "team"})
	check(tb, err)
	_, err = tenancy.Add.Call(tb.Context(), alice, tenancy.AddInput{ID: team.ID, PrincipalID: w.bob.id})
	check(tb, err)
	_, err = tenancy.Project.Call(tb.Context(), alice, tenancy.ProjectInput{ID: team.ID, ObjectID: note.ID})
	check(tb, err)
	w.note = "/notes/" + string(note.ID)
	return w
}

// sessionCookie returns a cookie that the store accepts.
func sessionCookie(tb testing.TB, node string) string {
	tb.Helper()
	registered := send(tb, node+"/v1/auth/register", nil, `{"email":"ann@example.com","password":"Correct-Horse-7"}`)
	var exposed struct {
		Token string `json:"verification_token"`
	}
	check(tb, json.Unmarshal([]byte(registered.body), &exposed))
	send(tb, node+"/v1/auth/verify", nil, `{"token":"`+exposed.Token+`"}`)
	login := send(tb, node+"/v1/auth/login?session=cookie", headers{"Origin": node}, `{"identifier":"ann@example.com","password":"Correct-Horse-7"}`)
	cookie, _, _ := strings.Cut(login.header.Get("Set-Cookie"), ";")
	if me := send(tb, node+"/v1/auth/me", headers{"Cookie": cookie, "Origin": node}, ""); me.status != http.StatusOK {
		tb.Fatalf("no session: %s\n%s\n%s", registered.body, login.body, me.body)
	}
	return cookie
}

// exchange is a request, and its expected response. principal is set if the view must run.
type exchange struct {
	name, path string
	headers    headers
	status     int
	principal  urn.ID
}

func (w *world) cases(a app) []exchange {
	const unknownNote, unknownUser = "/notes/obj_01890a5d0c1e7000a000000000000003", "usr_01890a5d0c1e7000a000000000000001"
	alice, bob, eve := a.as(w.alice), a.as(w.bob), a.as(w.eve)
	other := app{host: !a.host}
	return []exchange{
		{"user", "/me", alice, 200, w.alice.id},
		{"next user", "/me", bob, 200, w.bob.id},
		{"no credentials", "/me", nil, 401, ""},
		{"empty credentials", "/me", a.as(user{}), 401, ""},
		{"unknown credentials", "/me", a.as(user{id: unknownUser, token: w.alice.token[:38] + w.bob.token[38:]}), 401, ""},
		{"malformed credentials", "/me", a.as(user{id: "a b", token: "a b"}), 401, ""},
		{"credentials that are not ASCII", "/me", a.as(user{id: "é", token: "é"}), 401, ""},
		{"ID of the host", "/me", a.as(user{id: "host", token: "host"}), 401, ""},
		{"credentials of the other mode", "/me", other.as(w.alice), 401, ""},
		{"another scheme", "/me", headers{"Authorization": "Basic " + w.alice.token}, 401, ""},
		{"X-Act-As alone", "/me", headers{"X-Act-As": string(w.alice.id)}, 401, ""},
		{"session cookie alone", "/me", headers{"Cookie": w.cookie}, 401, ""},
		{"headers of Weir are ignored", "/me", with(bob, headers{"X-Act-As": string(w.alice.id), "Weir-Org": "wrong", "Impersonation": "wrong", "Cookie": w.cookie}), 200, w.bob.id},
		{"credentials of the other mode are ignored", "/me", with(bob, other.as(user{id: w.alice.id, token: w.rootToken})), 200, w.bob.id},

		{"open path", "/health", nil, 200, ""},
		{"open path with a query", "/health?verbose=1", nil, 200, ""},
		{"open path with credentials", "/health", alice, 200, ""},
		{"below an open folder", "/public/a/b", nil, 200, ""},
		{"prefix of an open path", "/healthcare", nil, 401, ""},
		{"below an open path", "/health/a", nil, 401, ""},
		{"prefix of an open folder", "/publications", nil, 401, ""},
		{"open path in the query", "/me?next=/public/", nil, 401, ""},
		{"out of an open folder", "/public/../me", nil, 401, ""},
		{"out of an open folder, escaped", "/public/%2e%2e/me", nil, 401, ""},

		{"require: owner", w.note, alice, 200, w.alice.id},
		{"require: viewer", w.note, bob, 403, ""},
		{"require: stranger", w.note, eve, 404, ""},
		{"require: unknown ID", unknownNote, eve, 404, ""},
		{"require: malformed ID", "/notes/1", eve, 404, ""},
		{"require: no credentials", w.note, nil, 401, ""},
	}
}

// expect makes the request, and returns the problem of the response, without the members that differ for each request.
func (a app) expect(t *testing.T, e exchange) map[string]any {
	t.Helper()
	before := send(t, a.url+"/health", nil, "").body
	got := send(t, a.url+e.path, e.headers, "")
	if called := send(t, a.url+"/health", nil, "").body != before; got.status != e.status || called != (e.principal != "") {
		t.Errorf("%s: status %d, want %d; view called: %v\n%s", e.name, got.status, e.status, called, got.body)
	}
	if got.status == http.StatusOK {
		if got.body != string(e.principal) && e.principal != "" || e.principal == "" && !strings.HasSuffix(got.body, " calls") {
			t.Errorf("%s: body %q, want the principal %q", e.name, got.body, e.principal)
		}
		return nil
	}
	var problem map[string]any
	needed := map[int]string{401: "WWW-Authenticate", 503: "Retry-After"}[got.status]
	if json.Unmarshal([]byte(got.body), &problem) != nil || got.header.Get("Content-Type") != "application/problem+json" || needed != "" && got.header.Get(needed) == "" {
		t.Errorf("%s: incomplete problem: %v\n%s", e.name, got.header, got.body)
	}
	delete(problem, "request_id")
	delete(problem, "instance")
	return problem
}

// revoke ends the access of a user between two requests.
func (w *world) revoke(t *testing.T, a app) {
	t.Helper()
	leaver := newUser(t, w.root)
	a.expect(t, exchange{"before the revocation", "/me", a.as(leaver), 200, leaver.id})
	var err error
	if a.host {
		_, err = identity.Suspend.Call(t.Context(), w.root, identity.LifecycleInput{ID: leaver.id})
	} else {
		_, err = apikey.Revoke.Call(t.Context(), w.root, apikey.RevokeInput{ID: leaver.key})
	}
	check(t, err)
	a.expect(t, exchange{"after the revocation", "/me", a.as(leaver), 401, ""})
}

func TestAdapters(t *testing.T) {
	t.Parallel()
	p := newProject(t, 1)
	w := newWorld(t, p)
	apps := startApps(t, p, w.root)
	each := func(name string, test func(t *testing.T, a app)) {
		t.Run(name, func(t *testing.T) {
			for _, a := range apps {
				t.Run(a.name, func(t *testing.T) {
					t.Parallel()
					test(t, a)
				})
			}
		})
	}
	each("running store", func(t *testing.T, a app) {
		problems := map[string]map[string]any{}
		for _, e := range w.cases(a) {
			problems[e.name] = a.expect(t, e)
		}
		if hidden, unknown := problems["require: stranger"], problems["require: unknown ID"]; !maps.Equal(hidden, unknown) {
			t.Errorf("a hidden object gives %v, and an unknown one %v", hidden, unknown)
		}
		w.revoke(t, a)
	})
	check(t, p.Kill(0))
	each("stopped store", func(t *testing.T, a app) {
		a.expect(t, exchange{"user", "/me", a.as(w.alice), 503, ""})
		a.expect(t, exchange{"no credentials", "/me", nil, 401, ""})
		a.expect(t, exchange{"open path", "/health", nil, 200, ""})
	})
}

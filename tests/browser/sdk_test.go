//go:build e2e

package browser_test

import (
	"crypto/rand"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// sdkPage has a Session with the storage in its query. It records the users that onChange reports, and the titles of a watch.
const sdkPage = `<!doctype html><title>SDK</title><link rel="icon" href="data:,"><script type="module">
import { Session } from "./weir.js";
const session = new Session("", { storage: location.search === "?cookie" ? "cookie" : localStorage });
const changes = [];
session.onChange((user) => changes.push(user?.id ?? "none"));
const watch = (options) => session.client.watch({ type: "memo" }, (page) => (window.titles = page.items.map(({ data }) => data.title).join(" ")), { onError() {}, ...options });
const create = (title) => session.client.object.create({ type: "memo", data: { title } }).then(() => "created", (error) => error.code);
Object.assign(window, { session, changes, watch, create });
</script>`

// sdkSite serves sdkPage and the TypeScript package beside a node.
type sdkSite struct {
	t      *testing.T
	script string
	first  *page
	query  string
	// refreshes counts the requests to refresh, and streams the open streams.
	refreshes, streams atomic.Int32

	mu sync.Mutex // guards the rest
	// expired has the access tokens that requests have had, and whether they are refused.
	expired map[string]bool
	// once has a hook for the next POST to a path.
	once map[string]hook
}

func newSDKSite(t *testing.T, s *store, storage, host string) *sdkSite {
	t.Helper()
	folder := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), binary, "sdk", "typescript", "--package", "--dir", folder).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	site := &sdkSite{t: t, script: filepath.Join(folder, "weir.js"), first: newPage(t, s), query: storage, expired: map[string]bool{}, once: map[string]hook{}}
	site.first.base = strings.Replace(site.first.proxy.url, "localhost", host, 1) + "/app/"
	site.first.proxy.intercept(site.serve)
	site.load(site.first)
	return site
}

func (s *sdkSite) serve(w http.ResponseWriter, r *http.Request, next http.Handler) {
	switch r.URL.Path {
	case "/app/":
		_, _ = io.WriteString(w, sdkPage) // the browser may have left
		return
	case "/app/weir.js":
		http.ServeFile(w, r, s.script)
		return
	case "/v1/auth/refresh":
		s.refreshes.Add(1)
	case "/v1/events/stream":
		s.streams.Add(1)
		defer s.streams.Add(-1)
	}
	switch refused, h := s.inspect(r); {
	case refused:
		unauthenticated(w)
	case h != nil:
		h(w, r, next)
	default:
		next.ServeHTTP(w, r)
	}
}

// inspect reports whether the token of a request has expired, and otherwise takes its hook.
func (s *sdkSite) inspect(r *http.Request) (refused bool, h hook) {
	token := r.Header.Get("Authorization")
	if cookie, err := r.Cookie(accessCookie); err == nil && r.URL.Path != "/v1/auth/refresh" && r.URL.Path != "/v1/auth/login" {
		token = cookie.Value
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.expired[token] {
		return true, nil
	}
	if token != "" {
		s.expired[token] = false
	}
	if r.Method == http.MethodPost {
		h = s.once[r.URL.Path]
		delete(s.once, r.URL.Path)
	}
	return false, h
}

// expire refuses the access tokens that were used so far.
func (s *sdkSite) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for token := range s.expired {
		s.expired[token] = true
	}
	s.refreshes.Store(0)
}

// holdNext withholds the next POST to a path until its tab leaves, or until the returned function lets it fail with 503. With execute,
// the node gets the request. The counter is 1 from then on.
func (s *sdkSite) holdNext(path string, execute bool) (held *atomic.Int32, release func()) {
	held, released := &atomic.Int32{}, make(chan struct{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.once[path] = func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if execute {
			capture(r, next)
		}
		held.Add(1)
		select {
		case <-released:
			respond(w, http.StatusServiceUnavailable, object{"code": "no-leader", "retryable": true})
		case <-r.Context().Done():
		}
	}
	return held, func() { close(released) }
}

func (s *sdkSite) load(p *page) *page {
	s.t.Helper()
	do(p, chromedp.Navigate(p.base+"?"+s.query))
	p.wait("window.session && session.user().then(() => true)")
	return p
}

func (s *sdkSite) newTab() *page { return s.load(s.first.newTab()) }

func (p *page) logInWithSDK(u user) {
	p.t.Helper()
	eval[bool](p, "session.login({ identifier: $1, password: $2 }).then(() => true)", u.email, u.password)
}

func (p *page) wantCreate(expression, want string) {
	p.t.Helper()
	if got := eval[string](p, expression); got != want {
		p.t.Fatalf("%s: %s, want %s", expression, got, want)
	}
}

func TestSDKSessionInTwoTabs(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	for _, row := range []struct{ name, storage, host string }{
		{"localStorage", "local", "localhost"}, {"cookies", "cookie", "localhost"}, {"without locks", "local", plainHost},
	} {
		t.Run(row.name, func(t *testing.T) {
			u, site := w.newUser(t, "Rosa Almeida"), newSDKSite(t, w.store, row.storage, row.host)
			first, second := site.first, site.newTab()
			const watchWithoutPolls = "Boolean(window.watching = watch({ interval: 600000 }))"
			eval[bool](second, watchWithoutPolls)
			first.logInWithSDK(u)
			second.wait("changes.join() === $1 && window.titles === ''", u.id)
			if row.storage == "cookie" {
				first.checkNoSecrets()
			}

			site.expire()
			eval[bool](second, "Boolean(window.pending = create('a'))")
			first.wantCreate("create('a')", "created")
			second.wantCreate("pending", "created")
			second.wait("titles === 'a a'")
			if n := site.refreshes.Load(); n != 1 && row.host != plainHost {
				t.Errorf("%d refreshes, want 1", n)
			}

			// The node executes a refresh, and its tab leaves before the response. The watch must not begin that refresh.
			eval[bool](second, "(watching.close(), true)")
			site.expire()
			held, _ := site.holdNext("/v1/auth/refresh", true)
			eval[bool](first, "Boolean(create('lost'))")
			until(t, "the refresh", func() bool { return held.Load() == 1 })
			do(first, chromedp.Navigate("about:blank"))
			second.wantCreate("create('b')", "created")
			eval[bool](second, watchWithoutPolls)
			second.wait("titles.includes('b')")

			site.load(first).wait("session.user().then((user) => user.id === $1)", u.id)
			eval[bool](first, "session.logout().then(() => true)")
			second.wait("changes.join() === $1 && titles === ''", u.id+",none")
			second.wantCreate("create('c')", "unauthenticated")
		})
	}
}

func TestSDKTakesTheLockOfAStuckTab(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	site := newSDKSite(t, w.store, "cookie", "localhost")
	site.first.logInWithSDK(w.newUser(t, "Mia Keller"))
	eval[bool](site.newTab(), `new Promise((held) => navigator.locks.request("weir-session", () => new Promise(() => held(true))).catch(() => {}))`)
	site.expire()
	site.first.wantCreate("create('a')", "created")
}

func TestSDKCookiesOfAnotherUser(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	ann, bob := w.newUser(t, "Ann Berg"), w.newUser(t, "Bob Dahl")
	site := newSDKSite(t, w.store, "cookie", "localhost")
	first, second := site.first, site.newTab()
	first.logInWithSDK(ann)

	held, release := site.holdNext("/v1/objects", false)
	eval[bool](first, "Boolean(window.pending = create('of Ann'))")
	until(t, "the command", func() bool { return held.Load() == 1 })
	second.logInWithSDK(bob)
	release()
	first.wantCreate("pending", "session-revoked")
	first.wait("changes.at(-1) === $1", bob.id)
	if items := bob.must(t, "GET", "/v1/objects", nil)["items"].([]any); len(items) > 0 {
		t.Errorf("the second user owns %v", items)
	}

	// Tokens from elsewhere become cookies.
	tokens := user{node: ann.node}.must(t, "POST", "/v1/auth/login", object{"identifier": ann.email, "password": ann.password})
	eval[bool](first, "session.adopt($1).then(() => true)", tokens)
	second.wait("changes.at(-1) === $1", ann.id)

	// A browser that is closed deletes the cookies, and keeps localStorage.
	for name := range first.cookies() {
		devtools(first, network.DeleteCookies, network.DeleteCookiesParams{Name: name, URL: first.base})
	}
	site.load(first).wait("session.user().then((user) => user === null)")
}

// With a stream in each of six tabs, a browser would have no connection left for a call.
func TestSDKWatchesLeaveConnections(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	site := newSDKSite(t, w.store, "local", plainHost)
	site.first.logInWithSDK(w.newUser(t, "Karim Haddad"))
	tabs := []*page{site.first}
	for range 6 {
		tabs = append(tabs, site.newTab())
	}
	for _, tab := range tabs {
		eval[bool](tab, "Boolean(window.watching = watch())")
		tab.wait("window.titles === ''")
	}
	until(t, "four streams", func() bool { return site.streams.Load() == 4 })
	title := rand.Text()
	site.first.wantCreate("create('"+title+"')", "created")
	for _, tab := range tabs {
		tab.wait("titles === $1", title)
	}

	for _, tab := range tabs[2:] {
		eval[bool](tab, "(watching.close(), true)")
	}
	until(t, "the streams of the first two tabs", func() bool {
		return site.streams.Load() == 2 && len(tabs[0].requests("/v1/events/stream")) > 1 && len(tabs[1].requests("/v1/events/stream")) > 1
	})
}

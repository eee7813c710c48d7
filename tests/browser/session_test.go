//go:build e2e

package browser_test

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp/kb"
)

const (
	accessCookie = "__Host-weir-access"
	signInDialog = `dialog[open][aria-label="Sign in again"]`
)

func unauthenticated(w http.ResponseWriter) {
	respond(w, http.StatusUnauthorized, object{"code": "token-expired", "title": "Token expired", "detail": "the token has expired"})
}

// expireAccessToken makes the proxy reject the current access token, as a node does after its lifetime. Requests to
// refresh the session go to a hook.
func (p *page) expireAccessToken(refresh hook) {
	p.t.Helper()
	expired := p.cookies()[accessCookie]
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		switch cookie, err := r.Cookie(accessCookie); {
		case r.URL.Path == "/v1/auth/refresh":
			refresh(w, r, next)
		case err == nil && cookie.Value == expired && strings.HasPrefix(r.URL.Path, "/v1/"):
			unauthenticated(w)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// mark sets a variable that checkNotReloaded looks for.
func (p *page) mark() {
	p.t.Helper()
	eval[bool](p, "window.marked = true")
}

func (p *page) checkNotReloaded() {
	p.t.Helper()
	if !eval[bool](p, "window.marked === true") {
		p.t.Error("the page was loaded again")
	}
}

// filterObjects starts a call from the list of objects.
func (p *page) filterObjects(objectType string) {
	p.t.Helper()
	eval[bool](p, `Object.assign(document.querySelector(".filters input[placeholder='Any type']"), { value: $1 }).dispatchEvent(new Event("input"))`, objectType)
}

// userWithObjects returns a new user that owns "Memo 1" and "Plan 1", of the types memo and plan.
func (s *store) userWithObjects(t *testing.T, name string) user {
	t.Helper()
	u := s.newUser(t, name)
	u.create(t, "/v1/objects", object{"type": "memo", "data": object{"title": "Memo 1"}})
	u.create(t, "/v1/objects", object{"type": "plan", "data": object{"title": "Plan 1"}})
	return u
}

func TestRevokedSession(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.userWithObjects(t, "Rosa Almeida")
	revoke := func() { w.root.must(t, "DELETE", "/v1/admin/users/"+u.id+"/sessions", nil) }
	p := newPage(t, w.store)
	p.signIn(u, "/objects?type=memo")
	tab := p.newTab()
	tab.open("/objects?type=memo")
	p.mark()
	tab.mark()

	revoke()
	for _, each := range []*page{p, tab} {
		each.filterObjects("plan")
		each.waitFor(signInDialog)
		each.waitText("main", "Memo 1")
	}
	p.submitPassword(u)
	for _, each := range []*page{p, tab} {
		each.waitText("main", "Plan 1")
		each.waitGone(signInDialog)
		each.checkNotReloaded()
	}

	// Another principal must not continue these screens.
	revoke()
	p.filterObjects("memo")
	p.submitPassword(w.stranger)
	for _, each := range []*page{p, tab} {
		each.wait("!window.marked")
		each.waitAccount(w.stranger.name)
	}
}

func TestRevokedKey(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.userWithObjects(t, "Karim Haddad")
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects?type=memo")
	p.mark()
	key := u.must(t, "GET", "/v1/principals/"+u.id+"/keys", nil)["items"].([]any)[0].(object)["id"].(string)
	w.root.must(t, "DELETE", "/v1/keys/"+key, nil)
	p.filterObjects("plan")
	p.click("Use another method")
	p.submitPassword(u)
	p.waitText("main", "Plan 1")
	p.waitGone(signInDialog)
	p.checkNotReloaded()
}

func TestTabsRefreshOnce(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.member, "/objects?type=invoice")
	tab := p.newTab()
	tab.open("/objects?type=invoice")

	var refreshes atomic.Int32
	release := make(chan struct{})
	p.expireAccessToken(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		refreshes.Add(1)
		select {
		case <-release:
			next.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	})
	p.filterObjects("budget")
	tab.filterObjects("budget")
	p.wait("(await navigator.locks.query()).pending.length === 1")
	close(release)
	for _, each := range []*page{p, tab} {
		each.waitText("main", "Budget 2027")
		each.waitSignedIn()
	}
	if n := refreshes.Load(); n != 1 {
		t.Errorf("%d refreshes, want 1", n)
	}
}

// A refresh token that is sent twice ends its session, unless the node recognizes the repetition.
func TestLostRefreshKeepsSession(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.member, "/objects?type=invoice")
	var refreshes atomic.Int32
	loseFirst := func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if refreshes.Add(1) > 1 {
			next.ServeHTTP(w, r)
			return
		}
		capture(r, next)
		w.WriteHeader(http.StatusBadGateway)
	}
	for _, step := range [][2]string{{"budget", "Budget 2027"}, {"invoice", "Invoice 4711"}} {
		p.expireAccessToken(loseFirst)
		p.filterObjects(step[0])
		p.wait(`document.querySelector($1) || document.querySelector("main").innerText.includes($2)`, signInDialog, step[1])
		if p.has(signInDialog) {
			t.Fatal("the session has ended")
		}
	}
}

// A screen that only follows events makes no other call that could renew the session.
func TestStreamRenewsSession(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.member, "/objects")
	streams := func() int {
		return len(slices.DeleteFunc(p.requests("/v1/events/stream"), func(r request) bool { return r.status != http.StatusOK }))
	}
	until(t, "the stream", func() bool { return streams() == 1 })
	p.expireAccessToken(func(w http.ResponseWriter, r *http.Request, next http.Handler) { next.ServeHTTP(w, r) })
	p.setHidden(true)
	p.setHidden(false)
	until(t, "a stream with a new token", func() bool { return streams() == 2 })
}

func TestLastingRejectionCausesNoLoop(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	for name, rejected := range map[string]string{"all calls": "/v1/", "one operation": "/v1/objects"} {
		t.Run(name, func(t *testing.T) {
			p := newPage(t, w.store)
			p.signIn(w.member, "/objects")
			var rejections atomic.Int32
			p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if !strings.HasPrefix(r.URL.Path, rejected) {
					next.ServeHTTP(w, r)
					return
				}
				rejections.Add(1)
				unauthenticated(w)
			})
			p.filterObjects("budget")
			until(t, "the dialog", func() bool { return p.has(signInDialog) || rejections.Load() > 5 })
			if n := rejections.Load(); n > 5 {
				t.Fatalf("%d rejected requests", n)
			}
			p.mark()
			p.press(kb.Escape)
			p.wait(`!window.marked && document.querySelector(".sign-in")`)
			p.checkPageLoads(2)
		})
	}
}

func TestSignOutEmptiesAllTabs(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	withKey := p.newTab()
	withKey.signInWithKey(w.owner, "/objects")
	p.open("/objects")
	p.click("Use another method")
	p.submitPassword(w.member)
	p.waitAccount(w.member.name)
	session := user{key: p.cookies()[accessCookie], node: w.root.node}
	tab := p.newTab()
	tab.open("/objects/" + w.invoice)
	tab.open("/")
	withKey.waitAccount(w.owner.name)

	p.signOut()
	for _, each := range []*page{tab, withKey} {
		each.waitText("h1", "Sign in to Weir")
	}
	if status, _ := session.ask(t, "GET", "/v1/auth/me", nil); status != http.StatusUnauthorized || p.cookies()[accessCookie] != "" {
		t.Errorf("after the sign-out the token gets status %d, and the cookies are %v", status, p.cookies())
	}
	tab.back()
	tab.wait(`location.search.includes($1) && document.querySelector(".sign-in")`, w.invoice)
}

func TestFailedSignOutIsReported(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.member, "/objects?type=invoice")
	p.proxy.intercept(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(http.StatusBadGateway) })
	p.clickOn("button.account", "")
	p.click("Sign out")
	p.waitText(".band", "You are still signed in")
	p.proxy.intercept(nil)
	p.filterObjects("budget")
	p.wait(`document.querySelector($1) || document.querySelector("main").innerText.includes("Budget 2027")`, signInDialog)
	if p.has(signInDialog) {
		t.Error("the tab has lost its key")
	}
}

// setHidden minimizes or restores the window of the tab.
func (p *page) setHidden(hidden bool) {
	p.t.Helper()
	bounds := &browser.Bounds{WindowState: browser.WindowStateNormal}
	if hidden {
		bounds.WindowState = browser.WindowStateMinimized
	}
	window := devtools(p, browser.GetWindowForTarget, browser.GetWindowForTargetParams{}).WindowID
	devtools(p, browser.SetWindowBounds, browser.SetWindowBoundsParams{WindowID: window, Bounds: bounds})
	p.wait("document.hidden === $1", hidden)
}

func TestHiddenTabStopsPolling(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.admin, "/cluster")
	p.setHidden(true)
	p.settle()
	polls := func(p *page) int { return len(p.requests("/v1/cluster")) }
	before := polls(p)

	// The polls of a visible tab measure the time.
	visible := p.newTab()
	visible.open("/cluster")
	first := polls(visible)
	until(t, "a poll of the visible tab", func() bool { return polls(visible) > first })
	if n := polls(p) - before; n > 0 {
		t.Errorf("the hidden tab has sent %d requests", n)
	}
	p.setHidden(false)
	until(t, "a poll of the restored tab", func() bool { return polls(p) > before })
}

//go:build e2e

package browser_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/process"
)

const connectionBand = "[data-band=connection]"

// finishFirstSteps continues the first screen after its first step, up to the access of the new user.
func (p *page) finishFirstSteps(title string) {
	p.t.Helper()
	p.click("Add the user")
	p.click("Share the object")
	p.click("See what Bob can see")
	p.waitText("h1", "Access")
	p.waitText("main table", title)
	p.waitText("main", "Project")
}

func checkOneObject(t *testing.T, u user, title string) {
	t.Helper()
	items := u.must(t, "GET", "/v1/objects", nil)["items"].([]any)
	if len(items) != 1 || items[0].(object)["data"].(object)["title"] != title {
		t.Errorf("the objects are %v, want one with the title %q", items, title)
	}
}

func TestFirstStepsOfDevNode(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	addresses, err := process.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	data := t.TempDir()
	node := process.New("dev", "http://"+addresses[0], filepath.Join(dir, "dev.log"))
	if err := node.Start(exec.Command(binary, "dev", "--data", data, "--listen", addresses[0], "--min-free-share=0")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Kill() }) // it may have exited
	until(t, "the address of the console", func() bool { return strings.Contains(node.Tail(), node.URL+"/console") })
	key, err := os.ReadFile(filepath.Join(data, "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	root := user{key: strings.TrimSpace(string(key)), node: node.URL}

	p := newPageAt(t, newProxy(t, node.URL))
	p.base = node.URL + "/console" // without the proxy
	p.signInWithKey(root, "")
	p.waitText("h1", "Share your first object")
	p.click("Create the object")
	p.finishFirstSteps("My first note")
	checkOneObject(t, root, "My first note")
	p.click("Home")
	p.waitText("h1", "Home")
	p.firstFiveMinutes(root)
}

func TestLeaderKilledUnderForm(t *testing.T) {
	t.Parallel()
	s := newStore(t, 3)
	leader := s.Index(s.root.must(t, "GET", "/v1/cluster", nil)["leader_id"].(string))
	s.root.node = s.Nodes()[(leader+1)%3]
	p := newPageAt(t, newProxy(t, s.Nodes()[leader]))
	p.signInWithKey(s.root, "/objects")
	p.mark()
	p.click("New object")
	p.fill("Type", "note")
	const data = `{"title": "Minutes"}`
	p.fill("Data", data)

	// The leader commits the object, and is killed before its response reaches the browser.
	var committed atomic.Int32
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method != http.MethodPost || committed.Load() != 0 {
			next.ServeHTTP(w, r)
			return
		}
		committed.Store(int32(capture(r, next).Code))
		if err := s.Kill(leader); err != nil {
			t.Error(err)
		}
		panic(http.ErrAbortHandler)
	})
	p.clickOn("dialog .primary", "")
	p.waitText("dialog", "Next attempt in")
	if status, input := committed.Load(), p.value("dialog textarea"); status != http.StatusCreated || input != data {
		t.Fatalf("the leader responded with %d, and the form contains %q", status, input)
	}
	p.clickOn("dialog .primary", "") // an impatient user
	p.proxy.route(s.root.node)
	p.waitText("tbody", "Minutes")
	checkOneObject(t, s.root, "Minutes")
	p.waitGone(connectionBand)
	p.click("See the audit entry")
	p.waitText("tbody", "created Minutes")
	p.visit("/cluster")
	p.wait(`/2 of 3 nodes healthy.*is the leader/.test(document.body.innerText)`)
	p.checkNotReloaded()
}

func TestBandWithoutConnection(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.member, "/objects?type=invoice")
	p.proxy.intercept(func(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) })
	p.filterObjects("budget")
	p.wait(`/^No connection\. The data shown is \d+.s old\. Next attempt in \d.s\.$/.test(document.querySelector($1)?.innerText)`, connectionBand)
	p.waitText("[role=status]", "No connection")
	p.waitText("main", "Invoice 4711")
	p.proxy.intercept(nil)
	p.waitText("main", "Budget 2027")
	p.waitGone(connectionBand)
}

func TestRetryAfter(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	for title, status := range map[string]int{"Too many requests": http.StatusTooManyRequests, "No leader": http.StatusServiceUnavailable} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			p := newPage(t, w.store)
			p.signInWithKey(w.member, "/objects?type=invoice")
			var refused atomic.Pointer[time.Time]
			p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if r.URL.Path == "/v1/objects" {
					if refused.CompareAndSwap(nil, new(time.Now())) {
						w.Header().Set("Retry-After", "2")
						respond(w, status, object{"title": title})
						return
					}
					if waited := time.Since(*refused.Load()); waited < 1900*time.Millisecond { // load can only make it longer
						t.Errorf("the call was repeated after %s, want 2s", waited)
					}
				}
				next.ServeHTTP(w, r)
			})
			eval[bool](p, `(window.seen = "", new MutationObserver(() => (seen += document.querySelector($1)?.textContent ?? ""))
				.observe(document.querySelector(".bands"), { childList: true, subtree: true }), true)`, connectionBand)
			p.filterObjects("budget")
			p.waitText("main", "Budget 2027")
			seen := eval[string](p, `seen.replace(/\s/g, " ")`)
			if !strings.HasPrefix(seen, title+". The data shown is") || !strings.Contains(seen, "Next attempt in 2 s.") {
				t.Errorf("the band showed %q", seen)
			}
		})
	}
}

func TestServerErrorOffersRetry(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.member, "/")
	for failing, open := range map[string]func(string){"/v1/objects/" + w.invoice: p.visit, "/v1/auth/me": p.open} {
		p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.URL.Path != failing {
				next.ServeHTTP(w, r)
				return
			}
			respond(w, http.StatusInternalServerError, object{"title": "Internal error", "detail": "the node failed", "request_id": "req-4f2a9c"})
		})
		open("/objects/" + w.invoice)
		p.waitText("h1", "Internal error")
		p.waitText(".failure code", "req-4f2a9c")
		p.waitFor(`.failure button[aria-label*="request ID"]`)
		p.proxy.intercept(nil)
		p.click("Try again")
		p.waitText("h1", "Invoice 4711")
	}
}

//go:build e2e

package browser_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

var filesFolder = regexp.MustCompile(`/console/files/[0-9a-f]+/`)

// otherFolder is the folder of the files in another version.
const otherFolder = "/console/files/0123456789abcdef/"

// servePageOfOtherVersion responds with the page of a node whose files are in otherFolder.
func servePageOfOtherVersion(w http.ResponseWriter, r *http.Request, next http.Handler) {
	response := capture(r, next)
	response.Header().Del("ETag")
	replay(w, response, filesFolder.ReplaceAll(response.Body.Bytes(), []byte(otherFolder)))
}

func isPageLoad(r *http.Request) bool { return r.Header.Get("Sec-Fetch-Dest") == "document" }

func (p *page) checkPageLoads(want int) {
	p.t.Helper()
	if loads := slices.DeleteFunc(p.requests(""), func(r request) bool { return !r.document }); len(loads) != want {
		p.t.Errorf("the page loads are %v, want %d", loads, want)
	}
}

func TestUpgradeReloadsOnce(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.open("/")
	folder := filesFolder.FindString(eval[string](p, `document.getElementById("app").href`))

	// The proxy acts as a node of the other version until the hook is removed.
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if isPageLoad(r) {
			servePageOfOtherVersion(w, r, next)
			return
		}
		r.URL.Path = strings.Replace(r.URL.Path, otherFolder, folder, 1)
		next.ServeHTTP(w, r)
	})
	p.signIn(w.member, "/objects")
	p.proxy.intercept(nil)
	p.click("Scopes")
	p.waitText("h1", "Scopes")
	p.click("Audit")
	p.waitText("h1", "Audit")
	p.checkPageLoads(3)
	if got := eval[string](p, `document.getElementById("app").href`); !strings.Contains(got, folder) {
		t.Errorf("the page uses %s, want the files in %s", got, folder)
	}
}

func TestPageAndFilesOfDifferentVersions(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	for name, row := range map[string]struct {
		// pages is the number of pages that come from the other version.
		pages int32
		// missing is a file that is not found on the first page.
		missing, want string
	}{
		"once":         {1, "", "Sign in to Weir"},
		"always":       {100, "", "could not be loaded"},
		"style sheet":  {0, "/ui/style.css", "Sign in to Weir"},
		"inner module": {0, "/ui/dom.js", "Sign in to Weir"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPage(t, w.store)
			var pages atomic.Int32
			p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if isPageLoad(r) && pages.Add(1) <= row.pages {
					servePageOfOtherVersion(w, r, next)
					return
				}
				if row.missing != "" && strings.HasSuffix(r.URL.Path, row.missing) && pages.Load() == 1 {
					r.URL.Path = filesFolder.ReplaceAllString(r.URL.Path, otherFolder)
				}
				next.ServeHTTP(w, r)
			})
			p.startLoading("/objects")
			p.waitText("body", row.want)
			p.checkPageLoads(2)
		})
	}
}

func TestBehindPathPrefix(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.proxy.mount("/tools/weir")
	p.base = p.proxy.url + "/tools/weir/console"
	p.signIn(w.member, "/objects/"+w.invoice)
	p.waitText("h1", "Invoice 4711")
	p.click("Scopes")
	p.waitText("h1", "Scopes")
	p.settle()
	if outside := eval[[]string](p, `[...document.links].map((a) => a.pathname).filter((path) => !path.startsWith("/tools/weir/"))`); len(outside) > 0 {
		t.Errorf("links without the prefix: %v", outside)
	}
	p.signOut()
	for _, r := range p.requests("") {
		if !strings.HasPrefix(r.url.Path, "/tools/weir/") {
			t.Errorf("request without the prefix: %v", r)
		}
	}
}

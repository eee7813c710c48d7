package rest_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/rest"
)

// Each line of testdata/moved.txt has the name of a page in an earlier release, and its current name.
func TestOldAddressesOfPages(t *testing.T) {
	t.Parallel()
	moved, err := os.ReadFile("testdata/moved.txt")
	if err != nil {
		t.Fatal(err)
	}
	h := restServe(t, func(c *rest.Config) {
		c.Proxies = middleware.Proxies{netip.MustParsePrefix("10.0.0.0/8")}
		c.Document = fixedDocument(`{"tags": [{"name": "object"}, {"name": "key"}, {"name": "rule"}]}`)
	})
	get := func(name string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(http.MethodGet, "/docs/"+name, nil)
		r.RemoteAddr = "10.0.0.1:1"
		r.Header.Set("X-Forwarded-Prefix", "/weir")
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w
	}
	for line := range strings.Lines(string(moved)) {
		old, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if w := get(old); w.Code != http.StatusMovedPermanently || w.Header().Get("Location") != "/weir/docs/"+name {
			t.Errorf("%s: %d to %q, want %s", old, w.Code, w.Header().Get("Location"), name)
		}
		if w := get(name); w.Code != http.StatusOK {
			t.Errorf("%s: %d", name, w.Code)
		}
	}
	// Parts of the OpenAPI document keep their pages. The part rules shares its address with a page of the manual.
	for name, title := range map[string]string{"objects": "Operations: objects", "auth": "Operations: auth", "rules": "Deny access with rules"} {
		if w := get(name); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "<title>"+title) {
			t.Errorf("%s: %d %.200s", name, w.Code, w.Body)
		}
	}
	for _, name := range []string{"nothing", "tasks", "tasks/", "start/http", "start/concepts.md"} {
		if w := get(name); w.Code != http.StatusNotFound {
			t.Errorf("%s: %d", name, w.Code)
		}
	}
}

package rest_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/rest"
)

// The document is the same with and without compression, and is not sent again if the client
// has it.
func TestDocumentsAreCompressedAndCached(t *testing.T) {
	h := restServe(t, func(*rest.Config) {})
	get := func(path, coding, known string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		r.Header.Set("Accept-Encoding", coding)
		r.Header.Set("If-None-Match", known)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w
	}
	for _, path := range []string{"/openapi.json", "/v1/openapi.json", "/v1/openapi/objects.json"} {
		plain := get(path, "gzip;q=0, identity", "")
		packed := get(path, "br, GZIP", "")
		content, err := gzip.NewReader(packed.Body)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		text, err := io.ReadAll(content)
		if err != nil || string(text) != plain.Body.String() || plain.Header().Get("Content-Encoding") != "" {
			t.Errorf("%s: %d bytes compressed and %d plain: %v", path, len(text), plain.Body.Len(), err)
		}
		for _, w := range []*httptest.ResponseRecorder{plain, packed} {
			cache, vary := w.Header().Get("Cache-Control"), strings.Join(w.Header().Values("Vary"), ", ")
			if !strings.Contains(cache, "public") || !strings.Contains(vary, "Accept-Encoding") {
				t.Errorf("%s: Cache-Control %q, Vary %q", path, cache, vary)
			}
		}
		for coding, w := range map[string]*httptest.ResponseRecorder{"identity": plain, "gzip": packed} {
			if again := get(path, coding, `"other", W/`+w.Header().Get("ETag")); again.Code != http.StatusNotModified || again.Body.Len() != 0 {
				t.Errorf("%s, %s: %d, %d bytes", path, coding, again.Code, again.Body.Len())
			}
		}
		if plain.Header().Get("ETag") == packed.Header().Get("ETag") {
			t.Errorf("%s: two codings have the tag %s", path, plain.Header().Get("ETag"))
		}
	}
}

// A path prefix is used only if it is a plain path from a trusted proxy.
func TestPrefixes(t *testing.T) {
	h := restServe(t, func(c *rest.Config) { c.Proxies = middleware.Proxies{netip.MustParsePrefix("10.0.0.0/8")} })
	for _, row := range []struct {
		name, from string
		prefixes   []string
		want       string
	}{
		{"a proxy", "10.0.0.1:1", []string{"/weir"}, "/weir"},
		{"with a slash at its end", "10.0.0.1:1", []string{"/a/weir/"}, "/a/weir"},
		{"two proxies", "10.0.0.1:1", []string{"/a", "/b, /c"}, "/a/b/c"},
		{"the root", "10.0.0.1:1", []string{"/"}, ""},
		{"a stranger", "192.0.2.1:1", []string{"/weir"}, ""},
		{"a host", "10.0.0.1:1", []string{"//evil.example"}, ""},
		{"a host in two parts", "10.0.0.1:1", []string{"/", "//evil.example"}, ""},
		{"a scheme", "10.0.0.1:1", []string{"https://evil.example"}, ""},
		{"a backslash", "10.0.0.1:1", []string{`/\evil.example`}, ""},
		{"another folder", "10.0.0.1:1", []string{"/weir/../admin"}, ""},
		{"a control character", "10.0.0.1:1", []string{"/weir\r\nX: y"}, ""},
		{"HTML", "10.0.0.1:1", []string{`/"><script>`}, ""},
		{"no path", "10.0.0.1:1", []string{"weir"}, ""},
		{"too long", "10.0.0.1:1", []string{"/" + strings.Repeat("a", 300)}, ""},
	} {
		r := httptest.NewRequest(http.MethodGet, "/v1/./objects?limit=3", nil)
		r.RemoteAddr = row.from
		r.Header["X-Forwarded-Prefix"] = row.prefixes
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Header().Get("Location"); got != row.want+"/v1/objects?limit=3" {
			t.Errorf("%s: the redirect leads to %q", row.name, got)
		}
	}
}

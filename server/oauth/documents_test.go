package oauth_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/weir-store/weir/server/oauth"
	"github.com/weir-store/weir/worker/outbound"
)

func TestFetch(t *testing.T) {
	document := strings.Repeat("x", 16<<10)
	mux := http.NewServeMux()
	for path, body := range map[string]string{"/client": document, "/large": document + "x"} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(body)) })
	}
	mux.Handle("/moved", http.RedirectHandler("/client", http.StatusFound))
	server := httptest.NewServer(mux)
	defer server.Close()

	documents := oauth.NewDocuments(outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}})
	if body, err := documents.Fetch(t.Context(), server.URL+"/client"); err != nil || string(body) != document {
		t.Errorf("got %d bytes, %v", len(body), err)
	}
	for path, want := range map[string]string{"/large": "larger than 16 KiB", "/moved": "status 302", "/missing": "status 404"} {
		if _, err := documents.Fetch(t.Context(), server.URL+path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", path, err, want)
		}
	}
	if _, err := oauth.NewDocuments(outbound.Config{}).Fetch(t.Context(), server.URL+"/client"); err == nil || strings.Contains(err.Error(), server.URL) {
		t.Errorf("without --outbound-allow: %v", err)
	}
}

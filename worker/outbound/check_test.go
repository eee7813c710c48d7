package outbound_test

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/worker/outbound"
)

func TestCheckURL(t *testing.T) {
	const accepted = "<nil>"
	for _, row := range []struct{ url, address, closed, allowed string }{
		{"HTTPS://a.example/x", "192.0.1.1", accepted, accepted},
		{"http://a.example/", "192.0.1.1", outbound.URLNotAllowed, outbound.URLNotAllowed},
		{"http://a.example/", "127.0.0.1", outbound.URLNotAllowed, accepted},
		{"http://127.0.0.1:9000/", "192.0.1.1", outbound.AddressNotAllowed, accepted},
		{"https://a.example/#", "192.0.1.1", outbound.URLNotAllowed, outbound.URLNotAllowed},
		{"https://a.example/\r\n", "192.0.1.1", outbound.URLNotAllowed, outbound.URLNotAllowed},
		{"a.example/x", "192.0.1.1", outbound.URLNotAllowed, outbound.URLNotAllowed},
	} {
		c := outbound.Config{Dialer: net.Dialer{Resolver: names(row.address)}}
		closed := code(c.CheckURL(t.Context(), "url", row.url))
		c.Allow = loopback
		if allowed := code(c.CheckURL(t.Context(), "url", row.url)); closed != row.closed || allowed != row.allowed {
			t.Errorf("%+v: got %s and %s", row, closed, allowed)
		}
	}
}

func TestExplain(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/abort" {
			panic(http.ErrAbortHandler)
		}
		for ; r.Context().Err() == nil; <-time.After(5 * time.Millisecond) { // a byte at a time must not extend the limit
			_, _ = io.WriteString(w, "x")
			_ = http.NewResponseController(w).Flush()
		}
	}))
	t.Cleanup(plain.Close)
	secure := httptest.NewUnstartedServer(http.NotFoundHandler())
	secure.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	secure.StartTLS()
	t.Cleanup(secure.Close)
	open := outbound.Config{Allow: loopback}
	for _, row := range []struct {
		config    outbound.Config
		url, want string
	}{
		{outbound.Config{}, secure.URL, outbound.AddressNotAllowed},
		{open, secure.URL, "tls"},
		{open, strings.Replace(plain.URL, "http", "https", 1), "tls"},
		{open, plain.URL + "/abort", "connect"},
		{outbound.Config{Allow: loopback, Timeout: 50 * time.Millisecond}, plain.URL, "timeout"},
	} {
		_, _, err := get(t, outbound.New(row.config, user), row.url)
		if got, detail := outbound.Explain(err); got != row.want || strings.Contains(detail, "127.") {
			t.Errorf("%v: %s (%s), want %s", err, got, detail, row.want)
		}
	}
}

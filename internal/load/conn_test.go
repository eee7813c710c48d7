package load_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/loopback"
)

// echo responds as the path specifies.
func echo(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	switch r.URL.Path {
	case "/base/abort":
		panic(http.ErrAbortHandler)
	case "/base/hang":
		<-r.Context().Done()
	case "/base/redirect":
		http.Redirect(w, r, "/base/", http.StatusTemporaryRedirect)
	case "/base/close":
		w.Header().Set("Connection", "close")
		_, _ = io.WriteString(w, "bye")
	case "/base/long":
		_, _ = io.WriteString(w, strings.Repeat("long ", 20000))
	default:
		_, _ = fmt.Fprintf(w, "%s %s from %s: %s", r.Method, r.URL.Path, r.Header.Get("X-From"), body)
	}
}

// connect returns a connection to a server.
func connect(t *testing.T, server *httptest.Server, timeout time.Duration) func(path string) (load.Response, error) {
	t.Helper()
	var trust *tls.Config
	if server.TLS != nil {
		trust = &tls.Config{RootCAs: x509.NewCertPool()}
		trust.RootCAs.AddCert(server.Certificate())
	}
	s, err := load.ParseServer(server.URL+"/base", trust)
	if err != nil {
		t.Fatal(err)
	}
	c := load.NewConn(s, timeout)
	t.Cleanup(c.Close)
	return func(path string) (load.Response, error) {
		return c.Do(t.Context(), s.Request("POST", path, []load.Field{{Name: "X-From", Value: "me"}}, []byte("hello")))
	}
}

func TestConn(t *testing.T) {
	for name, start := range map[string]func(http.Handler) *httptest.Server{"plain": httptest.NewServer, "tls": httptest.NewTLSServer} {
		t.Run(name, func(t *testing.T) {
			server := start(http.HandlerFunc(echo))
			defer server.Close()
			do := connect(t, server, time.Minute)
			for range 3 {
				for path, want := range map[string]struct {
					status int
					body   string
				}{
					"/":         {200, "POST /base/ from me: hello"},
					"/redirect": {307, ""},
					"/close":    {200, "bye"},
					"/long":     {200, strings.Repeat("long ", 20000)},
				} {
					a, err := do(path)
					if err != nil || a.Status != want.status || string(a.Body) != want.body {
						t.Errorf("%s: status %d, %d bytes, %v", path, a.Status, len(a.Body), err)
					}
				}
				var failed *load.Error
				if _, err := do("/abort"); !errors.As(err, &failed) || failed.Code != "broken" {
					t.Errorf("a connection that broke: %v", err)
				}
			}
		})
	}
}

func TestConnTimesOut(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(echo))
	defer server.Close()
	do := connect(t, server, 5*time.Millisecond)
	var failed *load.Error
	if _, err := do("/hang"); !errors.As(err, &failed) || failed.Code != "timeout" {
		t.Errorf("%v", err)
	}
	slow := connect(t, server, time.Minute)
	if a, err := slow("/"); err != nil || a.Status != 200 {
		t.Errorf("%d %v", a.Status, err)
	}
}

// TestConnEndsWithItsContext cancels a call that waits for a response.
func TestConnEndsWithItsContext(t *testing.T) {
	asked := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		close(asked)
		<-r.Context().Done()
	}))
	defer server.Close()
	s, err := load.ParseServer(server.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-asked
		cancel()
	}()
	c := load.NewConn(s, time.Hour)
	defer c.Close()
	if _, err := c.Do(ctx, s.Request("GET", "/", nil, nil)); err == nil {
		t.Error("it was answered")
	}
}

func TestConnComesBack(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(echo))
	address := server.Listener.Addr().String()
	do := connect(t, server, time.Minute)
	if _, err := do("/"); err != nil {
		t.Fatal(err)
	}
	server.Close()
	codes := map[string]bool{}
	for range 3 {
		var failed *load.Error
		if _, err := do("/"); errors.As(err, &failed) {
			codes[failed.Code] = true
		}
	}
	if !codes["broken"] || !codes["unreachable"] {
		t.Errorf("of a server that is gone: %v", codes)
	}
	again := httptest.NewUnstartedServer(http.HandlerFunc(echo))
	defer again.Close()
	if err := again.Listener.Close(); err != nil {
		t.Fatal(err)
	}
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Skip("somebody took the port: ", err)
	}
	again.Listener = listener
	again.Start()
	if a, err := do("/"); err != nil || a.Status != 200 {
		t.Errorf("of the server that is back: %d %v", a.Status, err)
	}
}

func TestServersThatAreNone(t *testing.T) {
	for _, url := range []string{"", "node1:8420", "ftp://node1", "http://", "http://user@node1", "http://node1?x", "http://[::1"} {
		if _, err := load.ParseServer(url, nil); err == nil {
			t.Errorf("%q is taken", url)
		}
	}
}

// canned is a server that sends the same bytes for every request, which must arrive in one
// piece.
func canned(b *testing.B) (url string) {
	b.Helper()
	listener, err := (&net.ListenConfig{}).Listen(b.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = listener.Close() })
	answer := []byte("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nWeir-Revision: 12345\r\nDate: Mon, 02 Jan 2006 15:04:05 GMT\r\nContent-Length: 500\r\n\r\n" + strings.Repeat("x", 500))
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer func() { _ = conn.Close() }()
				request := make([]byte, 4096)
				for {
					if _, err := conn.Read(request); err != nil {
						return
					}
					if _, err := conn.Write(answer); err != nil {
						return
					}
				}
			}()
		}
	}()
	return "http://" + listener.Addr().String()
}

// BenchmarkDo measures a call, including system calls and a minimal server. BenchmarkNetHTTP
// is the same with net/http.
func BenchmarkDo(b *testing.B) {
	s := canned(b)
	server, err := load.ParseServer(s, nil)
	if err != nil {
		b.Fatal(err)
	}
	c := load.NewConn(server, time.Minute)
	defer c.Close()
	request := server.Request("GET", "/v1/objects/obj_1", []load.Field{{Name: "Authorization", Value: "Bearer secret"}}, nil)
	b.ReportAllocs()
	for b.Loop() {
		if a, err := c.Do(b.Context(), request); err != nil || a.Status != 200 {
			b.Fatal(a.Status, err)
		}
	}
}

func BenchmarkNetHTTP(b *testing.B) {
	s := canned(b)
	b.ReportAllocs()
	for b.Loop() {
		r, err := http.NewRequestWithContext(b.Context(), http.MethodGet, s+"/v1/objects/obj_1", http.NoBody)
		if err != nil {
			b.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer secret")
		a, err := loopback.Client.Do(r)
		if err != nil {
			b.Fatal(err)
		}
		if _, err := io.ReadAll(a.Body); err != nil {
			b.Fatal(err)
		}
		_ = a.Body.Close()
	}
}

//go:build e2e

package transport_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/skip"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// behindNginx serves a store under a path of nginx and returns the URL.
func behindNginx(t *testing.T) (url, token string) {
	t.Helper()
	program := skip.Without(t, "nginx")
	solo := testkit.New(t)
	s, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: solo.Gateway, Version: "test", Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute,
		Proxies: middleware.Proxies{netip.MustParsePrefix("127.0.0.0/8")},
	})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(s.Handler)
	t.Cleanup(server.Close)
	// nginx inherits a listening socket, as during an upgrade.
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	socket, err := listener.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = socket.Close() }()
	dir := t.TempDir()
	config := fmt.Sprintf(`daemon off; worker_processes 1; pid %[1]s/pid;
events {}
http {
  access_log off; proxy_max_temp_file_size 0;
  client_body_temp_path %[1]s/a; proxy_temp_path %[1]s/b; fastcgi_temp_path %[1]s/c; uwsgi_temp_path %[1]s/d; scgi_temp_path %[1]s/e;
  server {
    listen %[2]s;
    location /weir/ { proxy_pass %[3]s/; proxy_set_header X-Forwarded-Prefix /weir; }
  }
}`, dir, listener.Addr(), server.URL)
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	proxy := exec.Command(program, "-e", "stderr", "-p", dir, "-c", file)
	proxy.Env, proxy.ExtraFiles, proxy.Stderr = []string{"NGINX=3;"}, []*os.File{socket}, t.Output()
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(proxy.Process.Signal(syscall.SIGTERM), proxy.Wait()); err != nil {
			t.Error(err)
		}
	})
	return "http://" + listener.Addr().String(), solo.Root
}

var link = regexp.MustCompile(`(?:href|action)="([^"#]*)`)

// All links in responses work through a proxy that serves the store under a path.
func TestBehindAProxyWithAPath(t *testing.T) {
	host, token := behindNginx(t)
	send := func(method, target, body string, headers ...string) answer {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, host+target, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}, "Accept": {"*/*"}}
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		got, err := loopback.Client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(got.Body)
		if err := errors.Join(err, got.Body.Close()); err != nil {
			t.Fatal(err)
		}
		return answer{status: got.StatusCode, header: got.Header, body: string(text)}
	}
	found := map[string]string{} // where a path was found
	for _, page := range []string{"/weir/", "/weir/docs", "/weir/docs?q=revoke", "/weir/docs/http", "/weir/problems/not-found"} {
		for _, m := range link.FindAllStringSubmatch(send("GET", page, "").body, -1) {
			found[m[1]] = page
		}
	}
	var landing struct {
		Docs, OpenAPI string
		Parts         []string
	}
	if a := send("GET", "/weir/", "", "Accept", "application/json"); json.Unmarshal([]byte(a.body), &landing) != nil {
		t.Fatal(a.body)
	}
	for _, path := range append(landing.Parts, landing.Docs, landing.OpenAPI) {
		found[path] = "the landing page as JSON"
	}
	var made answer
	for range 2 {
		made = send("POST", "/weir/v1/objects", `{"type":"note","data":{}}`)
	}
	found[made.header.Get("Location")] = "Location"
	list := send("GET", "/weir/v1/objects?limit=1", "")
	next, _, _ := strings.Cut(strings.TrimPrefix(list.header.Get("Link"), "<"), ">")
	found[next] = "Link"
	for path, where := range found {
		if path == "" || strings.Contains(path, "://") { // a place on the same page, another site
			continue
		}
		if a := send("GET", path, ""); a.status != http.StatusOK {
			t.Errorf("%s leads to %q: %d %.200s", where, path, a.status, a.body)
		}
	}
	if len(found) < 20 {
		t.Errorf("only %d paths were found", len(found))
	}
	for _, path := range []string{"/weir/openapi.json", "/weir/v1/openapi/objects.json"} {
		var document struct{ Servers []struct{ URL string } }
		if a := send("GET", path, ""); json.Unmarshal([]byte(a.body), &document) != nil || len(document.Servers) != 1 || document.Servers[0].URL != "/weir" {
			t.Errorf("the servers of %s are %+v", path, document.Servers)
		}
	}
}

// A proxy passes each event on at once, and Last-Event-ID takes precedence over the cursor in the URL.
func TestFeedBehindAProxy(t *testing.T) {
	host, token := behindNginx(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c, err := weirclient.New([]string{host + "/weir"}, token)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var query, last string
	for range 2 {
		r, _ := http.NewRequestWithContext(ctx, http.MethodGet, host+"/weir"+events.Stream.Path+query, http.NoBody)
		r.Header = http.Header{"Authorization": {"Bearer " + token}, "Accept": {op.FeedType}, wire.HeaderLastEventID: {last}}
		response, err := loopback.Client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		note, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON("{}")})
		if err != nil {
			t.Fatal(err)
		}
		var got []op.Message
		for d := wire.NewFeedDecoder(response.Body); len(got) < 2; {
			m, err := d.Next()
			got = append(got, m...)
			if err != nil {
				t.Fatal(err)
			}
		}
		_ = response.Body.Close()
		if got[0].Kind != op.MessagePosition || !strings.Contains(string(got[1].Data), string(note.ID)) {
			t.Fatalf("got %s, want a position and %s", got, note.ID)
		}
		query, last = "?cursor="+string(got[0].Cursor), string(got[1].Cursor)
	}
}

//go:build e2e

package acceptance_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/webhook"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/skip"
)

const webhooksPage = "webhooks.md"

func TestReceiversOfTheWebhooksGuide(t *testing.T) {
	shareCluster(t)
	t.Run("listen", func(t *testing.T) {
		listener := tryReceiver(t, func(port, secret string) *exec.Cmd {
			return exec.Command(filepath.Join(dir, "weir"), "webhook", "listen", "--port", port, "--secret-file", save(t, "secret", secret))
		})
		if err := listener.Stop(); err != nil {
			t.Error(err)
		}
	})
	t.Run("Go", func(t *testing.T) {
		tryReceiver(t, func(port, _ string) *exec.Cmd { return compile(t, saveReceiver(t, "go", port)) })
	})
	t.Run("Python", func(t *testing.T) {
		python := skip.Without(t, "python3")
		tryReceiver(t, func(port, _ string) *exec.Cmd { return exec.Command(python, saveReceiver(t, "python", port)) })
	})
}

// save writes a temporary file and returns its path.
func save(t *testing.T, name, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// saveReceiver saves the receiver of the guide in a language, with another port.
func saveReceiver(t *testing.T, language, port string) string {
	t.Helper()
	source := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(guide(t, webhooksPage))
	if len(source) < 2 || strings.Count(source[1], "\n") >= 30 {
		t.Fatal("the page has no receiver of less than 30 lines in ", language)
	}
	return save(t, "main."+language, strings.ReplaceAll(source[1], "9000", port))
}

// tryReceiver checks that a program rejects invalid signatures, and prints the events of a webhook
// before and during a rotation.
func tryReceiver(t *testing.T, command func(port, secret string) *exec.Cmd) *process.Node {
	t.Helper()
	alice, address := newcomer(t, "alice"), free(t, 1)[0]
	_, port, _ := net.SplitHostPort(address)
	program := process.New("receiver", "http://"+address, filepath.Join(t.TempDir(), "output"))
	// The programs listen on 127.0.0.1, which the nodes of these tests may not call.
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	forward.Transport = loopback.Client.Transport
	proxy, err := serveReceiver(sink.TLS, forward.ServeHTTP)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(proxy.Close)
	route, secret := alice.webhook(t, proxy.URL, nil)
	if err := program.Start(asReader(t, webhooksPage, command(port, secret), "WEBHOOK_SECRET="+secret)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = program.Kill() })

	const body = `{"type":"custom.x","data":{"id":"evt_1","type":"custom.x"}}`
	for signed, age := range map[string]time.Duration{body + " ": 0, body: 6 * time.Minute} {
		until(t, "a response of the receiver", func(ctx context.Context) bool {
			req, _ := http.NewRequestWithContext(ctx, http.MethodPost, program.URL, strings.NewReader(body))
			req.Header, _ = webhook.Sign([]string{secret}, "evt_1", []byte(signed), time.Now().Add(-age))
			resp, err := loopback.Client.Do(req)
			if err != nil {
				return false
			}
			_ = resp.Body.Close()
			if resp.StatusCode != http.StatusUnauthorized {
				t.Errorf("a signature of %q from %v ago: %s", signed, age, resp.Status)
			}
			return true
		})
	}
	for range 2 {
		id := alice.note(t, object{})
		alice.change(t, id)
		event := alice.ask(t, "GET", "/v1/events?type=object.updated&target_id="+id, nil).items(t)[0]["id"].(string)
		alice.listedAs(t, route, event, "delivered")
		expect(t, program.Tail(), event, "object.updated", id)
		alice.must(t, "POST", route+"/secrets/rotate", object{})
	}
	return program
}

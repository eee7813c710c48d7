package httpauth_test

import (
	"bytes"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/client/httpauth"
	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// tests/webapps has the cases that all adapters share. These tests cover mistakes in the application.

func keyFile(t *testing.T, content string) httpauth.Option {
	t.Helper()
	path := filepath.Join(t.TempDir(), "host.key")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return httpauth.HostKeyFile(path)
}

func loggedIn(id urn.ID, err error) httpauth.Option {
	return httpauth.PrincipalFunc(func(*http.Request) (urn.ID, error) { return id, err })
}

func TestInvalidOptions(t *testing.T) {
	t.Parallel()
	s := weirtest.Start(t)
	for want, option := range map[string]httpauth.Option{
		"must start with /":            httpauth.OpenPaths("health"),
		"the optional path":            httpauth.OptionalPaths("ideas"),
		"TokenFunc is nil":             httpauth.TokenFunc(nil),
		"is nil":                       httpauth.PrincipalFunc(nil),
		"add the option PrincipalFunc": keyFile(t, s.Root.Token),
		"must contain one API key":     keyFile(t, "\n"),
		"read the host key":            httpauth.HostKeyFile(t.TempDir()),
	} {
		if _, err := httpauth.New(s.Root.Client, option); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := httpauth.New(s.Root.Client, loggedIn("alice", nil), httpauth.TokenFunc(func(*http.Request) string { return "" })); err == nil {
		t.Error("TokenFunc was accepted in host mode")
	}
	if _, err := httpauth.New(nil); err == nil {
		t.Error("a nil client was accepted")
	}
}

// The caller cannot fix these errors, so only the log has their cause.
func TestMistakesOfTheApplication(t *testing.T) {
	t.Parallel()
	s := weirtest.Start(t)
	alice := s.Principal("alice")
	note, asAlice := alice.Object("note", "{}"), loggedIn(alice.ID, nil)
	for _, row := range []struct {
		name, action, parameter, cause string
		options                        []httpauth.Option
	}{
		{"key of a user", "read", "id", "rejects the host key", []httpauth.Option{asAlice, keyFile(t, alice.Token)}},
		{"unknown key", "read", "id", "rejects the host key", []httpauth.Option{asAlice, keyFile(t, "unknown")}},
		{"failed login", "read", "id", "no such session", []httpauth.Option{loggedIn(alice.ID, fault.New(fault.NotFound, "no such session"))}},
		{"failed database", "read", "id", "database is down", []httpauth.Option{loggedIn("", errors.New("database is down"))}},
		{"unknown action", "raed", "id", "rejects the check", []httpauth.Option{asAlice}},
		{"unknown parameter", "read", "note", "no path value note", []httpauth.Option{asAlice}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var log bytes.Buffer
			auth, err := httpauth.New(s.Root.Client, append(row.options, httpauth.Logger(slog.New(slog.NewTextHandler(&log, nil))))...)
			if err != nil {
				t.Fatal(err)
			}
			mux, w := http.NewServeMux(), httptest.NewRecorder()
			mux.Handle("/{id}", auth.Require(row.action, row.parameter)(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the handler ran") })))
			auth.Middleware(mux).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/"+string(note), nil))
			if w.Code != http.StatusInternalServerError || strings.Contains(w.Body.String(), row.cause) || !strings.Contains(log.String(), row.cause) ||
				strings.Contains(log.String(), alice.Token) {
				t.Errorf("%d %s\nlog: %s", w.Code, w.Body, &log)
			}
		})
	}
}

func TestRequireOutsideOfMiddleware(t *testing.T) {
	t.Parallel()
	s := weirtest.Start(t)
	auth, err := httpauth.New(s.Root.Client)
	if err != nil {
		t.Fatal(err)
	}
	r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
	r.SetPathValue("id", string(s.Root.Object("note", "{}")))
	auth.Require("read", "id")(http.NotFoundHandler()).ServeHTTP(w, r)
	if w.Code != http.StatusUnauthorized {
		t.Errorf("status %d, want 401", w.Code)
	}
}

func TestWriteErrorHidesMistakesOfTheApplication(t *testing.T) {
	t.Parallel()
	s := weirtest.Start(t)
	var log bytes.Buffer
	auth, err := httpauth.New(s.Root.Client, loggedIn(s.Principal("alice").ID, nil), httpauth.Logger(slog.New(slog.NewTextHandler(&log, nil))))
	if err != nil {
		t.Fatal(err)
	}
	for cause, err := range map[string]error{
		"database is down":   errors.New("database is down"),
		"the key is revoked": fault.New(fault.APIKeyInvalid, "the key is revoked"),
		"wrong media type":   fault.New(fault.NotAcceptable, "wrong media type"),
	} {
		w := httptest.NewRecorder()
		handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { auth.WriteError(w, r, err) })
		auth.Middleware(handler).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		if w.Code != http.StatusInternalServerError || strings.Contains(w.Body.String(), cause) || !strings.Contains(log.String(), cause) {
			t.Errorf("%s: %d %s\nlog: %s", cause, w.Code, w.Body, &log)
		}
	}
}

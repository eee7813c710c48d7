package kms_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/keyring/kms"
	"github.com/weir-store/weir/tests/kmstest"
)

type vars = map[string]string

// wrapper returns a wrapper with the environment of the server, and further variables.
func wrapper(t *testing.T, s *kmstest.Server, name string, more vars) keyring.Wrapper {
	t.Helper()
	env := s.Env()
	maps.Copy(env, more)
	wrappers, err := kms.Parse(name, func(name string) string { return env[name] })
	if err != nil {
		t.Fatal(err)
	}
	return wrappers[0]
}

// wrap returns a copy of a key for the cluster c1.
func wrap(t *testing.T, w keyring.Wrapper, key []byte) keyring.Copy {
	t.Helper()
	wrapped, version, err := w.Wrap(t.Context(), "c1", key)
	if err != nil {
		t.Fatal(err)
	}
	return keyring.Copy{Name: w.Name(), Wrapped: wrapped, KeyVersion: version}
}

func TestWrappers(t *testing.T) {
	s := kmstest.Start(t, "other", "weir")
	wrong := vars{"BAO_TOKEN": "wrong", "AWS_SECRET_ACCESS_KEY": "wrong"}
	for _, name := range []func(string) string{s.Transit, s.AWS} {
		t.Run(keyring.Kind(name("weir")), func(t *testing.T) {
			w, key := wrapper(t, s, name("weir"), nil), keyring.NewKey()
			wrapped := wrap(t, w, key)
			if got, _, err := w.Unwrap(t.Context(), "c1", wrapped); err != nil || !bytes.Equal(got, key) {
				t.Errorf("the key does not return: %v", err)
			}
			refused := func(what string) func([]byte, string, error) {
				return func(_ []byte, _ string, err error) {
					if !keyring.IsRefused(err) {
						t.Errorf("%s: %v", what, err)
					}
				}
			}
			refused("another cluster")(w.Unwrap(t.Context(), "c2", wrapped))
			refused("another key")(wrapper(t, s, name("other"), nil).Unwrap(t.Context(), "c1", wrapped))
			refused("wrong credentials")(wrapper(t, s, name("weir"), wrong).Unwrap(t.Context(), "c1", wrapped))
			refused("an unknown key")(wrapper(t, s, name("unknown"), nil).Wrap(t.Context(), "c1", key))
			if !slices.Equal(s.Keys(), []string{"other", "weir"}) {
				t.Errorf("a key was created: %v", s.Keys())
			}
			s.SetAway(true)
			defer s.SetAway(false)
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond) // ends the retries
			defer cancel()
			_, _, err := w.Unwrap(ctx, "c1", wrapped)
			if err == nil || keyring.IsRefused(err) || strings.Contains(err.Error(), "127.0.0.1") {
				t.Errorf("the server is away: %v", err)
			}
		})
	}
}

// Responses that may end by themselves must not stop a node, and their text must not be passed on.
func TestPassingFailures(t *testing.T) {
	s := kmstest.Start(t)
	for body, status := range map[string]int{
		`{"errors":["Vault is sealed, echo"]}`: 503, `{"__type":"ThrottlingException","message":"echo"}`: 429,
		"<html>echo": 200, "{}": 200, "echo": 502,
	} {
		failing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "60") // too late for a retry
			http.Error(w, body, status)
		}))
		t.Cleanup(failing.Close)
		for _, name := range []string{"transit:" + failing.URL + "/weir", s.AWS("weir")} {
			_, _, err := wrapper(t, s, name, vars{"AWS_ENDPOINT_URL_KMS": failing.URL}).Wrap(t.Context(), "c1", keyring.NewKey())
			if err == nil || keyring.IsRefused(err) || strings.Contains(err.Error(), "echo") {
				t.Errorf("%s after %d %s: %v", name, status, body, err)
			}
		}
	}
}

func TestThrottledCallsAreRepeated(t *testing.T) {
	s := kmstest.Start(t)
	var requests atomic.Int32
	url := answering(t, http.StatusBadRequest, func(*http.Request) string {
		if requests.Add(1) == 1 {
			return `{"__type":"ThrottlingException"}`
		}
		return `{"__type":"DisabledException"}`
	})

	w := wrapper(t, s, s.AWS("weir"), vars{"AWS_ENDPOINT_URL_KMS": url})
	_, _, err := w.Wrap(t.Context(), "c1", keyring.NewKey())
	if !keyring.IsRefused(err) || requests.Load() != 2 {
		t.Errorf("Wrap returned %v after %d requests, want the refusal of the second one", err, requests.Load())
	}
}

// answering returns the URL of a server that gives each request the same status.
func answering(tb testing.TB, status int, body func(*http.Request) string) string {
	tb.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.Error(w, body(r), status) }))
	tb.Cleanup(server.Close)
	return server.URL
}

func TestRefusalsShowTheReasonOfTheServer(t *testing.T) {
	s := kmstest.Start(t)
	for body, want := range map[string]string{
		`{"errors":["refusing to use soft-deleted key"]}`:                          "refusing to use soft-deleted key",
		`{"errors":["2 errors occurred:\n\t* a\u001b\n\t* b\n\n"]}`:                "2 errors occurred: * a * b)",
		"Client sent an HTTP request to an HTTPS server.":                          "HTTP request to an HTTPS server",
		`{"__type":"DisabledException","Message":"arn:aws:kms:k is disabled."}`:    "the key is disabled (the server answered: DisabledException arn:aws:kms:k is disabled.)",
		`{"__type":"com.amazon.coral.service#ExpiredTokenException","message":""}`: "status 400 (ExpiredTokenException)",
	} {
		url := answering(t, http.StatusBadRequest, func(*http.Request) string { return body })
		name := "transit:" + url + "/weir"
		if strings.Contains(body, "__type") {
			name = s.AWS("weir")
		}
		_, _, err := wrapper(t, s, name, vars{"AWS_ENDPOINT_URL_KMS": url}).Wrap(t.Context(), "c1", keyring.NewKey())
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "cannot decrypt") {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestReasonsAreShortAndContainNoSecret(t *testing.T) {
	s, key := kmstest.Start(t), bytes.Repeat([]byte("abc\xff\xff\xff"), 6)[:keyring.KeySize] // in base64, slashes divide it into short words
	url := answering(t, http.StatusBadRequest, func(r *http.Request) string {
		body, _ := io.ReadAll(r.Body)
		text := fmt.Sprintln("echo", r.Header["X-Vault-Token"], r.Header["X-Amz-Security-Token"], "hvs.hunter2-is-added-by-a-proxy", string(body), strings.Repeat("long ", 9000))
		return fmt.Sprintf(`{"__type":"InvalidSignatureException","message":%q,"errors":[%[1]q]}`, text[:20000])
	})
	for _, name := range []string{"transit:" + url + "/weir", s.AWS("weir")} {
		w := wrapper(t, s, name, vars{"AWS_ENDPOINT_URL_KMS": url, "BAO_TOKEN": "hunter2", "AWS_SESSION_TOKEN": "hunter2"})
		_, _, err := w.Wrap(t.Context(), "c1", key)
		if text := fmt.Sprint(err); !strings.Contains(text, "echo") || len(text) > 600 || strings.Contains(text, "hunter2") || strings.Contains(text, "YWJj") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// No response stops the program, or puts more than one short line into an error.
func FuzzResponse(f *testing.F) {
	f.Add(`{"errors":["a\nb"],"__type":"DisabledException","message":"\u0000"}`, true)
	f.Add(`{"data":{"ciphertext":"vault:v99999999999999999999:"},"KeyId":"x","CiphertextBlob":"AA=="}`, false)
	var response atomic.Value
	s, body := kmstest.Start(f), func(*http.Request) string { return fmt.Sprint(response.Load()) }
	urls := map[bool]string{false: answering(f, http.StatusOK, body), true: answering(f, http.StatusBadRequest, body)}
	f.Fuzz(func(t *testing.T, text string, refused bool) {
		response.Store(text)
		for _, name := range []string{"transit:" + urls[refused] + "/weir", s.Alias("weir", "a")} {
			w := wrapper(t, s, name, vars{"AWS_ENDPOINT_URL_KMS": urls[refused]})
			c := keyring.Copy{Name: name, Wrapped: []byte(text)}
			_, _, wrapErr := w.Wrap(t.Context(), "c1", keyring.NewKey())
			_, _, unwrapErr := w.Unwrap(t.Context(), "c1", c)
			_, checkErr := w.Superseded(t.Context(), "c1", c)
			if shown := fmt.Sprint(wrapErr, unwrapErr, checkErr); len(shown) > 6000 || strings.ContainsFunc(shown, unicode.IsControl) {
				t.Errorf("%q", shown)
			}
		}
	})
}

func TestTransitPaths(t *testing.T) {
	s := kmstest.Start(t, "weir")
	for _, path := range []string{"/weir", "/weir/", "/v1/weir", "/transit/weir", "/v1/transit/weir", "/v1/transit/keys/weir"} {
		if _, _, err := wrapper(t, s, " Transit:"+s.URL+path, nil).Wrap(t.Context(), "c1", keyring.NewKey()); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
	if _, _, err := wrapper(t, s, "transit:"+s.URL+"/other/weir", nil).Wrap(t.Context(), "c1", keyring.NewKey()); !keyring.IsRefused(err) {
		t.Errorf("another mount: %v", err)
	}
}

func TestTransitReadsTheTokenFileAtEachCall(t *testing.T) {
	s, file := kmstest.Start(t, "weir"), filepath.Join(t.TempDir(), "token")
	w := wrapper(t, s, s.Transit("weir"), vars{"BAO_TOKEN": "", "VAULT_TOKEN_FILE": file})
	if _, _, err := w.Wrap(t.Context(), "c1", keyring.NewKey()); err == nil || keyring.IsRefused(err) {
		t.Errorf("before an agent has written the file: %v", err)
	}
	if err := os.WriteFile(file, []byte("\uFEFF"+kmstest.Token+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.Wrap(t.Context(), "c1", keyring.NewKey()); err != nil {
		t.Error(err)
	}
}

func TestParseRejects(t *testing.T) {
	env := kmstest.Start(t).Env()
	for text, want := range map[string]string{
		"":                                      "unknown kind",
		"file:/a,":                              "unknown kind",
		"gcp:hunter2":                           "unknown kind",
		"file:":                                 "needs a path",
		"file:~/key":                            "not expanded",
		"file:/a, file:/a":                      "twice",
		"transit:bao.test/weir":                 "URL",
		"transit:https://bao.test":              "name of the key",
		"transit:https://u:hunter2@bao.test/k":  "credentials",
		"transit:https://bao.test/k?t=hunter2":  "credentials",
		"awskms:1234abcd":                       "ARN",
		"awskms:arn:aws:s3:eu-west-1:1:key/abc": "ARN",
	} {
		_, err := kms.Parse(text, func(name string) string { return env[name] })
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

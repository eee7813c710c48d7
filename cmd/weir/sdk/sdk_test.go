//go:build e2e

package sdk

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/tests/skip"
	"github.com/weir-store/weir/transport/openapi"
)

// written is a folder with a generated client.
func written(t *testing.T, kit func(*document) (map[string]string, error)) string {
	t.Helper()
	raw, err := openapi.Document(core.Sets(), "test")
	if err != nil {
		t.Fatal(err)
	}
	d, err := read(raw)
	if err != nil {
		t.Fatal(err)
	}
	files, err := kit(d)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for path, text := range files {
		if err := write(filepath.Join(dir, path), text); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const tokenInPython = `
import sys, traceback
sys.path.insert(0, sys.argv[1])
import weir
for token in (" %s\r\n", "%s\nx", '%s é'):
    store = weir.Client(sys.argv[2], token)
    print(repr(store))
    try:
        print(store.object.get("x"))
    except Exception:
        traceback.print_exc()
try:
    weir.Client(sys.argv[2]).object.create(type="a", data={}, idempotency_key="%s\nx")
except Exception:
    traceback.print_exc()
`

const tokenInGo = `package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"weir"
)

func main() {
	for _, token := range []string{" %s\r\n", "%s\nx", "%s é"} {
		store := weir.New(os.Args[1], token)
		text, _ := json.Marshal(store)
		_, err := store.Object.Get(context.Background(), weir.ObjectGetInput{ID: "x"})
		fmt.Printf("%%+v %%#v %%s %%v\n", store, *store, text, err)
	}
}
`

// TestTokensStayOutOfOutput gives the generated clients tokens with white space around
// them, which is left out, and with characters that no token has.
func TestTokensStayOutOfOutput(t *testing.T) {
	t.Parallel()
	const token = "weir_01890a5d0c1e7000a000000000000002_canary"
	for _, row := range []struct {
		name    string
		command func(t *testing.T, url string) *exec.Cmd
	}{
		{"Python", func(t *testing.T, url string) *exec.Cmd {
			script := strings.ReplaceAll(tokenInPython, "%s", token)
			return exec.CommandContext(t.Context(), skip.Without(t, "python3"), "-c", script, written(t, python), url)
		}},
		{"Go", func(t *testing.T, url string) *exec.Cmd {
			program := filepath.Join(written(t, golang), "weir", "try", "main.go")
			if err := write(program, fmt.Sprintf(tokenInGo, token, token, token)); err != nil {
				t.Fatal(err)
			}
			c := exec.CommandContext(t.Context(), skip.Without(t, "go"), "run", "./try", url)
			c.Dir = filepath.Dir(filepath.Dir(program))
			c.Env = append(os.Environ(), "GOWORK=off")
			return c
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var sent []string
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				sent = append(sent, r.Header.Get("Authorization"))
				w.Header().Set("Content-Type", "application/json")
				_, _ = w.Write([]byte(`{"id":"x"}`))
			}))
			defer server.Close()
			out, err := row.command(t, server.URL).CombinedOutput()
			if err != nil || strings.Contains(string(out), "canary") || strings.Count(string(out), "the token is malformed") != 2 {
				t.Errorf("%v\n%s", err, out)
			}
			if !slices.Equal(sent, []string{"Bearer " + token}) {
				t.Errorf("sent %q", sent)
			}
		})
	}
}

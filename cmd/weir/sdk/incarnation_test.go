//go:build e2e

package sdk

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

const restoredInPython = `
import sys
sys.path.insert(0, sys.argv[1])
import weir
store = weir.Client(sys.argv[2], "k")
store.object.get("x")
store.object.update("x", data={})
for given in ({"version": 3}, {"if_match": '"v3"'}):
    try:
        store.object.update("x", data={}, **given)
    except weir.Problem as problem:
        assert problem.status == 412
`

const restoredInGo = `package main

import (
	"context"
	"os"

	"weir"
)

func main() {
	ctx, store := context.Background(), weir.New(os.Args[1], "k")
	_, _ = store.Object.Get(ctx, weir.ObjectGetInput{ID: "x"})
	_, _ = store.Object.Update(ctx, weir.ObjectUpdateInput{ID: "x"})
	if _, err := store.Object.Update(ctx, weir.ObjectUpdateInput{ID: "x", Version: weir.Some(int64(3))}); err == nil {
		panic("not refused")
	}
	_, _ = store.Object.Update(ctx, weir.ObjectUpdateInput{ID: "x", IfMatch: "\"v3\""})
}
`

const restoredInTypeScript = `
import { Client } from "./weir.js";
const store = new Client(process.argv[2], "k");
await store.object.get("x", {});
await store.object.update("x", { data: {} });
for (const given of [{ version: 3 }, { if_match: '"v3"' }]) {
    await store.object.update("x", { data: {}, ...given }).catch((problem) => {
        if (problem.status !== 412) throw problem;
    });
}
`

// TestVersionsBelongToAnIncarnation has the generated clients go on over a restore: changes
// that name a version come with the incarnation in which it was read.
func TestVersionsBelongToAnIncarnation(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name    string
		command func(t *testing.T, url string) *exec.Cmd
	}{
		{"Python", func(t *testing.T, url string) *exec.Cmd {
			return exec.CommandContext(t.Context(), skip.Without(t, "python3"), "-c", restoredInPython, written(t, python), url)
		}},
		{"Go", func(t *testing.T, url string) *exec.Cmd {
			program := filepath.Join(written(t, golang), "weir", "try", "main.go")
			if err := write(program, restoredInGo); err != nil {
				t.Fatal(err)
			}
			c := exec.CommandContext(t.Context(), skip.Without(t, "go"), "run", "./try", url)
			c.Dir = filepath.Dir(filepath.Dir(program))
			c.Env = append(os.Environ(), "GOWORK=off")
			return c
		}},
		{"TypeScript", func(t *testing.T, url string) *exec.Cmd {
			program := filepath.Join(compiled(t), "try.mjs")
			if err := write(program, restoredInTypeScript); err != nil {
				t.Fatal(err)
			}
			return exec.CommandContext(t.Context(), skip.Without(t, "node"), program, url)
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var sent []string
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				expected, current := r.Header.Get("Weir-Incarnation"), "1"
				sent = append(sent, expected)
				if len(sent) > 1 {
					current = "2"
				}
				w.Header().Set("Content-Type", "application/json")
				w.Header().Set("Weir-Incarnation", current)
				if expected != "" && expected != current {
					w.WriteHeader(http.StatusPreconditionFailed)
				}
				_, _ = w.Write([]byte(`{"id":"x"}`))
			}))
			defer server.Close()
			if out, err := row.command(t, server.URL).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
			if want := []string{"", "", "1", "2"}; !slices.Equal(sent, want) {
				t.Errorf("sent %q, want %q", sent, want)
			}
		})
	}
}

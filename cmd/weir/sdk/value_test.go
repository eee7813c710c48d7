//go:build e2e

package sdk

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

const valuesInPython = `
import json, sys
sys.path.insert(0, sys.argv[1])
import weir
for value in (False, 0, None, "", [], {"a": None}):
    print(json.dumps(weir.Client(sys.argv[2], "k").setting.set("s", "k", value=value)["value"], separators=(",", ":")))
`

const valuesInJavaScript = `
const weir = require(process.argv[1] + "/weir.js");
(async () => {
    for (const value of [false, 0, null, "", [], { a: null }]) {
        console.log(JSON.stringify((await new weir.Client(process.argv[2], "k").setting.set("s", "k", { value })).value));
    }
})();
`

const valuesInGo = `package main

import (
	"context"
	"fmt"
	"os"

	"weir"
)

func main() {
	for _, value := range []any{false, 0, nil, "", []int{}, map[string]any{"a": nil}} {
		out, _ := weir.New(os.Args[1], "k").Setting.Set(context.Background(), weir.SettingSetInput{ID: "s", Key: "k", Value: value})
		fmt.Printf("%s\n", out.Value)
	}
}
`

// TestEmptyValuesTravel sends the JSON values that a client could mistake for absent ones to a server that returns them.
func TestEmptyValuesTravel(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]func(t *testing.T, url string) *exec.Cmd{
		"Python": func(t *testing.T, url string) *exec.Cmd {
			return exec.CommandContext(t.Context(), skip.Without(t, "python3"), "-c", valuesInPython, written(t, python), url)
		},
		"TypeScript": func(t *testing.T, url string) *exec.Cmd {
			return exec.CommandContext(t.Context(), skip.Without(t, "node"), "-e", valuesInJavaScript, compiled(t), url)
		},
		"Go": func(t *testing.T, url string) *exec.Cmd {
			dir := filepath.Join(written(t, golang), "weir")
			if err := write(filepath.Join(dir, "try", "main.go"), valuesInGo); err != nil {
				t.Fatal(err)
			}
			c := exec.CommandContext(t.Context(), skip.Without(t, "go"), "run", "./try", url)
			c.Dir, c.Env = dir, append(os.Environ(), "GOWORK=off")
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				_, _ = io.Copy(w, r.Body)
			}))
			defer server.Close()
			out, err := command(t, server.URL).CombinedOutput()
			if err != nil || strings.Join(strings.Fields(string(out)), " ") != `false 0 null "" [] {"a":null}` {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

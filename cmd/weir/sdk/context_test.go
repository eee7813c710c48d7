//go:build e2e

package sdk

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

const contextInPython = `
import sys
sys.path.insert(0, sys.argv[1])
import weir
for options in ({}, {"act_as": "ann", "org": "none"}, {"act_as": ""}, {"act_as": " "}, {"org": ""}):
    try:
        store = weir.Client(sys.argv[2], "k", **options)
        store.org.get("x")
        store.act_as = ""
        store.org.get("x")
    except ValueError as error:
        print(error)
`

const contextInJavaScript = `
const weir = require(process.argv[1] + "/weir.js");
(async () => {
    for (const options of [{}, { actAs: "ann", org: "none" }, { actAs: "" }, { actAs: " " }, { org: "" }]) {
        try {
            const store = new weir.Client(process.argv[2], "k", options);
            await store.org.get("x");
            options.actAs = "";
            await store.org.get("x");
        } catch (error) {
            console.log(error.message);
        }
    }
})();
`

// compiled returns a folder with the TypeScript client as weir.js.
func compiled(t *testing.T) string {
	t.Helper()
	dir := written(t, typescript)
	compile := exec.CommandContext(t.Context(), skip.Without(t, "tsc"), "--strict", "--target", "es2020", "--module", "commonjs", filepath.Join(dir, "weir.ts"))
	if out, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// A call without its user or its organization would have more rights than the program intends.
func TestUserAndOrganization(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]func(t *testing.T, url string) *exec.Cmd{
		"Python": func(t *testing.T, url string) *exec.Cmd {
			return exec.CommandContext(t.Context(), skip.Without(t, "python3"), "-c", contextInPython, written(t, python), url)
		},
		"TypeScript": func(t *testing.T, url string) *exec.Cmd {
			return exec.CommandContext(t.Context(), skip.Without(t, "node"), "-e", contextInJavaScript, compiled(t), url)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var sent []string
			server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				sent = append(sent, r.Header.Get("X-Act-As")+"/"+r.Header.Get("Weir-Org"))
			}))
			defer server.Close()
			out, err := command(t, server.URL).CombinedOutput()
			if err != nil || strings.Count(string(out), "is empty") != 5 || !slices.Equal(sent, []string{"/", "ann/none"}) {
				t.Errorf("sent %q: %v\n%s", sent, err, out)
			}
		})
	}
}

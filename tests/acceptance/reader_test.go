//go:build e2e

package acceptance_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

var (
	codeBlock = regexp.MustCompile("(?s)```.*?```")
	// requirement matches the rest of a sentence from "need" or "needs" on.
	requirement = regexp.MustCompile(`(?s)\bneeds?\b.*?\.\s`)
)

// requires reports whether the prose of a page asks its reader for a variable, as in "You need `PGHOST`." A reader that
// has started the development node has its two variables.
func requires(page, name string) bool {
	if strings.Contains(page, startLink) && (name == "WEIR_SERVER" || name == "WEIR_TOKEN") {
		return true
	}
	return slices.ContainsFunc(requirement.FindAllString(codeBlock.ReplaceAllString(page, ""), -1), func(sentence string) bool {
		return strings.Contains(sentence, "`"+name+"`") || strings.Contains(sentence, "`"+name+"=")
	})
}

// asReader gives a command of a page the environment of a reader: an empty folder, weir in the path, and the variables that the page
// requires. It refuses any other variable, because the test would then pass where the page fails.
func asReader(t *testing.T, page string, c *exec.Cmd, variables ...string) *exec.Cmd {
	t.Helper()
	for _, variable := range variables {
		if name, _, _ := strings.Cut(variable, "="); !requires(guide(t, page), name) {
			t.Fatalf("%s does not state that the reader needs `%s`; set it in the commands of the page, or add that sentence", page, name)
		}
	}
	c.Dir = t.TempDir()
	c.Env = append([]string{"HOME=" + c.Dir, "TMPDIR=" + c.Dir, "PATH=" + dir + string(filepath.ListSeparator) + os.Getenv("PATH"), built.AnyFreeShare}, variables...)
	if strings.Contains(guide(t, page), "GOOS=wasip1") { // an empty cache would cost a compilation of the standard library
		cache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
		if err != nil {
			t.Fatal(err)
		}
		c.Env = append(c.Env, "GOCACHE="+strings.TrimSpace(string(cache)), "GOFLAGS="+os.Getenv("GOFLAGS"), "GO_TELEMETRY_CHILD=2") // no child of go writes to HOME after the test
	}
	return c
}

// compile returns the command that runs a Go file. Only the compiler gets the environment of the tests.
func compile(t *testing.T, file string) *exec.Cmd {
	t.Helper()
	program := filepath.Join(t.TempDir(), "program")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, file).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return exec.CommandContext(t.Context(), program)
}

func TestGuidesGetOnlyVariablesThatTheyRequire(t *testing.T) {
	t.Parallel()
	const page = "You need `psql`, and\n`A` in `a.env` or `B=1`. `C` is optional.\n```sh\n# needs `D`. \n```\nIt needs `EE`.\n"
	for name, want := range map[string]bool{"A": true, "B": true, "C": false, "D": false, "E": false, "EE": true} {
		if got := requires(page, name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

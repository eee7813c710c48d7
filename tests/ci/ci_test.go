//go:build e2e

package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

func TestAffected(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		path          string
		want, wantNot []string
	}{
		{
			"core/flow/move.go",
			[]string{"test ./core/flow", "test ./tests/catalog", "test ./tests/arch", "lint ./core/flow", "e2e tests/acceptance/flow_test.go", "part types"},
			[]string{"test ./storage/memdb", "e2e *_test.go", "part jepsen"},
		},
		{"core/tenancy/org/create.go", []string{"full core/tenancy/tuple/property_test.go", "e2e tests/acceptance/scope_test.go"}, []string{"full *_test.go"}},
		{"core/access/removed.go", []string{"full core/access/model_test.go"}, []string{"full core/tenancy/stored/stored_test.go"}},
		{"core/catalog.go", []string{"full *_test.go"}, nil},
		{"cmd/weir/bulk/removed.go", []string{"full *_test.go"}, nil},
		{"transport/console/files/removed.js", []string{"test ./transport", "part console", "part types"}, []string{"part lint", "part sim"}},
		{"docs/tasks/data/queries.md", []string{"test ./docs", "e2e *_test.go"}, []string{"part lint", "part console"}},
		{"storage/memdb/memdb_test.go", []string{"test ./storage/memdb", "lint ./storage/memdb"}, []string{"test ./fsm", "part e2e"}},
		{"core/state/table.go", []string{"everything"}, nil},
	} {
		c := exec.CommandContext(t.Context(), "../../.ci/affected")
		c.Stdin = strings.NewReader(row.path + "\n")
		out, err := c.Output()
		if err != nil {
			t.Fatalf("%s: %v", row.path, err)
		}

		lines := strings.Split(string(out), "\n")
		for _, line := range slices.Concat(row.want, row.wantNot) {
			if want := slices.Contains(row.want, line); slices.Contains(lines, line) != want {
				t.Errorf("%s selects %q: %t, want %t", row.path, line, !want, want)
			}
		}
	}
}

// The path of the script has neither tsc nor apt-get, so the part types cannot run.
func TestMissingProgramIsNeverAPass(t *testing.T) {
	t.Parallel()
	path := t.TempDir()
	for _, program := range []string{"awk", "bash", "cat", "dirname", "mktemp", "renice", "rm", "sort"} {
		if err := os.Symlink(skip.Without(t, program), filepath.Join(path, program)); err != nil {
			t.Fatal(err)
		}
	}
	for _, row := range []struct {
		variable string
		status   int
		lastLine string
	}{
		{"CI=", 0, "no failures; skipped: types; "},
		{"CI=true", 1, "FAILED: types; "},
	} {
		c := exec.CommandContext(t.Context(), "../../.ci/run", "types")
		c.Env = []string{"PATH=" + path, row.variable}
		out, err := c.Output()
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		if c.ProcessState.ExitCode() != row.status || !strings.HasPrefix(lines[len(lines)-1], row.lastLine) {
			t.Errorf("with %s: %v; want the status %d and the last line %q\n%s", row.variable, err, row.status, row.lastLine, out)
		}
	}
}

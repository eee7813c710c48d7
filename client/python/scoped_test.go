//go:build e2e

package python_test

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// TestScoped runs the tests of weir.scoped in pytest, and the program of its guide.
func TestScoped(t *testing.T) {
	t.Parallel()
	python3 := built.Python(t)
	binary, client := generate(t)
	run := func(dir string, args ...string) string {
		c := exec.CommandContext(t.Context(), python3, args...)
		c.Dir, c.Env = dir, append(os.Environ(), "WEIR_BINARY="+binary, "PYTHONPATH="+client, "WEIR_SERVER=", "WEIR_TOKEN=")
		out, err := c.CombinedOutput()
		if err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return string(out)
	}
	run("", "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", "testdata/test_scoped.py")

	page, err := os.ReadFile("../../docs/tasks/clients/pyscoped.md")
	if err != nil {
		t.Fatal(err)
	}
	program := regexp.MustCompile("(?s)```python\n(.*?)```").FindSubmatch(page)[1]
	if out := run(t.TempDir(), "-c", string(program)); out != "2 None\n{'status': 'draft'}\n" {
		t.Errorf("the guide prints %q", out)
	}
}

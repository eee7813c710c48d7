//go:build e2e

package python_test

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// TestPythonStore runs the tests of weir.testing in pytest.
func TestPythonStore(t *testing.T) {
	t.Parallel()
	const debianPython = "/usr/bin/python3"
	if out, err := exec.CommandContext(t.Context(), debianPython, "-c", "import pytest").CombinedOutput(); err != nil {
		skip.Missing(t, "pytest", fmt.Errorf("%w\n%s", err, out))
	}
	binary, client := generate(t)
	c := exec.CommandContext(t.Context(), debianPython, "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", "testdata/test_store.py")
	c.Env = append(os.Environ(), "WEIR_BINARY="+binary, "PYTHONPATH="+client)
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

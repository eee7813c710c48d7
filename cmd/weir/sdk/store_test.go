//go:build e2e

package sdk

import (
	"os"
	"os/exec"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// TestPythonStore runs the tests of weir.testing in pytest.
func TestPythonStore(t *testing.T) {
	t.Parallel()
	const debianPython = "/usr/bin/python3"
	if out, err := exec.CommandContext(t.Context(), debianPython, "-c", "import pytest").CombinedOutput(); err != nil && os.Getenv("CI") == "" {
		t.Skipf("the Debian package python3-pytest is missing: %v\n%s", err, out)
	}
	binary, err := built.Weir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), debianPython, "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", "testdata/test_store.py")
	c.Env = append(os.Environ(), "WEIR_BINARY="+binary, "PYTHONPATH="+written(t, python))
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

//go:build e2e

package sdk

import (
	"os"
	"os/exec"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// TestPythonPackage runs the tests of the Python client and its adapters in pytest.
func TestPythonPackage(t *testing.T) {
	t.Parallel()
	c := exec.CommandContext(t.Context(), built.Python(t), "-B", "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", "testdata/python")
	binary, err := built.Weir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	c.Env = append(os.Environ(), "WEIR_BINARY="+binary, "PYTHONPATH="+written(t, python), "TMPDIR="+t.TempDir())
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

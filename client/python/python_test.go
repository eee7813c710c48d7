//go:build e2e

package python_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// TestPythonPackage runs the tests of the Python client and its adapters in pytest.
func TestPythonPackage(t *testing.T) {
	t.Parallel()
	c := exec.CommandContext(t.Context(), built.Python(t), "-B", "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", "testdata/client")
	binary, client := generate(t)
	c.Env = append(os.Environ(), "WEIR_BINARY="+binary, "PYTHONPATH="+client, "TMPDIR="+t.TempDir())
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

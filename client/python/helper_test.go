//go:build e2e

package python_test

import (
	"os/exec"
	"testing"

	"github.com/weir-store/weir/tests/built"
)

// generate returns the program, and a folder with the package that weir sdk python writes.
func generate(t *testing.T) (binary, dir string) {
	t.Helper()
	binary, err := built.Weir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	dir = t.TempDir()
	if out, err := exec.CommandContext(t.Context(), binary, "sdk", "python", "--dir", dir).CombinedOutput(); err != nil {
		t.Fatalf("weir sdk python: %v\n%s", err, out)
	}
	return binary, dir
}

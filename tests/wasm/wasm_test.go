//go:build e2e

package wasm_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
	"github.com/weir-store/weir/tests/wasm"
)

func TestModulesMatchSources(t *testing.T) {
	skip.Without(t, "wat2wasm")
	sources, err := filepath.Glob("modules/*.wat")
	if err != nil || len(sources) == 0 {
		t.Fatalf("no sources: %v", err)
	}
	for _, source := range sources {
		file := filepath.Join(t.TempDir(), "module.wasm")
		if out, err := exec.CommandContext(t.Context(), "wat2wasm", source, "-o", file).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", source, err, out)
		}
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(wasm.Module(strings.TrimSuffix(filepath.Base(source), ".wat")), want) {
			t.Errorf("%s differs from its module; run wat2wasm on it", source)
		}
	}
}

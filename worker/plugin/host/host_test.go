package host

import (
	"bytes"
	"testing"

	wasi "github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"github.com/weir-store/weir/tests/wasm"
)

// A new function in an upgrade of wazero must be added to the module, with which package sandbox looks for the machine.
func TestModuleImportsAllOfWASI(t *testing.T) {
	p, err := compile(wasm.Module("wasi"))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := len(p.module.ImportedFunctions()), len(p.runtime.Module(wasi.ModuleName).ExportedFunctionDefinitions()); got != want {
		t.Errorf("the module imports %d of %d functions", got, want)
	}
}

func FuzzBound(f *testing.F) {
	for _, name := range []string{"allow", "table", "large-table", "large-memory"} {
		f.Add(wasm.Module(name)[len(header):])
	}
	f.Fuzz(func(t *testing.T, sections []byte) {
		once, err := bound(append([]byte(header), sections...))
		if err != nil {
			return
		}
		if twice, err := bound(once); err != nil || !bytes.Equal(once, twice) {
			t.Errorf("a bounded module %x becomes %x, %v", once, twice, err)
		}
	})
}

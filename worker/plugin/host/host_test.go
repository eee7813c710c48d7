package host

import (
	"bytes"
	"testing"

	wasi "github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"github.com/weir-store/weir/tests/wasm"
	"github.com/weir-store/weir/worker/plugin/frame"
)

// A new function in an upgrade of wazero must be added to the module, with which package sandbox looks for the machine.
func TestModuleImportsAllOfWASI(t *testing.T) {
	p, err := compile(wasm.Module("wasi"), &codeCache{keep: func([]byte) {}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := len(p.module.ImportedFunctions()), len(p.runtime.Module(wasi.ModuleName).ExportedFunctionDefinitions()); got != want {
		t.Errorf("the module imports %d of %d functions", got, want)
	}
}

func TestCachedCodeIsUsed(t *testing.T) {
	compiled := func(name string, cached []byte) (code []byte) {
		t.Helper()
		p, err := compile(wasm.Module(name), &codeCache{cached: cached, keep: func(part []byte) { code = append(code, part...) }})
		if err != nil {
			t.Fatal(err)
		}
		r := newRun(frame.Frame{Kind: frame.Before, Data: []byte("input")}, nil)
		if failure := p.execute(r); failure != nil || string(r.stdout) != map[string]string{"echo": "input\n", "allow": "{}"}[name] {
			t.Errorf("%s: output %q, failure %v", name, r.stdout, failure)
		}
		return code
	}
	code := compiled("echo", nil)
	if len(code) == 0 || len(compiled("echo", code)) > 0 {
		t.Errorf("the first compilation has returned %d bytes of code; want some, and no second compilation", len(code))
	}
	if len(compiled("allow", code)) == 0 {
		t.Error("the code of another module was accepted")
	}
}

func FuzzBound(f *testing.F) {
	for _, name := range []string{"allow", "table", "large-table", "large-memory", "start-loop"} {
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

package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	wasi "github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
)

const header = "\x00asm\x01\x00\x00\x00"

// program is a compiled module.
type program struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
	memory  memory
}

// compile returns an error that names the cause unless binary is a WASI command within the limits. It runs no code of the module.
func compile(binary []byte, cache *codeCache) (*program, error) {
	if !bytes.HasPrefix(binary, []byte(header)) {
		return nil, errors.New("the file is not WebAssembly; build a module for WASI preview 1")
	}
	binary, err := bound(binary)
	if err != nil {
		return nil, err
	}
	ctx := context.Background()
	config := wazero.NewRuntimeConfig().WithDebugInfoEnabled(false).WithCompilationCache(cache.compilationCache())
	p := &program{runtime: wazero.NewRuntimeWithConfig(ctx, config)}
	wasi.MustInstantiate(ctx, p.runtime)
	if p.module, err = p.runtime.CompileModule(ctx, binary); err != nil {
		return nil, fmt.Errorf("the file is not valid WebAssembly: %w", err)
	}
	known := p.runtime.Module(wasi.ModuleName).ExportedFunctionDefinitions()
	for _, f := range p.module.ImportedFunctions() {
		if module, name, _ := f.Import(); module != wasi.ModuleName || known[name] == nil {
			return nil, fmt.Errorf("unknown import %.80s.%.80s; import only functions of %s", module, name, wasi.ModuleName)
		}
	}
	exports := p.module.ExportedFunctions()
	if main := exports["_start"]; main == nil || hasValues(main) {
		return nil, errors.New("the module exports no function _start without parameters and results; build it as a WASI command")
	}
	if start := exports[startExport]; start != nil && hasValues(start) {
		return nil, errors.New("the file is not valid WebAssembly: its start function has parameters or results")
	}

	// An instance reveals the remaining faults, such as other imports.
	defer p.memory.reset()
	instance, err := p.instantiate(ctx, wazero.NewModuleConfig())
	if err != nil {
		return nil, fmt.Errorf("an import or a segment of the module is invalid: %w", err)
	}
	return p, instance.Close(ctx)
}

func hasValues(f api.FunctionDefinition) bool { return len(f.ParamTypes())+len(f.ResultTypes()) > 0 }

func (p *program) instantiate(ctx context.Context, config wazero.ModuleConfig) (api.Module, error) {
	return p.runtime.InstantiateModule(experimental.WithMemoryAllocator(ctx, &p.memory), p.module, config.WithName("").WithStartFunctions())
}

// firstLine omits the stack trace of err, and shortens names that the module chose.
func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return fmt.Sprintf("%.300s", line)
}

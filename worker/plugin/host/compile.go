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
	"github.com/tetratelabs/wazero/sys"
)

const header = "\x00asm\x01\x00\x00\x00"

// program is a compiled module.
type program struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
	memory  memory
}

// compile returns an error that names the cause unless binary is a WASI command within the limits. It runs no code of the module.
func compile(binary []byte) (*program, error) {
	if !bytes.HasPrefix(binary, []byte(header)) {
		return nil, errors.New("the file is not WebAssembly; build a module for WASI preview 1")
	}
	binary, err := bound(binary)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	p := &program{runtime: wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithCloseOnContextDone(true).WithDebugInfoEnabled(false))}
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
	if start := p.module.ExportedFunctions()["_start"]; start == nil || len(start.ParamTypes())+len(start.ResultTypes()) > 0 {
		return nil, errors.New("the module exports no function _start without parameters and results; build it as a WASI command")
	}

	// An instance reveals the remaining faults, such as other imports. With an ended context, a start function returns at once.
	cancel()
	defer p.memory.reset()
	instance, err := p.instantiate(ctx, wazero.NewModuleConfig())
	if err == nil {
		return p, instance.Close(ctx)
	}
	if _, stopped := errors.AsType[*sys.ExitError](err); stopped {
		return p, nil
	}
	return nil, fmt.Errorf("an import or a segment of the module is invalid: %w", err)
}

func (p *program) instantiate(ctx context.Context, config wazero.ModuleConfig) (api.Module, error) {
	return p.runtime.InstantiateModule(experimental.WithMemoryAllocator(ctx, &p.memory), p.module, config.WithName("").WithStartFunctions())
}

// firstLine omits the stack trace of err, and shortens names that the module chose.
func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return fmt.Sprintf("%.300s", line)
}

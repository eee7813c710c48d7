package solo

import (
	"bytes"
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/urn"
)

// noSandbox is the integrations.Runtime of a store that starts no processes. It accepts what begins like a module, and all hooks fail.
type noSandbox struct{}

func (noSandbox) Compile(_ context.Context, _ urn.ID, module []byte) error {
	if !bytes.HasPrefix(module, []byte("\x00asm")) {
		return fault.New(fault.ValidationFailed, "%s is not a WebAssembly module", integrations.ModuleFile)
	}
	return nil
}

func (noSandbox) RunBefore(context.Context, *integrations.Row, urn.ID, []byte) ([]byte, error) {
	return nil, integrations.Failure("no-sandbox")
}

func (noSandbox) CountFailure(urn.ID) {}

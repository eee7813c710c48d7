package blob

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
)

// A restore writes the chunks to the backend of the new node, which may differ from the recorded one.
var (
	_ = op.NewGuard(Ops, audit.Begin, moveBackend)
	_ = op.NewGuard(Ops, audit.BeginCopy, func(tx *op.Tx, in audit.BeginCopyInput) error { return moveBackend(tx, in.BeginInput) })
)

func moveBackend(tx *op.Tx, in audit.BeginInput) error {
	if in.FileBackend != "" {
		backends.Put(tx.Tx, &backend{in.FileBackend})
	}
	return nil
}

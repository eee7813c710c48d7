package blob

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
)

// MoveBackendOfCopy is MoveBackend for a copy of a cluster.
func MoveBackendOfCopy(tx *op.Tx, in audit.BeginCopyInput) error {
	return MoveBackend(tx, in.BeginInput)
}

// MoveBackend records the backend of the new node, to which a restore has written the chunks.
func MoveBackend(tx *op.Tx, in audit.BeginInput) error {
	if in.FileBackend != "" {
		backends.Put(tx.Tx, &backend{in.FileBackend})
	}
	return nil
}

package secrets

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Changed is called after the handler of a command that stored a secret. before is nil for a new one.
	Changed func(tx *op.Tx, before, after *Row) error
	// PolicyChanged is called when the policy of a classification has changed.
	PolicyChanged func(tx *op.Tx)
	// RotationOf returns the rotation of a secret in the newest state, or nil.
	RotationOf func(v state.View, s *Row) *RotationStatus
}

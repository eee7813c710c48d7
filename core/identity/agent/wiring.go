package agent

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// CreateBranch creates a branch with the checks of environment.create, and returns its ID.
	CreateBranch func(tx *op.Tx, name string) (urn.ID, error)
	// DiscardUnusedBranch discards a branch unless it has been used.
	DiscardUnusedBranch func(tx *op.Tx, id urn.ID)
}

package notifications

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// PlanDigest is called in the transaction that creates a notification for a digest (created is true), or that changes the preferences of
	// a principal. It may write at most eight keys.
	PlanDigest func(tx *op.Tx, principal urn.ID, created bool)
}

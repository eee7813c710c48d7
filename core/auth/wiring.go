package auth

import (
	"github.com/weir-store/weir/core/op"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// RemoveProviders is called by RevokeAll after the last principal, from feature.BoundedRevocations. It removes some
	// identity providers, and reports whether none is left.
	RemoveProviders func(tx *op.Tx) (done bool)
}

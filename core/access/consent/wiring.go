package consent

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Accepted reports whether the caller has a level on a target by more than an offer.
	Accepted func(v *op.View, need op.Level, target op.Target) bool
	// Joined reports whether a principal has an accepted membership in an organization.
	Joined func(v state.View, org, principal urn.ID, at state.Time) bool
}

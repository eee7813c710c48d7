package relation

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// GivesAccess reports whether a group has access that its members share. Each function is charged, so a further one needs a feature
	// level.
	GivesAccess []func(v state.View, group urn.ID) bool
}

package apikey

import (
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// PluginScopes returns the operations that a plugin was granted, or false unless it is active.
	PluginScopes func(v state.View, plugin urn.ID) ([]keyscope.Scope, bool)
}

package integrations

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Written is called after each write of the row of a plugin.
	Written func(tx *op.Tx, p *Row)
	// HasWriteLevel reports whether the caller has the level write on an object. The rights of the organization's owners do not count.
	HasWriteLevel func(v *op.View, object urn.ID) bool
	// IsEventType reports whether the pattern of an after-hook can match an event.
	IsEventType func(pattern string) bool
	// YankOf returns the withdrawal of a version of a listing, or nil.
	YankOf func(v state.View, listing urn.ID, version string) *Yank
}

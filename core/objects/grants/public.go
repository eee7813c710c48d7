package grants

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// IsPublished is tenancy.Wiring.PublishedByData. The object and its target may be deleted, since a restore would
// publish them again.
func IsPublished(v state.View, h *objects.Header) bool {
	for held := range Of(v, h) {
		if held.IsToScope() && tenancy.PublicOf(v, held.Receivers[0].ID) != nil {
			return true
		}
	}

	target, ok := Target(v, h)

	return ok && tenancy.IsPublished(v, target)
}

// HasObjects is tenancy.Wiring.HasGranted. A grant whose build has not ended may have objects.
func HasObjects(v state.View, scope urn.ID) bool {
	for p := range Policies(v, "") {
		state.Charge(v, state.RecordWork)
		for i := range p.Declarations {
			if p.Declarations[i].ScopeID == scope && (isBuilding(v, p.Type) || hasUnpurged(v, scope, p.Type)) {
				return true
			}
		}
	}

	return false
}

func hasUnpurged(v state.View, scope urn.ID, typ string) bool {
	var work state.Leftovers
	for id := range Objects(v, scope, typ) {
		work.Charge(v, state.RecordWork)
		if h, ok := objects.Find(v, id); ok && h.ErasedAt == 0 {
			return true
		}
	}

	return false
}

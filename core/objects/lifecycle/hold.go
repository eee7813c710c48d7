package lifecycle

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Holds are the legal holds in force, as far as they protect objects. The times of a hold select only audit entries.
type Holds struct {
	all                     bool
	targets, owners, scopes []urn.ID
	// parents are the objects that have a held file.
	parents []urn.ID
}

// LoadHolds reads the holds. The result is valid for one state.
func LoadHolds(v state.View) *Holds {
	all := &Holds{}
	add := func(to *[]urn.ID, id urn.ID) {
		if id != "" {
			*to = append(*to, id)
		}
	}
	for h := range audit.HoldsInForce(v) {
		state.Charge(v, state.RecordWork)
		all.all = all.all || h.TargetID+h.ActorID+h.ScopeID == ""
		add(&all.targets, h.TargetID)
		add(&all.owners, h.ActorID)
		if _, ok := tenancy.Find(v, h.ScopeID); ok {
			all.scopes = append(all.scopes, h.ScopeID)
		}
		if target, ok := objects.Find(v, h.TargetID); ok {
			add(&all.parents, target.ParentID)
		}
	}
	return all
}

// Protect reports whether a hold prevents the purge of an object. The header of a file must come from objects.Find.
func (all *Holds) Protect(h *objects.Header) bool {
	return all.all || slices.Contains(all.targets, h.ID) || slices.Contains(all.targets, h.ParentID) || slices.Contains(all.parents, h.ID) ||
		slices.Contains(all.owners, h.OwnerID) ||
		slices.ContainsFunc(all.scopes, func(id urn.ID) bool { return tenancy.SameScope(id, h.OrgID) || tenancy.SameScope(id, h.HomeID) })
}

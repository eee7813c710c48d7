package relation

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
)

// edgeWork is the price of a relationship and the principal at its end.
const edgeWork = 2 * state.RecordWork

// SearchWork charges one search upwards from a principal. Others create these relationships, so they must not use up its budget.
type SearchWork struct {
	// repeated is set for a search that repeats an earlier one to follow offers too.
	repeated  bool
	leftovers state.Leftovers
}

// Visit charges a relationship that the search reads. A relationship to a team remains after the child has left the organization.
func (w *SearchWork) Visit(v state.View, r *Relationship) {
	units := edgeWork + len(r.Metadata)*state.ByteWork/8
	switch {
	case w.repeated, r.OfferedBy != "":
		state.ChargeExempt(v, units)
	case r.OrgID != "", r.Lifecycle != identity.Active:
		w.leftovers.Charge(v, units)
	default:
		state.Charge(v, units)
	}
}

func (w *SearchWork) charge(v state.View, units int) {
	if w.repeated {
		state.ChargeExempt(v, units)
	} else {
		state.Charge(v, units)
	}
}

package references

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.Declare(objects.Ops, op.Additions{
	Entity: op.EntityObject,
	Find: func(s *op.AdditionSearch, id urn.ID) bool {
		return Preview{Counts: func(h *objects.Header) bool { return h.CreatedBy != s.Creator }}.Cascades(s.View(), id)
	},
	Reason: fault.Reason("added-referrers", "objects of another principal refer to the object, and would be deleted with it; delete the object, or use the mode overwrite"),
})

// Preview selects the referrers that matter to a caller before a deletion. The zero value selects all that the caller can read.
type Preview struct {
	// Counts narrows them, and may be nil.
	Counts func(h *objects.Header) bool
	// Hidden includes those that the caller cannot read.
	Hidden bool
}

// Cascades reports whether the deletion of an object cascades to a selected referrer. It examines only the first referrers, since
// the others must not use up the caller's budget.
func (p Preview) Cascades(v *op.View, id urn.ID) (found bool) {
	if !inUse(v.Now) {
		return false
	}
	target, ok := objects.Find(v.Now, id)
	if !ok || !takesPart(target) {
		return false
	}
	reader := v.WithPublicIn(op.AnyScope).WithoutOffers()
	state.AsExempt(v.Now, func() {
		for _, r := range state.Take(byTarget.Under(v.Now, id, contract.Cascade), appliedSearch) {
			h, declared := r.binding(v.Now, target, contract.Cascade)
			found = len(declared) > 0 && (p.Counts == nil || p.Counts(h)) && (p.Hidden || isVisible(reader, h, declared))
			if found {
				return
			}
		}
	})
	return found
}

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
	Entity: op.EntityObject, Find: hasReferrersOfOthers,
	Reason: fault.Reason("added-referrers", "objects of another principal refer to the object, and would be deleted with it; delete the object, or use the mode overwrite"),
})

// hasReferrersOfOthers reports whether a cascade would delete an object that another principal has created, and that the caller can
// read. It examines only the first referrers, since the others must not use up the caller's budget.
func hasReferrersOfOthers(s *op.AdditionSearch, id urn.ID) (found bool) {
	if !inUse(s.Tx) {
		return false
	}
	target, ok := objects.Find(s.Tx, id)
	if !ok || !takesPart(target) {
		return false
	}
	v := s.View().WithPublicIn(op.AnyScope).WithoutOffers()
	state.AsExempt(s.Tx, func() {
		for _, r := range state.Take(byTarget.Under(s.Tx, id, contract.Cascade), appliedSearch) {
			h, declared := r.binding(s.Tx, target, contract.Cascade)
			if found = len(declared) > 0 && h.CreatedBy != s.Creator && isVisible(v, h, declared); found {
				return
			}
		}
	})
	return found
}

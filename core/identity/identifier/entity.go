package identifier

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The history of the identifiers of a principal. It uses the principal's id, so that
// digests of identifiers do not appear in the audit trail.
var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		all, had := identifiersOf(v, id)
		if !had {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: Entity, Ended: len(all) == 0, State: all, Content: all}, true
	},
	Rights: func(_ state.View, id urn.ID) (see, revert []op.Right) {
		administer := op.Right{Permission: op.Administer}
		return []op.Right{{Target: op.Principal(id), Level: op.Own}, administer}, []op.Right{administer}
	},
	Revert: revert,
})

var noneAdded = fault.Reason("it has no identifier that it had not then", "no identifier was added since then")

var wasReplaced = fault.Reason("identifier-replaced", "the user's address was changed, and a rollback never returns the previous one; set it with user.update")

// revert removes the identifiers that the principal did not have at the earlier revision.
// Identifiers that it has lost since then are not restored, because another user may have
// them now. So it refuses to remove an address that has replaced one, which would leave the user without any.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	var lost []*binding
	for b := range byPrincipal.Under(tx, string(id)) {
		if was, had := bindings.Get(past, b.key()); !b.Released && (!had || was.Released) {
			lost = append(lost, b)
		}
	}
	if len(lost) == 0 {
		return op.NothingToRevert(noneAdded)
	}
	if feature.ReplacedAddresses.Enabled(tx) && hasLost(tx, id, past) {
		return fault.New(fault.PreconditionFailed, "%s", wasReplaced)
	}
	for _, b := range lost {
		b.Released = true
		bindings.Put(tx.Tx, b)
	}
	return nil
}

// hasLost reports whether a principal had an identifier at an earlier revision that it no longer has.
func hasLost(v state.View, id urn.ID, past state.View) bool {
	return state.Any(byPrincipal.Under(v, string(id)), func(b *binding) bool {
		was, had := bindings.Get(past, b.key())
		return b.Released && had && !was.Released
	})
}

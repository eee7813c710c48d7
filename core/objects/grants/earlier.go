package grants

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// No check has seen the values from before a reference, so any user can have stored any ID. An object inherits only by
// a value that a write would have accepted. Otherwise a stranger's object could appear below any target.

// Admits reports whether a write would have accepted an earlier value of the reference with inherit.
type Admits func(walk *backfill.Walk, h *objects.Header, target urn.ID) bool

// Reference returns the reference with inherit of a type, if it has one.
func Reference(v state.View, typ string) (*contract.Declared, bool) {
	for _, d := range contract.ReferencesOf(v, typ, "") {
		if d.Inherits() {
			return &d, true
		}
	}

	return nil, false
}

// lacksTarget reports whether a result names a target that the row has never had.
func (r *row) lacksTarget(d *Declaration, result *Result) bool {
	if !d.Inherits() || len(result.IDs) == 0 {
		return false
	}

	_, has := r.entryOf(d.Name).receiver(result.IDs[0])

	return !has
}

// ownerCouldSet reports whether the owner of an object could set its reference with inherit to a target now.
func ownerCouldSet(tx *op.Tx, h *objects.Header, id urn.ID) bool {
	reference, ok := Reference(tx, h.Type)
	if !ok {
		return false
	}

	owner := tx.View().WithPublicIn(op.AnyScope)
	owner.Caller = op.Caller{ID: h.OwnerID}
	owner.IgnoresBlocks = true

	target, ok := reference.Target(owner, id, h.OrgID)
	if !ok || !h.Accepted(tx, tx.Time()) {
		return false
	}

	return !reference.Owned || (target.OwnerID == h.OwnerID && target.Accepted(tx, tx.Time()))
}

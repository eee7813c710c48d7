package grants

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/objects/change"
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

// lacksTarget reports whether a result names a target that the row has not admitted.
func (r *row) lacksTarget(d *Declaration, result *Result) bool {
	if !d.Inherits() || len(result.IDs) == 0 {
		return false
	}

	e := r.entryOf(d.Name)
	_, has := e.receiver(result.IDs[0])

	return !has || !e.Holds
}

// withAdmitted returns a copy of the row that admits its target, if the results for an earlier version have admitted
// the same one. A write that keeps a value does not search the history for its author.
func (r *row) withAdmitted(p *Policy, earlier []Result) *row {
	return r.edited(func(e *entry, to *Receiver) {
		for i, d := range p.Declarations {
			if d.Inherits() && e.Name == d.Name && earlier[i].Holds && slices.Contains(earlier[i].IDs, to.ID) {
				e.Holds = true
			}
		}
	})
}

// admitsTarget reports whether a change may store a target that the row lacks. The check of references has verified
// only one that a write adds, and not one that it keeps or that a rollback restores.
func admitsTarget(tx *op.Tx, c *objects.Mutation, o *outcome) bool {
	h := c.After
	isAdded := len(o.Added) > 0
	if isAdded && c.Path != change.Rollback {
		return true
	}

	return couldSet(tx, h.OwnerID, h, o.IDs[0]) || (isAdded && couldSet(tx, tx.Caller.ID, h, o.IDs[0]))
}

// couldSet reports whether a principal could set the reference with inherit of an object to a target now. The target
// may be deleted, since the same rollback can restore it.
func couldSet(tx *op.Tx, principal urn.ID, h *objects.Header, id urn.ID) bool {
	state.Charge(tx, 4*state.RecordWork)
	reference, declared := Reference(tx, h.Type)
	target, exists := objects.Find(tx, id)
	if !declared || !exists {
		return false
	}

	isOnlyOffered := principal == h.OwnerID && !h.Accepted(tx, tx.Time())
	if isOnlyOffered || !reference.MeetsOwned(tx, tx.Time(), principal, h, target) {
		return false
	}

	read := op.Request{
		Principal: principal, Action: "read", Need: op.Read, Target: op.Object(id), Time: tx.Time(),
		PublicIn: op.AnyScope, AsActive: id, Brief: true,
	}

	return tx.View().Authorizer.Decide(tx, read).Allowed
}

package environments

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// The objects of an environment use the storage of its organization. So the owners of the organization list and discard all its
// environments, but get no access to them.

// oversees reports whether the caller has the role owner in an organization, which may be empty, and the call can reach it.
func oversees(v *op.View, id urn.ID) bool {
	return owned.OwnsOrg(v, id) && org.IsOwner(v.Now, id, v.Caller.ID, v.Time)
}

// shownTo is shown without the texts that only members can read, unless the caller is one.
func (e *Environment) shownTo(v *op.View) Environment {
	item := *e
	if !(owned.Record{ScopeID: e.ScopeID}).Allows(v, owned.ScopeRole) {
		item.Description, item.Metadata, item.Snapshots = "", canon.OrEmptyObject(nil), nil
	}
	return item.shown()
}

// findDiscardable returns an environment that the caller can discard, and reports whether it can only as an owner of the organization. Agents
// lack this right, because their user could not undo the discard.
func findDiscardable(tx *op.Tx, id urn.ID) (e *Environment, overseen bool, err error) {
	v := tx.View()
	if feature.Oversight.Enabled(tx) && tx.Caller.Agent == nil {
		state.ChargeIfVisible(tx, func() bool {
			e = state.OrZero(Find(tx, id))
			overseen = oversees(v, e.OrgID) && !store.Manages(v, e)
			return overseen
		})
	}
	if overseen {
		err = e.checkRulesForOwner(tx)
		return e, true, err
	}
	e, err = store.FindManaged(v, ActionDiscard, id)
	return e, false, err
}

// checkRulesForOwner returns an error if a rule denies an owner of the organization the discard. The rules on the scope of the environment
// do not apply if all are its own, since its members must not lock out the owners.
func (e *Environment) checkRulesForOwner(tx *op.Tx) error {
	if err := tx.RequireLevel(ActionDiscard, op.Own, op.Scope(e.OrgID)); err != nil {
		return err
	}
	for _, r := range rules.BoundRules(tx, rules.TargetScope, string(e.ScopeID)) {
		if r.ScopeID == nil || *r.ScopeID != e.ScopeID {
			return tx.CheckRules(ActionDiscard, op.Scope(e.ScopeID))
		}
	}
	return nil
}

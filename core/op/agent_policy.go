package op

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// This file is the stage of the pipeline that applies the setting agents of organizations to the records around their
// objects: scopes, memberships, shares, stages and environments. Like the freeze, it judges a command by its audit
// records, so a command that becomes Delegable is covered without code of its own. Objects are refused earlier, by the
// access decision and by the first check of their write path.

// checkAgentRecords returns an error if an audit record, from the given one on, is about a change that an organization
// does not allow the calling agent.
func (tx *Tx) checkAgentRecords(first int) error {
	if tx.Caller.Agent == nil {
		return nil
	}

	for i := first; i < len(tx.records); i++ {
		r := &tx.records[i]
		if !r.isChangeByCaller() || r.Entity == EntityObject {
			continue
		}

		place := Scope(r.ScopeID) // unlike the organization, it shows a branch
		if r.ScopeID == "" {
			place = tx.placeOfRecord(r)
		}

		if f := tx.agentRefusal(place); f != nil {
			return &AccessDenied{Fault: f, Action: r.Action, Target: place, Decision: Decision{Visible: true}}
		}
	}

	return nil
}

func (r *Record) isChangeByCaller() bool {
	return !r.Denied && r.By == nil && !r.ByCluster && r.Action != "read" && r.Action != ActionAccessCheck
}

// checkAgentChange returns a fault unless the organization of an entity lets the caller change it.
func (tx *Tx) checkAgentChange(e *Entity, id urn.ID) *fault.Fault {
	if tx.Caller.Agent == nil {
		return nil
	}

	if branch := tx.branchOf(e, id); branch != "" {
		return tx.agentRefusal(Scope(branch))
	}

	return tx.agentRefusal(tx.placeOf(e, id))
}

// branchOf returns the scope of the branch that an entity other than an object belongs to; empty if there is none.
func (tx *Tx) branchOf(e *Entity, id urn.ID) urn.ID {
	if e.Name == EntityObject {
		return ""
	}

	if k, _ := e.Load(tx, id); k.ScopeID.IsBranch() {
		return k.ScopeID
	}

	return ""
}

func (tx *Tx) agentRefusal(place Target) *fault.Fault {
	if place.ID != "" && place.Entity != EntityScope && place.Entity != EntityObject {
		place = tx.placeOfTarget(place)
	}

	if place.ID == "" {
		return nil
	}

	return state.Wired[Wiring](tx).AgentRefusal(tx, place)
}

// isRefusedToAgent predicts for a probe whether the stage would refuse a command on a record.
func isRefusedToAgent(tx *Tx, o *Operation, id urn.ID) bool {
	if o.Kind != KindCommand || tx.Caller.Agent == nil || id == "" || urn.IsValid(id, urn.PrefixObject) {
		return false
	}

	if urn.IsValid(id, urn.PrefixOrg, urn.PrefixScope) {
		return tx.agentRefusal(Scope(id)) != nil
	}

	e, ok := tx.Catalog.EntityByPrefix(id)

	return ok && tx.checkAgentChange(e, id) != nil
}

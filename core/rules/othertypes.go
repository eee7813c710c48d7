package rules

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Terms are the conditions of a rule that does not control access.
type Terms struct {
	RuleID     urn.ID
	Conditions op.JSON
}

// TermsFor returns the rules of a non-access type that apply to a request, because they are bound
// to the given scope or to another target of the request. If no such rules exist, it reads only a
// single small row.
func TermsFor(v state.View, kind string, r *Request, scope urn.ID) []Terms {
	if loadCounts(v).Others == 0 {
		return nil
	}
	var found []Terms
	known := map[urn.ID]bool{}
	bindingsOf := r.targets()
	for _, t := range append(bindingsOf[:], target{TargetScope, string(scope)}) {
		if t.id == "" {
			continue
		}
		for _, b := range othersOn(v, t) {
			if b.rule.belongsToObject() && r.isRecovery(v) {
				continue
			}

			if b.rule.Type == kind && !known[b.RuleID] {
				found, known[b.RuleID] = append(found, Terms{b.RuleID, b.rule.Body.Other}), true
			}
		}
	}
	return found
}

// boundRule is an active binding with its rule.
type boundRule struct {
	*Binding
	rule *row
}

// othersKey is the question of othersOn.
type othersKey target

// othersOn returns the active rules on a target that do not control access, in the order of their bindings. Calls share the result.
func othersOn(v state.View, t target) []boundRule {
	found := state.OncePerCommand(v, othersKey(t), func(v state.View) (found []boundRule) {
		state.Charge(v, state.RecordWork)
		var ended state.Leftovers
		for b := range BindingsOf(v, t.kind, t.id) {
			var r *row
			if b.Lifecycle == Active {
				r, _ = find(v, b.RuleID)
			}
			switch {
			case r == nil || r.Lifecycle != Active:
				ended.Charge(v, 2*state.RecordWork)
			case controlsAccess(r.Type):
				state.Charge(v, state.RecordWork+r.work())
			default:
				state.Charge(v, state.RecordWork+r.work())
				found = append(found, boundRule{b, r})
			}
		}
		return found
	})
	state.Charge(v, len(found)*2*state.StepWork)
	return found
}

// CountBindings counts the bindings from before feature level 2 when the level is raised, so that ending one of them does not reduce the
// count of the others.
func CountBindings(tx *op.Tx, _ system.RaiseLevelInput) error {
	if !feature.RateLimits.Enabled(tx) {
		return nil
	}
	others := uint64(0)
	for b := range state.ChargeLeftovers(tx, bindings.Under(tx)) { // the bindings of tenants must not prevent this
		if r, ok := find(tx, b.RuleID); ok && b.Lifecycle == Active && !controlsAccess(r.Type) {
			others++
		}
	}
	updateCounts(tx, func(t *counts) { t.Others = others })
	return nil
}

package rules

import (
	"iter"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// TypeOf returns the type of a rule, or "" if the rule does not exist.
func TypeOf(v state.View, id urn.ID) string {
	return state.OrZero(find(v, id)).Type
}

// BoundRules returns the active access rules that are bound to a target.
func BoundRules(v state.View, targetType, targetID string) []Rule {
	var found []Rule
	for _, id := range loadTargetRules(v, target{targetType, targetID}).Rules {
		if r, ok := find(v, id); ok && r.Lifecycle == Active {
			state.Charge(v, r.work())
			found = append(found, r.shown())
		}
	}
	return found
}

// BindingsOf returns all bindings of rules to a target, including those that have ended, in order of
// creation.
func BindingsOf(v state.View, targetType, targetID string) iter.Seq[*Binding] {
	return byTarget.Under(v, targetType, targetID)
}

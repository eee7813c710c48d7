package rules

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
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
	bindingsOf := r.targets()
	for _, t := range append(bindingsOf[:], target{TargetScope, string(scope)}) {
		if t.id == "" {
			continue
		}
		byTarget.Open(v, state.Range{Prefix: state.Key(key.RuleBindingTarget, t.kind, t.id)}).Each(func(b *Binding) bool {
			rule, ok := find(v, b.RuleID)
			known := slices.ContainsFunc(found, func(x Terms) bool { return x.RuleID == b.RuleID })
			if ok && !known && b.Lifecycle == Active && rule.Lifecycle == Active && rule.Type == kind {
				found = append(found, Terms{rule.ID, rule.Body.Other})
			}
			return true
		})
	}
	return found
}

// Bindings from before feature level 2 were not counted. They are counted when the level is raised,
// so that ending one of them does not reduce the count of the others.
var _ = op.NewGuard(Ops, system.RaiseLevel, func(tx *op.Tx, _ system.RaiseLevelInput) error {
	if system.LevelOf(tx) < 2 {
		return nil
	}
	others := uint64(0)
	for b := range bindings.Under(tx) {
		if r, ok := find(tx, b.RuleID); ok && b.Lifecycle == Active && !controlsAccess(r.Type) {
			others++
		}
	}
	updateCounts(tx, func(t *counts) { t.Others = others })
	return nil
})

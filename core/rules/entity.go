package rules

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Rules and bindings can be rolled back.
var (
	_ = op.NewRowEntity(Ops, op.RowEntity[row]{Name: Entity, Prefixes: []string{urn.PrefixRule}, Find: find, State: knownRule, RowRights: ruleRights, Revert: revertRule})
	_ = op.NewRowEntity(Ops, op.RowEntity[Binding]{Name: EntityBinding, Prefixes: []string{urn.PrefixBinding}, Find: findBinding, State: knownBinding, RowRights: bindingRights, Revert: revertBinding})
)

// ruleContent is the part of a rule that a rollback restores.
type ruleContent struct {
	Effect     string  `json:"effect"`
	Priority   int64   `json:"priority"`
	Conditions op.JSON `json:"conditions"`
	Lifecycle  string  `json:"lifecycle"`
	Hides      bool    `json:"hides,omitempty"`
	Limits     bool    `json:"limits,omitempty"`
	CallsOnly  bool    `json:"calls_only,omitempty"`
	WholeOrg   bool    `json:"whole_org,omitempty"`
	ModelKey   string  `json:"model_key,omitempty"`
	Message    string  `json:"message,omitempty"`
}

func knownRule(_ state.View, r *row) op.EntityState {
	return op.EntityState{
		ScopeID: r.ScopeID, Version: r.Changes, Ended: r.Lifecycle == Archived, State: r.shown(),
		Content: ruleContent{
			r.Body.Effect, r.Body.Priority, r.Body.conditions(), r.Lifecycle,
			len(r.Body.Hide) > 0, r.Body.Quota != nil, r.Body.CallsOnly, r.Body.WholeOrg, r.ModelKey, r.Body.Message,
		},
	}
}

func ruleRights(_ state.View, r *row) (see, revert []op.Right) {
	revert = []op.Right{{Permission: op.Administer}}
	if right, ok := r.homeRight(); ok {
		revert = append(revert, right)
	}
	return append(slices.Clone(revert), op.Right{Permission: op.ReadAudit}), revert
}

func revertRule(tx *op.Tx, r, was *row) error {
	if was == nil {
		// The creation of the rule is rolled back: archive it. The rule that it replaced may need the key again.
		ended := *r
		ended.ModelKey = ""
		was, ended.Lifecycle = &ended, Archived
	}
	same := was.Body.equal(&r.Body) && was.ModelKey == r.ModelKey
	switch {
	case same && was.Lifecycle == r.Lifecycle:
		return op.NothingToRevert("the rule is as it was")
	case r.Lifecycle == Archived && was.Lifecycle == Archived && !was.Body.equal(&r.Body):
		return notActive()
	}
	if !same {
		if err := r.checkChangeEffect(tx); err != nil {
			return err
		}
	}
	before := *r
	if err := r.setModelKey(tx, was.ModelKey); err != nil {
		return err
	}

	r.Body, r.Lifecycle = was.Body, was.Lifecycle
	if !same {
		r.append(tx, "rolled back")
	}
	return r.put(tx, &before)
}

// bindingContent is the part of a binding that a rollback restores.
type bindingContent struct {
	Lifecycle string `json:"lifecycle"`
}

func knownBinding(v state.View, b *Binding) op.EntityState {
	scope := state.OrZero(find(v, b.RuleID)).ScopeID
	if b.TargetType == TargetScope {
		scope = urn.ID(b.TargetID)
	}
	return op.EntityState{
		ScopeID: scope, Version: b.Version, Ended: b.Lifecycle == Archived, State: b,
		Content: bindingContent{b.Lifecycle},
	}
}

func bindingRights(v state.View, b *Binding) (see, revert []op.Right) {
	if r, ok := find(v, b.RuleID); ok {
		return ruleRights(v, r)
	}
	return nil, nil
}

func revertBinding(tx *op.Tx, b, was *Binding) error {
	active := was != nil && was.Lifecycle == Active
	if active == (b.Lifecycle == Active) {
		return op.NothingToRevert("the binding is as it was")
	}
	r, ok := find(tx, b.RuleID)
	if !ok || (active && r.Lifecycle != Active) {
		return notActive()
	}
	if err := r.checkChangeEffect(tx); err != nil {
		return err
	}
	return b.setActive(tx, r, active)
}

// checkChangeEffect applies the rules that deny rule_change to a rollback that changes a rule or its bindings.
func (r *row) checkChangeEffect(tx *op.Tx) error {
	right, _ := r.homeRight()
	if tx.Caller.Holds(op.Administer) { // as in checkAuthority, the rules of the home do not bind it
		right = op.Right{}
	}
	return tx.View().CheckEffect("rule_change", op.None, right.Target)
}

// A rule and its bindings belong to the organization of its home. The rules of the cluster have none.
var (
	_ = op.Declare(Ops, op.Freezing{Entity: Entity, Place: homeOfRule, Allows: op.IfAdministrator})
	_ = op.Declare(Ops, op.Freezing{Entity: EntityBinding, Place: homeOfBinding, Allows: op.IfAdministrator})
)

func homeOfRule(v state.View, id urn.ID) op.Target {
	right, _ := state.OrZero(find(v, id)).homeRight()
	return right.Target
}

func homeOfBinding(v state.View, id urn.ID) op.Target {
	return homeOfRule(v, state.OrZero(findBinding(v, id)).RuleID)
}

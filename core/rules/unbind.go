package rules

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// UnbindInput names a rule and a target.
type UnbindInput struct {
	ID         urn.ID `json:"id" op:"path,id=rul" doc:"the rule ID"`
	TargetType string `json:"target_type" op:"required,query,enum=scope|principal|object_type|object|environment|connector" doc:"the type of the target"`
	TargetID   string `json:"target_id" op:"required,query,compared=object_type,takesid,min=1,max=128" doc:"the ID of the target"`
}

// Unbind removes a rule from a target. If it is not bound, nothing changes. Cluster administrators
// can always unbind a rule, even if a rule denies it.
var Unbind = op.NewCommand(Ops, op.Spec[UnbindInput, op.Nothing]{
	Name:     "unbind",
	Summary:  "Unbind a rule from a target, effective immediately on every node.",
	Schema:   2,
	Route:    "DELETE /v1/rules/{id}/bindings",
	Cost:     op.Free, // see rule.archive
	Access:   op.Anyone("rule_change").BeyondRules(op.Administer),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed},
	Example:  UnbindInput{ID: exampleID, TargetType: TargetObjectType, TargetID: "invoice"},
	Undo:     op.Reversible("rule.bind"),
	Validate: func(in *UnbindInput) *fault.Fault { return target{in.TargetType, in.TargetID}.check() },
	Frozen: op.Only(op.ByOperator.ForHolders(op.Administer), byOrgOwner, func(tx *op.Tx, in UnbindInput) bool {
		return mayEndWhileFrozen(tx, in.ID)
	}),
}, func(tx *op.Tx, in UnbindInput) (op.Nothing, error) {
	none := op.Nothing{}
	r, err := findEndable(tx, in.ID, "rule_change")
	if err != nil {
		return none, err
	}
	from := target{in.TargetType, in.TargetID}
	b, ok := bound(tx, r.ID, from)
	if !ok || b.Lifecycle != Active || !from.inOrg(tx.View()) {
		return none, nil
	}
	before := *b
	if err := b.setActive(tx, r, false); err != nil {
		return none, err
	}
	b.record(tx, r, &before)
	return none, nil
})

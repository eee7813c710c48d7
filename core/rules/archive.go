package rules

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// RuleInput names a rule.
type RuleInput struct {
	ID       urn.ID `json:"id" op:"path,id=rul" doc:"the rule ID"`
	Findings bool   `json:"findings,omitempty" op:"query,only=get" doc:"also return why the rule has no effect, or less than it appears to have"`
}

// Archive archives a rule and ends all its bindings. Cluster administrators can always archive a
// rule, even if a rule denies it, so no rule can lock everyone out.
var Archive = op.NewCommand(Ops, op.Spec[RuleInput, Rule]{
	Name:    "archive",
	Summary: "Archive a rule and all its bindings, effective immediately on every node.",
	Route:   "POST /v1/rules/{id}/archive",
	Cost:    op.Free, // otherwise, two rate limit rules could prevent each other's removal
	Access:  op.Anyone("lifecycle_change").BeyondRules(op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: RuleInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("a rollback, which also restores its bindings"),
	Frozen: op.Only(op.ByOperator.ForHolders(op.Administer), byOrgOwner, func(tx *op.Tx, in RuleInput) bool {
		return mayEndWhileFrozen(tx, in.ID)
	}),
}, func(tx *op.Tx, in RuleInput) (Rule, error) {
	r, err := findEndable(tx, in.ID, "lifecycle_change")
	if err != nil || r.Lifecycle == Archived {
		return r.orNone(), err
	}
	if err := r.archive(tx); err != nil {
		return Rule{}, err
	}
	return r.output(tx), nil
})

func (r *row) archive(tx *op.Tx) error {
	before := *r
	r.Lifecycle = Archived
	if err := r.put(tx, &before); err != nil {
		return err
	}
	r.record(tx, "lifecycle_change", &before)
	return nil
}

func (r *row) orNone() Rule {
	if r == nil {
		return Rule{}
	}
	return r.shown()
}

package rules

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// BindInput names a rule and a target.
type BindInput struct {
	ID         urn.ID `json:"id" op:"path,id=rul" doc:"the rule ID"`
	TargetType string `json:"target_type" op:"required,enum=scope|principal|object_type|object|environment|connector" doc:"the type of the target: access through a scope, actions of a principal, objects of a type, a single object, the objects in an environment, or requests that name an environment or a connector"`
	TargetID   string `json:"target_id" op:"required,compared=object_type,takesid,min=1,max=128" doc:"the ID of the target; for object_type, the type"`
	op.Strictness
}

// Target is a target of a rule.
type Target struct {
	TargetType string `json:"target_type" op:"required,enum=scope|principal|object_type|object|environment|connector" doc:"the type of the target, as in rule.bind"`
	TargetID   string `json:"target_id" op:"required,compared=object_type,takesid,min=1,max=128" doc:"the ID of the target; for object_type, the type"`
}

func (t Target) target() target { return target{t.TargetType, t.TargetID} }

// Bind applies a rule to a target. It requires the right to change the rule, and a target within
// the rule's home.
var Bind = op.NewCommand(Ops, op.Spec[BindInput, Binding]{
	Name:     "bind",
	Summary:  "Bind a rule to a scope, principal, object type, object, environment or connector, effective immediately on every node.",
	Route:    "POST /v1/rules/{id}/bindings",
	Status:   201,
	Access:   op.Anyone("rule_change"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.ValidationFailed, fault.LimitExceeded},
	Example:  BindInput{ID: exampleID, TargetType: TargetObjectType, TargetID: "invoice"},
	Result:   exampleBinding,
	Undo:     op.Reversible("rule.unbind"),
	Relief:   true,
	Options:  []op.Option{op.WithCheck(checkBindable), op.Rationed},
	Validate: func(in *BindInput) *fault.Fault { return target{in.TargetType, in.TargetID}.check() },
	Explain:  func(out *Binding) { out.Warning = objects.WildcardWarning(out.TargetID) },
	Frozen:   op.ByOperator.ForHolders(op.Administer),
}, bind)

func bind(tx *op.Tx, in BindInput) (Binding, error) {
	r, err := findManaged(tx, in.ID, "rule_change")
	if err != nil {
		return Binding{}, err
	}

	to := target{in.TargetType, in.TargetID}
	if f := r.checkTarget(tx.View(), to); f != nil {
		return Binding{}, f
	}

	if r.Lifecycle != Active {
		return Binding{}, notActive()
	}

	b, known := bound(tx, r.ID, to)
	if known && b.Lifecycle == Active {
		return *b, nil
	}

	var before *Binding
	if known {
		was := *b
		before = &was
	} else {
		b = &Binding{ID: tx.NewID(urn.PrefixBinding), RuleID: r.ID, TargetType: to.kind, TargetID: to.id}
	}

	if err := b.setActive(tx, r, true); err != nil {
		return Binding{}, err
	}

	b.record(tx, r, before)
	return *b, nil
}

// bindAll binds a new rule to the targets of rule.create, with the checks of rule.bind.
func (r *row) bindAll(tx *op.Tx, targets []Target) error {
	if len(targets) == 0 {
		return nil
	}

	if d := op.Ungranted(&tx.Caller, Bind.Operation); d != nil {
		return &op.AccessDenied{Fault: d.Fault(op.None), Action: Bind.Action, Decision: *d}
	}

	for i, t := range targets {
		state.Charge(tx, 4*state.RecordWork)
		in := BindInput{ID: r.ID, TargetType: t.TargetType, TargetID: t.TargetID}
		_, err := bind(tx, in)
		if err == nil {
			err = tx.RunCallbacks(Bind.Operation, in)
		}

		if err != nil {
			return op.AtItem(err, "targets", i)
		}
	}

	return nil
}

// atTarget moves a fault to an item of targets.
func atTarget(f *fault.Fault, i int) *fault.Fault {
	moved, _ := fault.Of(op.AtItem(f, "targets", i))

	return moved
}

// checkBindable returns an error unless the caller can bind a rule to some target.
func checkBindable(tx *op.Tx, id urn.ID) error {
	r, err := findManaged(tx, id, "rule_change")
	if err == nil && r.Lifecycle != Active {
		return notActive()
	}
	return err
}

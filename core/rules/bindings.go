package rules

import (
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// BindingsInput names a rule.
type BindingsInput struct {
	ID         urn.ID `json:"id" op:"path,id=rul" doc:"the rule ID"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"whether to list only active bindings; default true"`
	op.Paging
}

// Bindings lists the targets of a rule, ordered by type and ID.
var Bindings = op.NewQuery(Ops, op.Spec[BindingsInput, op.Page[Binding]]{
	Name:    "bindings",
	Summary: "List the targets that a rule is bound to.",
	Route:   "GET /v1/rules/{id}/bindings",
	Access:  op.Anyone("read"),
	Example: BindingsInput{ID: exampleID},
	Result:  op.NewPage([]Binding{exampleBinding}, ""),
	Cursor:  []string{urn.PrefixBinding},
}, func(v *op.View, in BindingsInput) (op.Page[Binding], error) {
	r, err := findReadable(v, in.ID)
	if err != nil {
		return op.Page[Binding]{}, err
	}
	within := state.Range{Prefix: state.Key(key.RuleBindingRule, r.ID)}
	if last, ok := findBinding(v, urn.ID(in.Cursor)); ok {
		within.After = state.Key(key.RuleBindingRule, r.ID, last.TargetType, last.TargetID, last.ID)
	}
	return page(byRule.Scan(v, within), in.Paging, func(b *Binding) (Binding, bool) { return b.effective(v, r, in.ActiveOnly) }), nil
})

// TargetInput identifies a target.
type TargetInput struct {
	TargetType string `json:"target_type" op:"required,query,enum=scope|principal|object_type|object|environment|connector" doc:"the type of the target"`
	TargetID   string `json:"target_id" op:"required,query,compared=object_type,min=1,max=128" doc:"the ID of the target"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"whether to list only active bindings; default true"`
	op.Paging
}

// TargetBindings lists the rules that are bound to a target and that the caller may read, in the
// order in which they were first bound.
var TargetBindings = op.NewQuery(Ops, op.Spec[TargetInput, op.Page[Binding]]{
	Name:     "target_bindings",
	Summary:  "List the rules that are bound to a scope, principal, object type, object, environment or connector, and that you can read.",
	Route:    "GET /v1/rules/bindings",
	Access:   op.Anyone("list"),
	Faults:   []fault.Code{fault.InvalidCursor, fault.ValidationFailed},
	Example:  TargetInput{TargetType: TargetObjectType, TargetID: "invoice"},
	Result:   op.NewPage([]Binding{exampleBinding}, ""),
	Validate: func(in *TargetInput) *fault.Fault { return target{in.TargetType, in.TargetID}.check() },
	Cursor:   []string{urn.PrefixBinding},
}, func(v *op.View, in TargetInput) (op.Page[Binding], error) {
	found := byTarget.After(v, urn.ID(in.Cursor), in.TargetType, in.TargetID)
	return page(found, in.Paging, func(b *Binding) (Binding, bool) {
		r, ok := find(v, b.RuleID)
		if !ok || !r.readable(v) {
			return Binding{}, false
		}
		return b.effective(v, r, in.ActiveOnly)
	}), nil
})

// effective returns the binding with its effective lifecycle, and whether to list it. A binding
// ends with its rule.
func (b *Binding) effective(v *op.View, r *row, activeOnly *bool) (Binding, bool) {
	shown := *b
	if r.Lifecycle != Active {
		shown.Lifecycle = Archived
	}
	return shown, (shown.Lifecycle == Active || activeOnly != nil && !*activeOnly) && target{b.TargetType, b.TargetID}.inOrg(v)
}

func page(found iter.Seq[*Binding], p op.Paging, show func(b *Binding) (Binding, bool)) op.Page[Binding] {
	return op.PageOf(found, p, show)
}

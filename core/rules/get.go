package rules

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Get returns a rule to its administrators and to auditors.
var Get = op.NewQuery(Ops, op.Spec[RuleInput, Rule]{
	Name:    "get",
	Schema:  2,
	Summary: "Show a rule.",
	Route:   "GET /v1/rules/{id}",
	Access:  op.Anyone("read"),
	Example: RuleInput{ID: exampleID},
	Result:  example,
}, func(v *op.View, in RuleInput) (Rule, error) {
	r, err := findReadable(v, in.ID)
	if err != nil {
		return Rule{}, err
	}

	out := r.output(v)
	if in.Findings {
		out.SetFindings(state.Wired[Wiring](v).Examine(v)(r.ID))
	}

	return out, nil
})

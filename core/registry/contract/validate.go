package contract

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
)

// Trial selects the schemas that a query validates against.
type Trial struct {
	Type    string   `json:"type" op:"path,compared=object_type,min=1,max=128" doc:"the object type"`
	Schema  op.Value `json:"schema,omitempty" op:"max=256KiB" doc:"a JSON Schema to use instead of the stored contracts"`
	Formats string   `json:"formats,omitempty" op:"enum=assert|annotate" doc:"whether the keyword format is checked; by default as in the stored contract, or assert"`
	Edition uint64   `json:"edition,omitempty" op:"min=1,max=2" doc:"the rules by which the schemas are read; by default as in the stored contract, and for another schema the newest"`

	Renamed map[string]string `json:"renamed,omitzero" op:"schema=3" doc:"entries of renamed to use instead of the stored ones"`
}

// schemas returns the schema of the input, or else the stored schemas of the cluster and of the call's organization.
func (in *Trial) schemas(v *op.View) ([]Schema, *fault.Fault) {
	if in.Edition > FirstEdition {
		if f := system.CheckLevel(v.Now, "edition 2", feature.ContractEditions.Level()); f != nil {
			return nil, f
		}
	}

	stored := Applying(v, in.Type, OrgOfCall(v))
	if len(in.Schema) > 0 {
		slices.Reverse(stored) // the call's own contract decides first, as in set
		s := NewSchema(in.Schema, in.Formats, cmp.Or(in.Edition, defaultEdition(v.Now, in.Schema, stored...)))
		return []Schema{s}, op.UseIn[Validator](v).Compile(s, op.TurnOf(v))
	}

	var all []Schema
	for _, c := range stored {
		s := c.schema()
		s.Edition = cmp.Or(in.Edition, s.Edition)
		if in.Formats != "" {
			s.AssertFormats = in.Formats == FormatsAssert
		}
		if in.Edition != 0 { // the schema may not compile in another edition
			if f := op.UseIn[Validator](v).Compile(s, op.TurnOf(v)); f != nil {
				return nil, f
			}
		}
		all = append(all, s)
	}

	if all == nil {
		return nil, fault.New(fault.NotFound, "this type has no active contract; send a schema, or name the organization of the contract in the header Weir-Org")
	}

	return all, nil
}

// violations returns the first MaxErrors distinct violations of all schemas.
func violations(val Validator, schemas []Schema, data []byte, budget *Budget) ([]fault.Item, *fault.Fault) {
	parsed, f := canon.Parse(data)
	if f != nil {
		return nil, f
	}
	all := []fault.Item{}
	for _, s := range schemas {
		errors, f := val.Validate(s, parsed, budget)
		if f != nil {
			return nil, f
		}
		for _, e := range errors {
			if len(all) < MaxErrors && !slices.Contains(all, e) {
				all = append(all, e)
			}
		}
	}
	return all, nil
}

// ValidateInput is a value to validate.
type ValidateInput struct {
	Trial
	Data op.Value `json:"data" op:"required,max=256KiB" doc:"any JSON value"`
}

// Violation is one way in which data does not satisfy a schema.
type Violation struct {
	Pointer string `json:"pointer" doc:"JSON Pointer to the value, beginning with /data"`
	Code    string `json:"code" doc:"the keyword of the schema"`
	Detail  string `json:"detail" doc:"what the schema expects"`
}

func shown(errors []fault.Item) []Violation {
	return slicesx.Map(errors, func(e fault.Item) Violation { return Violation{e.Pointer, e.Code, e.Detail} })
}

// Validation is the verdict on a value.
type Validation struct {
	Valid  bool        `json:"valid" doc:"whether the data satisfies the schemas, whatever their mode"`
	Errors []Violation `json:"errors" doc:"at most 50 violations"`
}

var exampleErrors = []Violation{{"/data/total", "type", "must be of type integer"}}

// Validate validates a value without storing it.
var Validate = op.NewQuery(Ops, op.Spec[ValidateInput, Validation]{
	Name:    "validate",
	Summary: "Validate data against the contracts of a type, or against a schema, without storing it.",
	Route:   "POST /v1/contracts/{type}/validate",
	Access:  Readable("read"),
	Faults:  []fault.Code{fault.NotFound, fault.ValidationFailed, fault.EvaluationLimit},
	Example: ValidateInput{Trial{Type: example.Type}, op.Value(`{"total":"12"}`)},
	Result:  Validation{Errors: exampleErrors},
	Cost:    5,
	Schema:  3,
	Options: []op.Option{op.ManyNames},
	Needs:   Needs,
}, func(v *op.View, in ValidateInput) (Validation, error) {
	schemas, f := in.schemas(v)
	if f != nil {
		return Validation{}, f
	}
	renamed, f := in.renamedFields(v)
	if f != nil {
		return Validation{}, f
	}

	budget := &Budget{Turn: op.TurnOf(v)}
	errors, f := violations(op.UseIn[Validator](v), schemas, in.Data, budget)
	if f != nil {
		return Validation{}, f
	}

	conflicts, f := in.conflicts(v, renamed, in.Data, nil, budget)
	if f != nil {
		return Validation{}, f
	}

	errors = withConflicts(errors, conflicts)

	return Validation{Valid: len(errors) == 0, Errors: shown(errors)}, nil
})

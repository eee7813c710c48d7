package contract

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
)

// maskedValidator is a Validator whose violations name no hidden path. Its verdicts are unchanged.
type maskedValidator struct {
	Validator
	mask *redaction.Mask
}

// validatorFor returns the validator of the node for a reader with a mask, which may be nil.
func validatorFor(v *op.View, mask *redaction.Mask) Validator {
	if mask == nil {
		return op.UseIn[Validator](v)
	}
	return maskedValidator{op.UseIn[Validator](v), mask}
}

// Validate reports that hidden content fails only if nothing else does.
func (m maskedValidator) Validate(s Schema, data canon.Value, budget *Budget) ([]fault.Item, *fault.Fault) {
	errors, f := m.Validator.Validate(s, data, budget)
	if len(errors) == 0 {
		return errors, f
	}
	errors = slices.DeleteFunc(errors, func(e fault.Item) bool { return m.mask.Hides(strings.TrimPrefix(e.Pointer, "/data")) })
	for i := range errors {
		if e := &errors[i]; e.Code == "dependentRequired" || e.Code == "dependencies" {
			e.Detail = "is required together with another member" // which may be hidden
		}
	}
	if len(errors) == 0 {
		errors = append(errors, fault.Item{Pointer: "/data", Code: "redacted", Detail: "has an invalid field that is hidden from you; ask a principal that reads all of it"})
	}
	return errors, f
}

package naming

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ValidateInput contains the text to check.
type ValidateInput struct {
	ID           string  `json:"id" op:"required" doc:"any text"`
	ExpectedType *string `json:"expected_type,omitempty" doc:"the required prefix; any prefix when absent or null"`
}

// ValidateOutput contains the result.
type ValidateOutput struct {
	Valid bool `json:"valid" doc:"whether the text is a valid ID, with the expected prefix if specified"`
}

// Validate reports whether a text is an ID. It never returns an error for an invalid text.
var Validate = op.NewQuery(Ops, op.Spec[ValidateInput, ValidateOutput]{
	Name:    "validate",
	Summary: "Check whether a text is a valid ID, optionally of a given type.",
	Route:   "POST /v1/ids/validate",
	Access:  op.Anyone("read"),
	Example: ValidateInput{ID: exampleID},
	Result:  ValidateOutput{Valid: true},
}, func(_ *op.View, in ValidateInput) (ValidateOutput, error) {
	if in.ExpectedType != nil {
		return ValidateOutput{urn.IsValid(urn.ID(in.ID), *in.ExpectedType)}, nil
	}
	return ValidateOutput{urn.IsValid(urn.ID(in.ID))}, nil
})

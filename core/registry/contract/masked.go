package contract

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
)

// codeRedacted is the code of the violation that replaces all violations of hidden fields.
const codeRedacted = "redacted"

// maskedValidator is a Validator whose violations name no hidden path. Its verdicts are unchanged.
type maskedValidator struct {
	Validator
	// hides takes a JSON Pointer into the content.
	hides func(pointer string) bool
}

// validatorFor returns the validator of the node for a reader with a mask, which may be nil.
func validatorFor(v *op.View, mask *redaction.Mask) Validator {
	if mask == nil {
		return op.UseIn[Validator](v)
	}
	return maskedValidator{op.UseIn[Validator](v), mask.Hides}
}

// limitedToPatch returns a validator for a caller that may not read the object. It names only the paths in the patch that the caller
// has sent, which may be empty. The names of stored members are content too.
func limitedToPatch(val Validator, r *op.Rehearsal, patch op.Text) (Validator, error) {
	text, err := patch.Open(r)
	if err != nil {
		return nil, err
	}
	sent, _ := canon.Parse(canon.OrEmptyObject(text)) // the decoder has accepted it
	return maskedValidator{val, func(pointer string) bool { return !hasPath(sent, pointer) }}, nil
}

// hasPath reports whether a merge patch names the value at a JSON Pointer, or replaces one around it.
func hasPath(patch canon.Value, pointer string) bool {
	for _, token := range strings.Split(pointer, "/")[1:] {
		if patch.Kind != canon.Object {
			return true
		}
		var ok bool
		if patch, ok = patch.Get(canon.PointerName(token)); !ok {
			return false
		}
	}
	return true
}

// Validate reports that hidden content fails only if nothing else does.
func (m maskedValidator) Validate(s Schema, data canon.Value, budget *Budget) ([]fault.Item, *fault.Fault) {
	errors, f := m.Validator.Validate(s, data, budget)
	if len(errors) == 0 {
		return errors, f
	}
	errors = slices.DeleteFunc(errors, func(e fault.Item) bool { return m.hides(strings.TrimPrefix(e.Pointer, "/data")) })
	for i := range errors {
		if e := &errors[i]; e.Code == "dependentRequired" || e.Code == "dependencies" {
			e.Detail = "is required together with another field" // which may be hidden
		}
	}
	if len(errors) == 0 {
		const detail = "has an invalid field that is hidden from you; ask a principal that reads all of it"
		errors = append(errors, fault.Item{Pointer: "/data", Code: codeRedacted, Detail: detail})
	}

	return errors, f
}

// redactedValidator is a Validator for data to which a mask was applied. It drops the violations that the mask itself
// can cause, in hidden values and in the lists and objects around them.
type redactedValidator struct {
	Validator
	mask *redaction.Mask
}

// Validate implements Validator.
func (r redactedValidator) Validate(s Schema, data canon.Value, budget *Budget) ([]fault.Item, *fault.Fault) {
	errors, f := r.Validator.Validate(s, data, budget)

	return slices.DeleteFunc(errors, r.mayBeCausedByMask), f
}

func (r redactedValidator) mayBeCausedByMask(e fault.Item) bool {
	if e.Code == codeRedacted {
		return true
	}

	var names []string
	for _, token := range strings.Split(e.Pointer, "/")[2:] {
		if strings.Trim(token, "0123456789") != "" {
			names = append(names, canon.PointerName(token))
		}
	}

	// A mask changes neither the type nor the presence of a value that it shows.
	return e.Code != "type" && e.Code != "required" && e.Code != "additionalProperties" && r.mask.Affects(names)
}

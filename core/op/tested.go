package op

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
)

// The audit trail has each change, but a command can also answer without one: by an error, in a dry run, or for equal
// data. Where such an answer depends on content, a strict read policy records it as a read.

// TestsContent marks a command whose errors can depend on the content of the objects that its input names.
func TestsContent(o *Operation) { o.TestsContent = true }

// WithTested is TestsContent for a command whose output can also depend on objects that it has not changed. tested
// returns them by their IDs, by the IDs of their audit entries, or else by their types.
func WithTested[In, Out any](tested func(in In, out Out) []Target) Option {
	return func(o *Operation) {
		requireType[In](o, o.Input)
		requireType[Out](o, o.Output)
		o.TestsContent = true
		o.tested = func(in, out any) []Target { return tested(in.(In), out.(Out)) }
	}
}

// TestedBy returns the result of the function of WithTested; nil if the command has none.
func TestedBy(o *Operation, in any, output JSON) ([]Target, error) {
	if o.tested == nil {
		return nil, nil
	}

	out, err := decodeOutput(o, output)
	if err != nil {
		return nil, err
	}

	return o.tested(in, out.Interface()), nil
}

// NamedObjects returns the objects that an input names, in the form of WithTested. It ignores content.
func NamedObjects(shape *Shape, input canon.Value) (named []Target) {
	if shape.Form == FormArray {
		for _, item := range input.Elems {
			named = append(named, NamedObjects(shape.Elem, item)...)
		}
		return named
	}

	if id := urn.ID(input.Text); urn.IsValid(id, urn.PrefixObject, urn.PrefixAudit) {
		return []Target{Object(id)}
	}

	for _, m := range input.Members {
		switch f, known := shape.Field(m.Name); {
		case !known || f.Content:
		case f.Names == "object_type":
			named = append(named, NewObject(m.Value.Text))
		case slices.Contains(f.Prefixes, urn.PrefixObject) && m.Value.Kind == canon.String:
			id, _ := parseID(m.Value.Text, f.Prefixes) // it may lack its prefix
			named = append(named, Object(id))
		default:
			named = append(named, NamedObjects(f.Shape, m.Value)...)
		}
	}

	return named
}

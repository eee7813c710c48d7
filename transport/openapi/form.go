package openapi

import (
	"slices"

	"github.com/weir-store/weir/core/op"
)

// describeForm adds the extensions of an operation that generated forms need. x-order lists the members of the input as they
// were declared, because the members of a JSON object have no order.
func describeForm(d object, o *op.Operation) {
	order := []string{}
	for _, f := range o.Input.Fields {
		if !f.Prepared {
			order = append(order, f.Name)
		}
	}
	d["x-order"] = order
	if why := o.Undo.Why(); why != "" {
		d["x-final"] = why
	}
	if o.Secret || op.Discloses(o) {
		d["x-secret"] = true
	}
}

// describeField adds the extensions of a member of an input.
func describeField(d object, f *op.Field) {
	if len(f.Prefixes) > 0 {
		d["x-prefixes"] = slices.Clone(f.Prefixes)
	}
	if f.Patch {
		d["x-clearable"] = true
	}
	if f.Personal {
		d["x-personal"] = true
	}
}

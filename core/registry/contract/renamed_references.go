package contract

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/state"
)

// Declare returns a reference of the contract with the renames that apply to it.
func (c *Contract) Declare(v state.View, r ObjectReference) Declared {
	return Declared{ContractID: c.ID, ObjectReference: r, Aliases: RenamedFields(v, c.Type).Aliases(r.Names)}
}

// In returns the values of the reference at all paths of its field. One that an earlier path has is not repeated.
func (d *Declared) In(data canon.Value) []Occurrence {
	all := d.ObjectReference.In(data)
	for _, names := range d.Aliases {
		known := map[string]bool{}
		for _, o := range all {
			known[string(o.Value.Append(nil))] = true
		}

		more := appendOccurrences(nil, Occurrence{Pointer: "/data", Value: data}, names)
		all = append(all, slices.DeleteFunc(more, func(o Occurrence) bool {
			return known[string(o.Value.Append(nil))]
		})...)
	}

	return all
}

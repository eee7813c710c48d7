package contract

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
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

// Paths returns all paths at which In finds values.
func (d *Declared) Paths() []string {
	paths := []string{d.Path}
	for _, names := range d.Aliases {
		paths = append(paths, datapath.Data+"."+datapath.Portable.Format(datapath.Of(names...)))
	}

	return paths
}

// DeclaredPath returns the path that the reference had in the version Since. Together they identify it in its contract.
func (r *ObjectReference) DeclaredPath() string { return cmp.Or(r.FirstPath, r.Path) }

// predecessors returns, for each of the next references, the current one that it continues. For a new one, that has
// only its path and Since.
func (c *Contract) predecessors(next []ObjectReference, renames []rename.Fields) []ObjectReference {
	ended := slices.DeleteFunc(slices.Clone(c.References), func(was ObjectReference) bool {
		return slices.ContainsFunc(next, was.declaresAlike)
	})

	return slicesx.Map(next, func(r ObjectReference) ObjectReference {
		if was, ok := slicesx.Find(c.References, r.declaresAlike); ok {
			return was
		}

		for i, was := range ended {
			isSameField := func(renamed rename.Fields) bool { return renamed.Of(was.Names).Has(r.Names) }
			if was.Type == r.Type && was.OnDelete == r.OnDelete && slices.ContainsFunc(renames, isSameField) {
				ended = slices.Delete(ended, i, i+1)

				return was
			}
		}

		return ObjectReference{Path: r.Path, Since: c.Version + 1}
	})
}

// succeed gives a reference the identity of its predecessor.
func (r *ObjectReference) succeed(was ObjectReference) {
	r.Since = was.Since
	if first := was.DeclaredPath(); first != r.Path {
		r.FirstPath = first
	}
}

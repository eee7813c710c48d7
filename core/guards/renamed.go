package guards

import (
	"fmt"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
)

// renamedFields returns the renamed fields of a type, if the caller may read its contract.
func renamedFields(v *op.View, typ string) rename.Fields {
	if !mayReadModel(v, contract.Entity, "") {
		return nil
	}

	return contract.RenamedFields(v, typ)
}

// hasRenamed reports whether a guard for a path covers a known field under another name.
func (f *fields) hasRenamed(path datapath.Path) bool {
	return slices.ContainsFunc(redaction.Covered(f.renamed, path)[1:], f.has)
}

// current returns the path under which the field at a path is known. That is the same one, unless it was renamed.
func (f *fields) current(names []string) []string {
	for _, path := range f.renamed.Of(names) {
		if f.has(datapath.Of(path...)) {
			return path
		}
	}

	return names
}

// ofRemovedEntries returns a finding for each entry of renamed that a call of contract.set has removed.
func ofRemovedEntries(removed map[string]string) (found []finding) {
	const format = "%s and %s are no longer one field, which widens access: a guard covers only the path that it " +
		"names, also in earlier versions"

	for _, from := range slices.Sorted(maps.Keys(removed)) {
		found = append(found, finding{
			Code: "renamed-removed", Pointer: "/renamed", Detail: fmt.Sprintf(format, from, removed[from]),
			Fix: "add the entry again, unless each rule for one of these paths also names the other",
		})
	}

	return found
}

// ofRenamed returns a finding for each new path that the schema does not declare, and that is not renamed in turn. A
// misspelt one leaves the real field without its guards.
func ofRenamed(v *op.View, c *contract.Contract) (found []finding) {
	if c.Renamed == nil {
		return nil
	}

	f := fieldsUnder(v, c)
	f.renamed = nil

	for _, from := range slices.Sorted(maps.Keys(c.Renamed)) {
		path, _ := datapath.Portable.Parse(c.Renamed[from])
		old, _ := datapath.Portable.Parse(from)
		if f.isMeant(c.RenamedFields.Of(path[1:].Names()), old[1:].Names()) {
			continue
		}

		found = append(found, f.check([]datapath.Path{path[1:]}, "/renamed/"+canon.Pointer(from))...)
	}

	return found
}

// ofOldPaths returns a finding for each new entry whose old path is unknown, and resembles a field of the previous
// version. A misspelt one leaves the new field without the guards of that field.
func ofOldPaths(v *op.View, c *contract.Contract) (found []finding) {
	previous, ok := contract.FindVersion(v, c.ID, c.Version-1)
	if !ok || c.Renamed == nil {
		return nil
	}

	f := declaredFields(v, c.Type, []*contract.Contract{previous})
	for _, from := range slices.Sorted(maps.Keys(c.Renamed)) {
		old, _ := datapath.Portable.Parse(from)
		if previous.Renamed[from] != "" || f.has(old[1:]) {
			continue
		}

		if meant, ok := f.correct(old[1:].Names()); ok && !c.RenamedFields.Of(old[1:].Names()).Has(meant) {
			found = append(found, f.undeclared(old[1:], "/renamed/"+canon.Pointer(from), "write "+spellNames(meant))...)
		}
	}

	return found
}

// isMeant reports whether one of the paths of a field is known, apart from an old one.
func (f *fields) isMeant(paths rename.Field, old rename.Path) bool {
	return slices.ContainsFunc(paths, func(path rename.Path) bool {
		return !slices.Equal(path, old) && f.has(datapath.Of(path...))
	})
}

// ofConflicts returns a finding if an existing object has different values at two paths of a field.
func ofConflicts(v *op.View, c *contract.Contract) []finding {
	if c.RenamedFields == nil {
		return nil
	}

	for h, data := range existingObjects(v, c) {
		if errors := contract.Conflicts(v, c.RenamedFields, data, v.Mask(h.ID)); errors != nil {
			return []finding{{
				Code: "renamed-conflict", Pointer: "/renamed",
				Detail: fmt.Sprintf("existing objects such as %s have different values at two paths of a field", h.ID),
				Fix:    "find them with contract.check and remove one value, since other changes of them are refused",
			}}
		}
	}

	return nil
}

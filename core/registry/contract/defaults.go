package contract

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// MaxData is the size in bytes that the data of an object can have with their defaults.
const MaxData = 256 << 10

// The codes of Validator.CheckDefaults.
const (
	// DefaultUnused is for a default that no create applies.
	DefaultUnused = "unused"
	// DefaultInvalid is for a default that violates the schema of its property.
	DefaultInvalid = "invalid"
)

// TooLargeWithDefaults returns the fault for data that exceed a limit once they have their defaults.
func TooLargeWithDefaults() *fault.Fault {
	return fault.New(fault.PayloadTooLarge,
		"with the defaults of their contract, the data exceed the size, the depth or the fields of an object; send less")
}

// CheckDefaults is Validator.CheckDefaults for the schema of the contract.
func (c *Contract) CheckDefaults(val Validator, budget *Budget) []fault.Item {
	return val.CheckDefaults(c.schema(), budget)
}

// HasDefaults is the objects.Check.Applies of AddDefaults.
func HasDefaults(v state.View, typ string, org urn.ID) bool {
	return withDefaults(v, typ, "") != nil || (org != "" && withDefaults(v, typ, org) != nil)
}

// withDefaults returns the contract of an organization or of the cluster if it fills fields; nil otherwise.
func withDefaults(v state.View, typ string, org urn.ID) *Contract {
	if c, ok := contracts.Peek(v, keyOf(org, typ)); ok && c.Status == Active && c.Defaults {
		return c
	}

	return nil
}

// AddDefaults fills the absent fields of a new object.
func AddDefaults(tx *op.Tx, change *objects.Mutation) error {
	d := DefaultsOf(tx, change.After.Type, change.After.OrgID)
	if d == nil {
		return nil
	}

	return change.AddDefaults(tx, d)
}

// DefaultsOf returns the defaults for the objects of a type in an organization, which may be empty; nil if there are
// none. The cluster's defaults take precedence.
func DefaultsOf(v state.View, typ string, org urn.ID) *objects.Defaults {
	var f filler
	var about []string

	for _, owner := range slices.Compact([]urn.ID{"", org}) {
		c := withDefaults(v, typ, owner)
		if c == nil {
			continue
		}

		f.schemas = append(f.schemas, c.schema())
		about = append(about, string(c.ID), strconv.FormatUint(c.Version, 10))
		if owner != "" {
			f.hasOrg = true
			f.cascades = cascadePaths(v, typ, org)
		}
	}

	if c, ok := contracts.Peek(v, keyOf("", typ)); ok && f.hasOrg && c.Openings() != nil {
		f.openings = c.Openings()
		about = append(about, "openings", strconv.FormatUint(c.Version, 10))
	}

	if f.schemas == nil {
		return nil
	}

	f.renamed = RenamedFields(v, typ)
	for _, field := range f.renamed {
		about = append(about, field.Key())
	}

	return &objects.Defaults{About: append(about, f.cascades.Key()), Fill: f.fill}
}

// cascadePaths returns the paths that the references with on_delete cascade read.
func cascadePaths(v state.View, typ string, org urn.ID) (paths []rename.Path) {
	for _, d := range ReferencesOf(v, typ, org) {
		if d.OnDelete == Cascade {
			paths = append(append(paths, d.Names), d.Aliases...)
		}
	}

	return paths
}

// filler adds the defaults of the contracts of a type.
type filler struct {
	// schemas begin with the cluster's. hasOrg reports that the last one is an organization's.
	schemas []Schema
	hasOrg  bool
	renamed rename.Fields
	// cascades are the paths that the defaults of the organization must not set. Otherwise an admin could delete the
	// private objects of its members, by deleting the target of a default.
	cascades rename.Field
	// openings are the ways of access that the defaults of the organization must not start.
	openings []Opening
}

// fill is objects.Defaults.Fill.
func (f *filler) fill(r *op.Rehearsal, data canon.Value) (canon.Value, error) {
	settled := data // the defaults of the cluster come first, at whichever path of a field they are
	if f.hasOrg && len(f.schemas) > 1 && (f.renamed != nil || f.cascades != nil || f.openings != nil) {
		var err error
		if settled, err = f.fillFrom(r, f.schemas[:1], data, data); err != nil {
			return data, err
		}
	}

	filled, err := f.fillFrom(r, f.schemas, data, settled)
	if err != nil {
		return data, err
	}

	for _, path := range f.cascades {
		if hasValueAt(filled, path) && !hasValueAt(settled, path) {
			return data, fault.Invalid("/data"+redaction.Pointer(datapath.Of(path...)), "is a reference with "+
				"on_delete cascade, which a default of an organization cannot set; send it, or remove the default")
		}
	}

	return filled, f.checkOpened(r, settled, filled).ErrorOrNil()
}

// fillFrom returns data with the defaults of some schemas. A renamed field keeps the paths that it has in settled.
func (f *filler) fillFrom(r *op.Rehearsal, schemas []Schema, data, settled canon.Value) (canon.Value, error) {
	budget := op.Local[Budget](r)
	budget.Turn = op.TurnOf(r.View)

	filled, failure := op.UseIn[Validator](r.View).Fill(schemas, data, budget)
	if failure != nil {
		return data, failure
	}

	for _, field := range f.renamed {
		filled = withOnePath(settled, filled, field, 0)
	}

	return withEqualDefaults(f.renamed, data, settled, filled)
}

func hasValueAt(v canon.Value, path rename.Path) bool { return len(rename.Field{path}.Present(v)) > 0 }

// withOnePath removes the defaults that would give a renamed field a second value. If the caller has sent none, the
// last path with a default keeps it. The paths share their first depth names, which lead to sent and filled.
func withOnePath(sent, filled canon.Value, paths rename.Field, depth int) canon.Value {
	if filled.Kind == canon.Array {
		return mapItems(sent, filled, func(sent, item canon.Value) canon.Value {
			return withOnePath(sent, item, paths, depth)
		})
	}

	name := paths[0][depth]
	if !slices.ContainsFunc(paths, func(path rename.Path) bool { return path[depth] != name }) {
		member, ok := filled.Get(name)
		if !ok {
			return filled
		}

		was, _ := sent.Get(name)

		return filled.With(name, withOnePath(was, member, paths, depth+1))
	}

	hasValue := slices.ContainsFunc(paths, func(path rename.Path) bool { return hasMemberAt(sent, path[depth:]) })
	for _, path := range slices.Backward(paths) {
		if hasValue {
			filled = withoutDefault(sent, filled, path[depth:])
		} else {
			hasValue = hasMemberAt(filled, path[depth:])
		}
	}

	return filled
}

// withoutDefault returns filled without the members at a path that sent lacks.
func withoutDefault(sent, filled canon.Value, path rename.Path) canon.Value {
	if filled.Kind == canon.Array {
		return mapItems(sent, filled, func(sent, item canon.Value) canon.Value { return withoutDefault(sent, item, path) })
	}

	member, isFilled := filled.Get(path[0])
	was, isSent := sent.Get(path[0])

	switch {
	case isFilled && len(path) > 1:
		return filled.With(path[0], withoutDefault(was, member, path[1:]))
	case isFilled && !isSent:
		isDefault := func(m canon.Member) bool { return m.Name == path[0] }
		filled.Members = slices.DeleteFunc(slices.Clone(filled.Members), isDefault)
	}

	return filled
}

// mapItems replaces each item of a filled list. fn also gets the item as it was sent, or null in a default.
func mapItems(sent, filled canon.Value, fn func(sent, item canon.Value) canon.Value) canon.Value {
	filled.Elems = slices.Clone(filled.Elems)
	for i, item := range filled.Elems {
		var was canon.Value
		if i < len(sent.Elems) {
			was = sent.Elems[i]
		}

		filled.Elems[i] = fn(was, item)
	}

	return filled
}

// hasMemberAt reports whether a value has a member at a path, which steps into lists. A member with null counts.
func hasMemberAt(v canon.Value, path rename.Path) bool {
	if len(path) == 0 {
		return true
	}

	if member, ok := v.Get(path[0]); ok {
		return hasMemberAt(member, path[1:])
	}

	return slices.ContainsFunc(v.Elems, func(item canon.Value) bool { return hasMemberAt(item, path) })
}

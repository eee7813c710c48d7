package threeway

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
)

// Change is one version of an object with the data before it. Steps are the paths that it has changed relative to their
// values.
type Change struct {
	Before, After []byte
	Steps         []edit.Step
}

// Reverter reverts changes in the later data of an object. A revert is a merge whose base is the data after the change,
// and whose draft is the data before it.
type Reverter struct {
	Renamed rename.Fields
	// Masks hide the paths that it neither compares nor writes. None is nil.
	Masks []*redaction.Mask
	// OnlyStepped reports whether nothing but steps has led from the value after the change to the live one.
	OnlyStepped func(path []string, after, live *canon.Value) bool
	// Settled has Reverted.Settled of the newer changes. A change of such a path conflicts, whatever its value.
	Settled []ChangedPath
}

// Reverted is the result of a revert. It has no data if it has conflicts, or if it is hidden.
type Reverted struct {
	Data []byte
	// Steps are the inverses that were applied.
	Steps []edit.Step
	// Settled are the paths to which another change has given their earlier value.
	Settled [][]string
	// Conflicts are the paths that have changed since.
	Conflicts [][]string
	// Hidden reports that a path can be reverted only together with hidden values, such as a list.
	Hidden bool
}

// Revert returns the live data without a change.
func (u *Reverter) Revert(c Change, live []byte) Reverted {
	if len(u.Masks)+len(u.Settled)+len(c.Steps) == 0 && bytes.Equal(live, c.After) {
		return Reverted{Data: c.Before}
	}

	var out Reverted
	seen := u.parse(u.Visible(live))
	all := versions{base: u.parse(u.Visible(c.After)), draft: u.parse(u.Visible(c.Before)), original: seen}
	for _, s := range c.Steps {
		if !u.hides(s.Path) {
			u.invert(s, &all, &out)
		}
	}

	var added [][]string
	all.draft = withAddedMaps(nil, all, &added)
	u.findSettled(c, all, &out)
	merged, conflicts := MergeRenamed(u.Renamed, all.base, all.draft, all.original, Original)
	for _, conflict := range conflicts {
		out.Conflicts = append(out.Conflicts, conflict.Path)
	}

	if len(out.Conflicts) > 0 {
		return Reverted{Conflicts: out.Conflicts}
	}

	result := sorted(merged)
	for _, path := range added {
		if found := at(result, path); isMap(found) && len(found.Members) == 0 && !u.hides(path) {
			result = with(result, path, nil)
		}
	}

	if len(u.Masks) > 0 {
		var ok bool
		result, ok = u.keepHidden(nil, u.parse(live), seen, result)
		if !ok {
			return Reverted{Hidden: true}
		}
	}

	out.Data = result.Append(nil)

	return out
}

// Visible returns data without the hidden paths.
func (u *Reverter) Visible(data []byte) []byte {
	for _, mask := range u.Masks {
		data = mask.Omit(data)
	}

	return data
}

// hides reports whether the value at a path can contain hidden content.
func (u *Reverter) hides(path []string) bool {
	return slices.ContainsFunc(u.Masks, func(mask *redaction.Mask) bool { return mask.Affects(path) })
}

func (u *Reverter) parse(data []byte) canon.Value {
	if u.Renamed != nil { // their paths can lead through lists
		value, _ := canon.Parse(data) // content is valid
		return value
	}

	value, _ := canon.ParseObjects(data)

	return value
}

// invert makes the merge apply the inverse of a step to the live value. A value that has not changed since returns as
// it was, so a list keeps its order. If the inverse does not apply, the path conflicts.
func (u *Reverter) invert(s edit.Step, all *versions, out *Reverted) {
	before := at(all.draft, s.Path)
	after := at(all.base, s.Path)
	live := at(all.original, s.Path)

	var own edit.Sum // an undo can have both set and stepped a path
	own.Add(s)
	isStep := own.Explains(s.Path, before, after)

	// An equal value does not suffice for a step: a counter that was reset can have reached it again.
	isUnchanged := Equal(after, live) && (!isStep || u.OnlyStepped(s.Path, after, live))
	if isUnchanged || Equal(before, after) {
		out.Steps = append(out.Steps, s.Inverse())
		return
	}

	result, applies := s.Inverse().Apply(live)
	if !applies || !isStep || !u.OnlyStepped(s.Path, after, live) {
		out.Conflicts = append(out.Conflicts, s.Path)
		all.draft = with(all.draft, s.Path, after)

		return
	}

	applied, changes := edit.StepBetween(s.Path, live, result)
	if changes {
		out.Steps = append(out.Steps, applied)
	}

	if len(valuesOf(applied)) < len(valuesOf(s)) { // another change has inserted or removed some of them
		out.Settled = append(out.Settled, s.Path)
	}

	all.base = with(all.base, s.Path, live)
	all.draft = with(all.draft, s.Path, result)
}

// withAddedMaps returns the draft with an empty map wherever the change has added one that still exists. The merge then
// removes only the members of the change, and keeps later ones. added gets the paths, the deepest first.
func withAddedMaps(path []string, all versions, added *[][]string) canon.Value {
	var maps []canon.Member
	for _, m := range all.base.Members {
		before := member(all.draft, m.Name)
		live := member(all.original, m.Name)
		if m.Value.Kind != canon.Object || !isMap(live) || (before != nil && !isMap(before)) {
			continue
		}

		inner := append(slices.Clip(path), m.Name)
		value := withAddedMaps(inner, versions{m.Value, orNull(before), *live}, added)
		maps = append(maps, canon.Member{Name: m.Name, Value: value})
		if before == nil {
			*added = append(*added, inner)
		}
	}

	return canon.MergeShallow(all.draft, canon.Value{Kind: canon.Object, Members: maps})
}

// keepHidden applies the differences between two visible maps to the whole map. It returns false if that would replace
// a value which can contain hidden content. The answer depends only on the visible maps.
func (u *Reverter) keepHidden(path []string, whole, seen, result canon.Value) (canon.Value, bool) {
	kept := canon.Value{Kind: canon.Object}
	for _, name := range names(whole, result) {
		inner := append(slices.Clip(path), name)
		value := member(whole, name)
		was := member(seen, name)
		is := member(result, name)
		switch {
		case Equal(was, is):
		case isMap(value) && (is == nil || isMap(is)) && u.hides(inner):
			members, ok := u.keepHidden(inner, *value, orNull(was), orNull(is))
			if !ok {
				return kept, false
			}

			value = &members
		case (isMap(was) || isList(was) || isList(is)) && u.hides(inner):
			return kept, false
		default:
			value = is
		}

		if value != nil {
			kept.Members = append(kept.Members, canon.Member{Name: name, Value: *value})
		}
	}

	return sorted(kept), true
}

func isList(v *canon.Value) bool { return v != nil && v.Kind == canon.Array }

// sorted returns a merged map with its members in canonical order.
func sorted(v canon.Value) canon.Value {
	if v.Kind != canon.Object {
		return v
	}

	v.Members = slices.Clone(v.Members)
	for i := range v.Members {
		v.Members[i].Value = sorted(v.Members[i].Value)
	}

	canon.SortMembers(v.Members)

	return v
}

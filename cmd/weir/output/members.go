package output

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
)

// member is a member of the items that a table shows.
type member struct {
	path path
	// kept and optional are the marks ! and ? of op.Tabular.
	kept, optional bool
	// leads is set for the first member, and identifies if it is declared as such: commands name an item by it.
	leads, identifies bool
	// byName is set for an ID that is declared by the column of its names.
	byName bool
}

// essential contains the members without which a row of any type would mislead.
var essential = []string{"name", "status", "lifecycle"}

// membersOf returns the members that specs declare; without any, all members of the items.
func membersOf(items []*value, shape *op.Shape, specs []string) (members []member) {
	if len(specs) == 0 {
		for i, name := range namesIn(items, shape) {
			kept := i == 0 || name == "id" || slices.Contains(essential, name)
			members = append(members, member{path: path{name}, kept: kept, leads: i == 0, byName: i > 0})
		}
		return members
	}
	position := map[string]int{}
	for i, spec := range specs {
		for _, m := range declared(items, shape, spec) {
			m.leads, m.identifies = i == 0, i == 0
			m.kept = m.kept || i == 0 || slices.Contains(essential, m.path.String())
			if at, repeated := position[m.path.String()]; repeated {
				members[at].kept = members[at].kept || m.kept
				continue
			}
			position[m.path.String()] = len(members)
			members = append(members, m)
		}
	}
	return members
}

// declared returns the members that one spec stands for.
func declared(items []*value, shape *op.Shape, spec string) (members []member) {
	var m member
	if name, usual, found := strings.Cut(spec, "!="); found && !strings.Contains(name, "`") {
		m.path = pathOf(name)
		m.kept = slices.ContainsFunc(valuesAt(items, m.path), func(v *value) bool { return v.String() != usual })
		return []member{m}
	}
	spec, m.kept = strings.CutSuffix(spec, "!")
	spec, m.optional = strings.CutSuffix(spec, "?")
	if outer, all := strings.CutSuffix(spec, ".*"); all {
		p := pathOf(outer)
		for _, name := range namesIn(valuesAt(items, p), nil) {
			members = append(members, member{path: append(slices.Clone(p), name)})
		}
		return members
	}
	m.path = pathOf(spec)
	if ids := idsOf(shape, m.path); ids != nil {
		m.path, m.byName = ids, true
	}
	if m.optional && !slices.ContainsFunc(valuesAt(items, m.path), func(v *value) bool { return !isEmpty(v.String()) }) {
		return nil
	}
	return []member{m}
}

func isEmpty(cell string) bool { return slices.Contains([]string{"", "-", "{}", "[]"}, cell) }

// valuesAt returns the values that the items have at a path.
func valuesAt(items []*value, p path) (values []*value) {
	for _, item := range items {
		if v := item.at(p); v != nil {
			values = append(values, v)
		}
	}
	return values
}

// namesIn returns the names of all members of some objects, in the order of their shape, or else of their appearance.
func namesIn(objects []*value, shape *op.Shape) (names []string) {
	seen := map[string]bool{}
	for _, o := range objects {
		for _, name := range o.names {
			if !seen[name] {
				seen[name] = true
				names = append(names, name)
			}
		}
	}
	if shape == nil {
		return names
	}
	position := func(name string) uint {
		return uint(slices.IndexFunc(shape.Fields, func(f *op.Field) bool { return f.Name == name })) // unknown names come last
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(position(a), position(b)) })
	return names
}

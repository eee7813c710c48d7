package threeway

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rename"
)

// MergeRenamed is Merge for a type with some renamed fields. If both sides have touched such a field, all versions get
// it at the same paths first, so that a move and a change of the value are both kept. A field that cannot be moved
// conflicts wherever the sides differ. If there are such fields, the lists of the versions must be parsed.
func MergeRenamed(renamed rename.Fields, base, draft, original canon.Value, winner Side) (canon.Value, []Conflict) {
	all := versions{base, draft, original}
	var contested []Conflict
	for _, f := range outerFirst(renamed) {
		paths := all.reachable(f)
		if !differAt(paths, all.base, all.draft) || !differAt(paths, all.base, all.original) {
			continue
		}

		if slices.EqualFunc(paths, f, slices.Equal) {
			if moved := all.moved(f); moved.keepsValues(all, renamed, f) {
				all = moved
				continue
			}
		}

		for _, path := range paths {
			contested = append(contested, all.settle(path, winner)...)
		}
	}

	merged, conflicts := Merge(all.base, all.draft, all.original, winner)

	return merged, append(conflicts, contested...)
}

// outerFirst orders some fields so that each follows those that contain it. Its longest path is longer than theirs.
func outerFirst(renamed rename.Fields) rename.Fields {
	depth := func(f rename.Field) (longest int) {
		for _, path := range f {
			longest = max(longest, len(path))
		}

		return longest
	}

	return slices.SortedStableFunc(slices.Values(renamed), func(a, b rename.Field) int {
		return cmp.Compare(depth(a), depth(b))
	})
}

// versions are the inputs of a merge.
type versions struct{ base, draft, original canon.Value }

// reachable returns the paths of a field. Each ends early where a version has a value other than a map, such as a list.
func (all versions) reachable(f rename.Field) rename.Field {
	paths := slices.Clone(f)
	for i := range paths {
		for _, v := range [...]canon.Value{all.base, all.draft, all.original} {
			for depth := 1; depth < len(paths[i]); depth++ {
				if v, _ = v.Get(paths[i][depth-1]); v.Kind != canon.Object && v.Kind != canon.Null {
					paths[i] = paths[i][:depth]
				}
			}
		}
	}

	return paths
}

// target returns the paths at which the result has a field. They are the original's paths, with the draft's moves.
func (all versions) target(f rename.Field) rename.Field {
	base := f.Present(all.base)
	draft := f.Present(all.draft)
	original := f.Present(all.original)
	if len(original) == 0 && len(draft) == 0 { // a null must not bring back a path that both sides lack
		return firstWithPaths(firstNull(all.original, f), firstNull(all.draft, f), base, f[:1])
	}

	if len(original) == 0 {
		return draft
	}

	if len(base) == 0 || len(draft) == 0 {
		return original
	}

	merged := slices.DeleteFunc(slices.Clone(f), func(path rename.Path) bool {
		if draft.Has(path) == base.Has(path) {
			return !original.Has(path)
		}

		return !draft.Has(path)
	})

	return firstWithPaths(merged, original)
}

// firstNull returns the first path of a field at which a version has null, if there is one.
func firstNull(v canon.Value, f rename.Field) rename.Field {
	for i, path := range f {
		if found := at(v, path); found != nil && found.Kind == canon.Null {
			return f[i : i+1]
		}
	}

	return nil
}

func firstWithPaths(fields ...rename.Field) rename.Field {
	return fields[slices.IndexFunc(fields, func(f rename.Field) bool { return len(f) > 0 })]
}

// moved returns the versions with a field at the paths of its target.
func (all versions) moved(f rename.Field) versions {
	target := all.target(f)
	next := versions{move(all.base, f, target), move(all.draft, f, target), move(all.original, f, target)}

	for _, path := range f {
		// A null beside the value is not a part of the field, and the draft has not removed it.
		if was := at(all.original, path); !target.Has(path) && was != nil && was.Kind == canon.Null {
			next.original = with(next.original, path, was)
		}

		// If the move has given the base a map, a side without the field must not appear to remove that map.
		for depth := 1; depth < len(path); depth++ {
			if parent := path[:depth]; !isMap(at(all.base, parent)) && isMap(at(next.base, parent)) {
				next.draft = withMap(next.draft, parent)
				next.original = withMap(next.original, parent)
			}
		}
	}

	return next
}

// keepsValues reports whether each version has a single value for a field and its parts, the same as before a move.
func (all versions) keepsValues(before versions, renamed rename.Fields, f rename.Field) bool {
	return !renamed.Differs(before.base, all.base, f[0]) &&
		!renamed.Differs(before.draft, all.draft, f[0]) &&
		!renamed.Differs(before.original, all.original, f[0])
}

// settle gives all versions the winner's value at a path at which the sides differ, and returns that conflict.
func (all *versions) settle(path rename.Path, winner Side) []Conflict {
	c := Conflict{path, at(all.base, path), at(all.draft, path), at(all.original, path)}
	if Equal(c.Draft, c.Original) {
		return nil
	}

	value := c.Original
	if winner == Draft {
		value = c.Draft
	}

	*all = versions{with(all.base, path, value), with(all.draft, path, value), with(all.original, path, value)}

	return []Conflict{c}
}

// move returns a version that has the value of a field at some of its paths, and nothing at the others.
func move(v canon.Value, f, target rename.Field) canon.Value {
	var value *canon.Value
	for _, path := range f {
		if found := at(v, path); found != nil && orNull(value).Kind == canon.Null {
			value = found
		}
	}

	for _, path := range f {
		switch {
		case !target.Has(path):
			v = with(v, path, nil)
		case orNull(at(v, path)).Kind == canon.Null:
			v = with(v, path, value)
		}
	}

	return v
}

func differAt(paths rename.Field, a, b canon.Value) bool {
	return slices.ContainsFunc(paths, func(path rename.Path) bool { return !Equal(at(a, path), at(b, path)) })
}

// at returns the value at a path through maps; nil if there is none.
func at(v canon.Value, path rename.Path) *canon.Value {
	for _, name := range path[:len(path)-1] {
		v, _ = v.Get(name)
	}

	return member(v, path[len(path)-1])
}

// with returns a copy of v with a value at a path, or without one if it is nil. It adds the maps on the way.
func with(v canon.Value, path rename.Path, value *canon.Value) canon.Value {
	if value == nil && at(v, path) == nil {
		return v
	}

	if len(path) > 1 {
		value = new(with(orNull(member(v, path[0])), path[1:], value))
	}

	v = canon.Value{Kind: canon.Object, Members: v.Members}
	if value != nil {
		return v.With(path[0], *value)
	}

	v.Members = slices.DeleteFunc(slices.Clone(v.Members), func(m canon.Member) bool { return m.Name == path[0] })

	return v
}

// withMap returns v with a map at a path, which is empty unless v has one there.
func withMap(v canon.Value, path rename.Path) canon.Value {
	if isMap(at(v, path)) {
		return v
	}

	return with(v, path, &canon.Value{Kind: canon.Object})
}

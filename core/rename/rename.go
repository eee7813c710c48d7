// Package rename treats the paths that a field has had over time as one field. Contracts declare them in renamed, and
// guards use this package to follow them.
//
// An entry works in both directions, and also for all paths below its two. Like the path of a filter, each path steps
// into the lists on its way. Replicas run this code, so its results are part of the feature level.
package rename

import (
	"slices"
	"strconv"
	"strings"
)

// Path is the names of a path below the data.
type Path = []string

// Entry declares that the field at one path has moved to another.
type Entry struct{ Old, New Path }

// Field has all paths of one field. None of them leads into another.
type Field []Path

// Fields are the renamed fields of a type. The paths of a field include those that the renames of its parents give it,
// so no method has to follow a chain. Fields must not be modified.
type Fields []Field

// The limits on the paths of one field, and of all fields of a type.
const (
	MaxPathsOfField = 16
	MaxPaths        = 256
)

// Problem is the reason why entries do not describe fields.
type Problem int

// The results of Group.
const (
	None Problem = iota
	// Nested means that a field would be a part of itself.
	Nested
	TooManyPaths
)

// Group returns the fields that some entries describe. After a problem, it returns the index of an entry that has it.
func Group(entries []Entry) (all Fields, at int, _ Problem) {
	for i, e := range entries {
		if slices.ContainsFunc(all, func(f Field) bool { return f.Has(e.Old) }) {
			continue
		}

		field, problem := follow(entries, e.Old)
		if problem != None {
			return nil, i, problem
		}

		all = append(all, field)
		if all.Size() > MaxPaths {
			return nil, i, TooManyPaths
		}
	}

	return all, 0, None
}

// follow returns all paths to which the entries lead from one.
func follow(entries []Entry, start Path) (Field, Problem) {
	field := Field{start}
	for i := 0; i < len(field); i++ {
		for _, next := range neighbors(entries, field[i]) {
			overlaps := func(known Path) bool { return begins(known, next) || begins(next, known) }

			switch {
			case field.Has(next):
			case slices.ContainsFunc(field, overlaps):
				return nil, Nested
			case len(field) == MaxPathsOfField:
				return nil, TooManyPaths
			default:
				field = append(field, next)
			}
		}
	}

	return field, None
}

// neighbors returns the paths to which a single entry leads from one.
func neighbors(entries []Entry, path Path) (found []Path) {
	for _, e := range entries {
		if begins(path, e.Old) {
			found = append(found, slices.Concat(e.New, path[len(e.Old):]))
		}

		if begins(path, e.New) {
			found = append(found, slices.Concat(e.Old, path[len(e.New):]))
		}
	}

	return found
}

// begins reports whether a path is equal to a prefix, or below it.
func begins(path, prefix Path) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

func isBelow(path, parent Path) bool { return len(path) > len(parent) && begins(path, parent) }

// Has reports whether a path belongs to the field.
func (f Field) Has(path Path) bool {
	return slices.ContainsFunc(f, func(other Path) bool { return slices.Equal(other, path) })
}

// Outermost returns the paths that are not below another one. They can come from several fields.
func (f Field) Outermost() Field {
	return slices.DeleteFunc(slices.Clone(f), func(path Path) bool {
		return slices.ContainsFunc(f, func(parent Path) bool { return isBelow(path, parent) })
	})
}

// Key returns a text that only fields with the same paths share.
func (f Field) Key() string {
	texts := make([]string, len(f))
	for i, path := range f {
		for _, name := range path {
			texts[i] += strconv.Quote(name)
		}
	}

	slices.Sort(texts)

	return strings.Join(texts, ",")
}

// Size returns the number of all paths.
func (all Fields) Size() (paths int) {
	for _, f := range all {
		paths += len(f)
	}

	return paths
}

// Aliases returns the other paths of the field at a path; nil unless it was renamed, or one of its parents was.
func (all Fields) Aliases(path Path) (others []Path) {
	var nearest Field
	var prefix Path
	for _, f := range all {
		for _, candidate := range f {
			if len(candidate) > len(prefix) && begins(path, candidate) {
				nearest = f
				prefix = candidate
			}
		}
	}

	for _, other := range nearest {
		if !slices.Equal(other, prefix) {
			others = append(others, slices.Concat(other, path[len(prefix):]))
		}
	}

	return others
}

// Of returns the field at a path, which comes first in it.
func (all Fields) Of(path Path) Field { return append(Field{path}, all.Aliases(path)...) }

// Within returns the renamed fields that have a path below another one.
func (all Fields) Within(parent Path) (inner Fields) {
	for _, f := range all {
		if slices.ContainsFunc(f, func(path Path) bool { return isBelow(path, parent) }) {
			inner = append(inner, f)
		}
	}

	return inner
}

// Moved returns the paths outside of a field that parts of it have had. The field has all of its Aliases for this.
func (all Fields) Moved(parent Path) (outside []Path) {
	parents := all.Of(parent)
	for _, f := range all.Within(parent) {
		for _, path := range f {
			if !slices.ContainsFunc(parents, func(p Path) bool { return isBelow(path, p) }) {
				outside = append(outside, path)
			}
		}
	}

	return outside
}

// Covers reports whether a path or one of its parents was renamed, or a part of its value was.
func (all Fields) Covers(path Path) bool { return all.Aliases(path) != nil || all.Within(path) != nil }

// Changed returns the fields that only one of two versions has with the same paths.
func Changed(before, after Fields) (changed Fields) {
	for _, pair := range [][2]Fields{{before, after}, {after, before}} {
		for _, f := range pair[0] {
			if pair[1].Of(f[0]).Key() != f.Key() {
				changed = append(changed, f)
			}
		}
	}

	return changed
}

package rename

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
)

// Lookup returns the value of the field at a path, from whichever of its paths is present. Null counts as absent, and
// is the result if none is. If the path meets a list, the value is the list of the values in its items.
//
// Data from before an entry can have different values at several paths. The path of the caller then comes first.
func (all Fields) Lookup(data canon.Value, path Path) canon.Value {
	return new(reader).read(data, all.Of(path), 0).value
}

// Conflict is a place at which two paths of a field have different values.
type Conflict struct {
	First, Second Path
	// Pointer is the JSON Pointer of the second value within the data.
	Pointer string
}

// Conflict returns the first conflict of one of the fields in some data; nil if it has none.
func (all Fields) Conflict(data canon.Value, f Field) *Conflict {
	c, _ := all.Compare(data, f)

	return c
}

// Compare is Conflict, and also returns its work: for each value that it has visited, the number of paths to look for.
func (all Fields) Compare(data canon.Value, f Field) (_ *Conflict, steps int) {
	r := all.comparing(f)
	r.read(data, f, 0)

	return r.conflict, r.steps
}

// Differs reports whether the field at a path has another value after a change, wherever the two versions have it and
// its parts. A field with a conflict has no single value, so it always differs.
func (all Fields) Differs(before, after canon.Value, path Path) bool {
	return slices.ContainsFunc(append(all.Within(path), all.Of(path)), func(f Field) bool {
		r := all.comparing(f)
		was := r.read(before, f, 0)
		is := r.read(after, f, 0)

		return r.conflict != nil || !was.value.Equivalent(is.value)
	})
}

// Present returns the paths of the field that have a value in some data.
func (f Field) Present(data canon.Value) Field {
	return slices.DeleteFunc(slices.Clone(f), func(path Path) bool {
		return new(reader).read(data, Field{path}, 0).isAbsent()
	})
}

// reader finds the value of a field.
type reader struct {
	// inner are the paths that are left out of a value that contains them.
	inner    []Path
	conflict *Conflict
	steps    int
}

// comparing returns a reader for a field. It leaves out the renamed fields within, which are compared by themselves.
func (all Fields) comparing(f Field) *reader {
	r := &reader{}
	paths := slices.Concat(all...)
	for _, parent := range f {
		r.inner = append(r.inner, below(paths, parent)...)
	}

	return r
}

// reading is a value, and the path at which it was found.
type reading struct {
	value canon.Value
	path  Path
}

func (x reading) isAbsent() bool { return x.value.Kind == canon.Null }

// read returns the value below v at one of some paths. They share their first depth names, which lead to v.
func (r *reader) read(v canon.Value, paths Field, depth int) reading {
	r.steps += len(paths)

	switch {
	case len(paths[0]) == depth:
		r.steps += len(r.inner)
		return reading{r.without(v, below(r.inner, paths[0]), depth), paths[0]}
	case v.Kind == canon.Array:
		return r.readItems(v, paths, depth)
	}

	var first reading
	for i, path := range paths {
		name := path[depth]
		member, ok := v.Get(name)
		if !ok || slices.ContainsFunc(paths[:i], func(p Path) bool { return p[depth] == name }) {
			continue
		}

		earlier := r.conflict
		x := r.read(member, through(paths, depth, name), depth+1)
		r.locate(earlier, name)

		if first.isAbsent() {
			first = x
		} else if r.conflict == nil && !x.isAbsent() && !x.value.Equivalent(first.value) {
			r.conflict = &Conflict{First: first.path, Second: x.path, Pointer: pointerTo(member, x.path[depth:])}
		}
	}

	return first
}

// readItems is read for a list. Each value keeps its position, and a list without any is absent.
func (r *reader) readItems(list canon.Value, paths Field, depth int) (all reading) {
	for i, item := range list.Elems {
		earlier := r.conflict
		x := r.read(item, paths, depth)
		if r.conflict != earlier {
			r.locate(earlier, strconv.Itoa(i))
		}

		if !x.isAbsent() {
			all.value.Kind = canon.Array
			all.value.Elems = append(all.value.Elems, make([]canon.Value, i-len(all.value.Elems))...)
			all.value.Elems = append(all.value.Elems, x.value)
			all.path = x.path
		}
	}

	return all
}

// locate puts a step before the pointer of the conflict, unless that is the earlier one.
func (r *reader) locate(earlier *Conflict, step string) {
	if r.conflict != earlier {
		r.conflict.Pointer = "/" + canon.Pointer(step) + r.conflict.Pointer
	}
}

// pointerTo returns the JSON Pointer of some names, up to the first list. v is the value at the first name.
func pointerTo(v canon.Value, names Path) string {
	pointer := "/" + canon.Pointer(names[0])
	if len(names) == 1 || v.Kind != canon.Object {
		return pointer
	}

	member, _ := v.Get(names[1])

	return pointer + pointerTo(member, names[1:])
}

// through returns the paths that have a name at a depth.
func through(paths []Path, depth int, name string) (some []Path) {
	for _, path := range paths {
		if path[depth] == name {
			some = append(some, path)
		}
	}

	return some
}

// below returns the paths that lead into a parent.
func below(paths []Path, parent Path) (inner []Path) {
	for _, path := range paths {
		if isBelow(path, parent) {
			inner = append(inner, path)
		}
	}

	return inner
}

// without returns v without the values at some paths, whose first depth names lead to v. An object on the way that has
// nothing else is absent too.
func (r *reader) without(v canon.Value, paths []Path, depth int) canon.Value {
	r.steps += len(paths) * (1 + len(v.Members))

	switch {
	case len(paths) == 0:
		return v
	case slices.ContainsFunc(paths, func(path Path) bool { return len(path) == depth }):
		return canon.Value{}
	case v.Kind == canon.Array:
		v.Elems = slices.Clone(v.Elems)
		for i, item := range v.Elems {
			v.Elems[i] = r.without(item, paths, depth)
		}

		return v
	case v.Kind != canon.Object:
		return v
	}

	var rest canon.Value
	for _, m := range v.Members {
		inner := through(paths, depth, m.Name)
		m.Value = r.without(m.Value, inner, depth+1)
		if inner == nil || m.Value.Kind != canon.Null {
			rest.Kind = canon.Object
			rest.Members = append(rest.Members, m)
		}
	}

	return rest
}

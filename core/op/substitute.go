package op

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// place is a value of an input that is an ID.
type place struct {
	pointer string
	// prefix is the first of the kinds of IDs that fit; empty if any text does.
	prefix string
	// nested is false only for a member of the input itself that has the plain type urn.ID.
	nested bool
	// value is the ID, or a reference.
	value canon.Value
}

// substitute replaces the references of an input by the results of find. Without nested, it passes over nested places.
func substitute(
	o *Operation, in canon.Value, nested bool, find func(to result, at place) (canon.Value, *fault.Fault),
) (canon.Value, *fault.Fault) {
	w := idWalk{nested: nested, wants: isReference, replace: func(at place) (canon.Value, *fault.Fault) {
		to, _ := reference(at.value)
		return find(to, at)
	}}

	return w.input(o, in)
}

func isReference(v canon.Value) bool {
	_, ok := reference(v)
	return ok
}

// idWalk replaces some of the IDs in an input. It copies only the objects and lists that change.
type idWalk struct {
	nested  bool
	wants   func(v canon.Value) bool
	replace func(at place) (canon.Value, *fault.Fault)
	// path leads to the current value, and replaced counts the replacements so far.
	path     []string
	replaced int
	failure  *fault.Fault
}

func (w *idWalk) input(o *Operation, in canon.Value) (canon.Value, *fault.Fault) {
	out := w.object(o.Input, in)
	if w.failure != nil {
		return in, w.failure
	}

	return out, nil
}

func (w *idWalk) object(s *Shape, v canon.Value) canon.Value {
	return w.members(v, func(m canon.Member) canon.Value {
		f, known := s.Field(m.Name)
		switch {
		case !known:
			return m.Value
		case f.typ == idType && len(w.path) == 1:
			return w.id(m.Value, prefixOf(f, v), false)
		case !w.nested || f.Secret:
			return m.Value
		case f.TakesID:
			return w.id(m.Value, prefixOf(f, v), true)
		case f.ScopeMembers != nil:
			return w.scopes(f.ScopeMembers, m.Value)
		}

		return w.value(f.Shape, m.Value, prefixOf(f, v))
	})
}

func (w *idWalk) value(s *Shape, v canon.Value, prefix string) canon.Value {
	switch {
	case s.Format == "id":
		return w.id(v, prefix, true)
	case s.Form == FormObject:
		return w.object(s, v)
	case s.Form == FormArray:
		return w.items(v, func(item canon.Value) canon.Value { return w.value(s.Elem, item, prefix) })
	case s.Form == FormMap:
		return w.members(v, func(m canon.Member) canon.Value { return w.value(s.Elem, m.Value, prefix) })
	}

	return v
}

// scopes walks the members of a JSON object that have one scope or a list of scopes.
func (w *idWalk) scopes(names []string, v canon.Value) canon.Value {
	scope := func(v canon.Value) canon.Value { return w.id(v, urn.PrefixScope, true) }

	return w.members(v, func(m canon.Member) canon.Value {
		switch {
		case !slices.Contains(names, m.Name):
			return m.Value
		case m.Value.Kind == canon.Array:
			return w.items(m.Value, scope)
		}

		return scope(m.Value)
	})
}

func (w *idWalk) id(v canon.Value, prefix string, nested bool) canon.Value {
	if w.failure != nil || !w.wants(v) {
		return v
	}

	at := place{prefix: prefix, nested: nested, value: v}
	for _, name := range w.path {
		at.pointer += "/" + canon.Pointer(name)
	}

	w.replaced++
	v, w.failure = w.replace(at)
	return v
}

func (w *idWalk) members(v canon.Value, visit func(m canon.Member) canon.Value) canon.Value {
	atStart := w.replaced
	for i, m := range v.Members {
		before := w.replaced
		w.path = append(w.path, m.Name)
		value := visit(m)
		w.path = w.path[:len(w.path)-1]

		if w.replaced == before {
			continue
		}
		if before == atStart {
			v.Members = slices.Clone(v.Members)
		}
		v.Members[i].Value = value
	}

	return v
}

func (w *idWalk) items(v canon.Value, visit func(item canon.Value) canon.Value) canon.Value {
	atStart := w.replaced
	for i, item := range v.Elems {
		before := w.replaced
		w.path = append(w.path, strconv.Itoa(i))
		value := visit(item)
		w.path = w.path[:len(w.path)-1]

		if w.replaced == before {
			continue
		}
		if before == atStart {
			v.Elems = slices.Clone(v.Elems)
		}
		v.Elems[i] = value
	}

	return v
}

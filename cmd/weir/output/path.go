package output

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

// path names a nested member. It is written as in a filter: data.customer.name, with backquotes around unusual names.
type path []string

// split cuts a text at each separator that is not in backquotes.
func split(text string, separator byte) (parts []string) {
	quoted, start := false, 0
	for i := range len(text) {
		switch {
		case text[i] == '`':
			quoted = !quoted
		case text[i] == separator && !quoted:
			parts = append(parts, text[start:i])
			start = i + 1
		}
	}
	return append(parts, text[start:])
}

func pathOf(text string) path {
	names := split(text, '.')
	for i, name := range names {
		if len(name) > 1 && name[0] == '`' && name[len(name)-1] == '`' {
			names[i] = strings.ReplaceAll(name[1:len(name)-1], "``", "`")
		}
	}
	return names
}

func (p path) String() string {
	if len(p) == 1 {
		return p[0]
	}
	return search.Path(p).String()
}

func (p path) last() string { return p[len(p)-1] }

// sibling returns the path of another member of the same object.
func (p path) sibling(name string) path { return append(slices.Clone(p[:len(p)-1]), name) }

// at returns the value at a path; nil if there is none. If the path meets a list, the value is the list of the values in its elements.
func (v *value) at(p path) *value {
	switch {
	case v == nil || len(p) == 0:
		return v
	case v.kind != '[':
		return v.members[p[0]].at(p[1:])
	}
	list := &value{kind: '['}
	var raw []string
	for _, e := range v.elems {
		if found := e.at(p); found != nil {
			list.elems = append(list.elems, found)
			raw = append(raw, found.raw)
		}
	}
	if raw == nil {
		return nil
	}
	list.raw = "[" + strings.Join(raw, ",") + "]"
	return list
}

// fieldAt returns the declaration of the member at a path. free reports that the path leads into a value whose members are not declared.
func fieldAt(s *op.Shape, p path) (f *op.Field, free bool) {
	for _, name := range p {
		for s != nil && s.Form == op.FormArray {
			s = s.Elem
		}
		if s == nil || s.Form == op.FormJSON || s.Form == op.FormAny || s.Form == op.FormMap {
			return nil, true
		}
		var ok bool
		if f, ok = s.Field(name); !ok {
			return nil, false
		}
		s = f.Shape
	}
	return f, false
}

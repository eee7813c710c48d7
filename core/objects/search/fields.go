package search

import (
	"github.com/weir-store/weir/core/canon"
)

// Fields is a tree of paths into the data. A nil value under a name stands for the whole member.
type Fields map[string]Fields

// FieldsOf returns the tree of some paths. It ignores those outside of the data.
func FieldsOf(paths []Path) Fields {
	root := Fields{}
	for _, p := range paths {
		if p.InData() {
			root.add(p[1:])
		}
	}
	return root
}

func (f Fields) add(names []string) {
	below, known := f[names[0]]
	switch {
	case len(names) == 1:
		f[names[0]] = nil
	case !known:
		f[names[0]] = Fields{}
		f[names[0]].add(names[1:])
	case below != nil:
		below.add(names[1:])
	}
}

// Keep returns data with only the paths of the tree. It returns the data themselves if they are absent, or if the tree is nil.
func (f Fields) Keep(data []byte) []byte {
	if f == nil || len(data) == 0 {
		return data
	}
	if !canon.IsCanonical(data) { // a partner wrote them
		parsed, _ := canon.ParseLarge(data) // the store has parsed them before; anything else has no members
		data = parsed.Append(nil)
	}
	kept, found := f.appendKept(nil, canon.NewCursor(data))
	if !found {
		return []byte("{}")
	}
	return kept
}

// appendKept appends the next value with only the paths of the tree, and reports whether it has one of them. A scalar appends nothing.
func (f Fields) appendKept(b []byte, in *canon.Cursor) (_ []byte, found bool) {
	switch {
	case f == nil:
		return append(b, in.Skip()...), true
	case in.Enter('{'):
		return f.appendMembers(b, in)
	case in.Enter('['):
		return f.appendElements(b, in)
	}
	in.Skip()
	return b, false
}

// appendMembers omits the members that have none of the paths.
func (f Fields) appendMembers(b []byte, in *canon.Cursor) (_ []byte, found bool) {
	b = append(b, '{')
	for in.More() {
		text, name := in.Name()
		below, named := f[string(name)]
		if !named {
			in.Skip()
			continue
		}
		before := len(b)
		if found {
			b = append(b, ',')
		}
		var has bool
		b, has = below.appendKept(append(b, text...), in)
		if !has {
			b = b[:before]
		}
		found = found || has
	}
	return append(b, '}'), found
}

// appendElements keeps all maps and lists, even empty ones, so that a list of maps keeps its positions.
func (f Fields) appendElements(b []byte, in *canon.Cursor) (_ []byte, found bool) {
	b = append(b, '[')
	first := len(b)
	for in.More() {
		before := len(b)
		if before > first {
			b = append(b, ',')
		}
		start := len(b)
		var has bool
		b, has = f.appendKept(b, in)
		if len(b) == start {
			b = b[:before]
		}
		found = found || has
	}
	return append(b, ']'), found
}

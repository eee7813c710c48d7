package canon

import (
	"bytes"
	"slices"
)

// Merge applies a JSON merge patch (RFC 7396). Where the patch has an object, its members are merged
// into the members of the target, and null removes a member. Any other value replaces the target.
func Merge(target, patch Value) Value {
	if patch.Kind != Object {
		return patch
	}
	return mergeMembers(target, patch, Merge)
}

// MergeShallow is Merge for the members of the top level. It replaces nested objects as a whole.
func MergeShallow(target, patch Value) Value {
	return mergeMembers(target, patch, func(_, value Value) Value { return value })
}

// mergeMembers returns the members of both objects. A null in the patch removes a member, and combine returns the value for any other.
func mergeMembers(target, patch Value, combine func(was, value Value) Value) Value {
	merged := make([]Member, 0, len(target.Members)+len(patch.Members))
	rest := target.Members // nil unless the target is an object
	for _, m := range patch.Members {
		for len(rest) > 0 && compare(rest[0].Name, m.Name) < 0 {
			merged, rest = append(merged, rest[0]), rest[1:]
		}
		was := Value{}
		if len(rest) > 0 && rest[0].Name == m.Name {
			was, rest = rest[0].Value, rest[1:]
		}
		if m.Value.Kind != Null {
			merged = append(merged, Member{m.Name, combine(was, m.Value)})
		}
	}
	return Value{Kind: Object, Members: append(merged, rest...)}
}

// MergePatch returns the merge patch that changes one value to another. It returns false if there is
// none: a merge patch cannot set a member to null.
func MergePatch(from, to Value) (patch Value, ok bool) {
	if to.Kind != Object {
		return to, true
	}

	patch = Value{Kind: Object, Members: []Member{}}
	for _, m := range from.Members {
		if _, kept := to.Get(m.Name); !kept {
			patch.Members = append(patch.Members, Member{Name: m.Name})
		}
	}

	for _, m := range to.Members {
		was, known := from.Get(m.Name)
		if known && was.Equal(m.Value) {
			continue
		}
		if m.Value.Kind == Null {
			return Value{}, false
		}
		change, ok := MergePatch(was, m.Value)
		if !ok {
			return Value{}, false
		}
		patch.Members = append(patch.Members, Member{m.Name, change})
	}

	SortMembers(patch.Members)
	return patch, true
}

// Equal reports whether two values have the same canonical encoding.
func (v Value) Equal(w Value) bool {
	return v.Kind == w.Kind && v.Bool == w.Bool && v.Text == w.Text &&
		slices.EqualFunc(v.Elems, w.Elems, Value.Equal) &&
		slices.EqualFunc(v.Members, w.Members, func(a, b Member) bool { return a.Name == b.Name && a.Value.Equal(b.Value) })
}

// Equivalent is Equal, but compares numbers by their value. Clients that send back what they have read often write 1.0
// as 1.
func (v Value) Equivalent(w Value) bool {
	if v.Kind == Number && w.Kind == Number {
		return v.Text == w.Text || bytes.Equal(AppendNumberKey(nil, v.Text), AppendNumberKey(nil, w.Text))
	}

	sameMember := func(a, b Member) bool { return a.Name == b.Name && a.Value.Equivalent(b.Value) }

	return v.Kind == w.Kind && v.Bool == w.Bool && v.Text == w.Text &&
		slices.EqualFunc(v.Elems, w.Elems, Value.Equivalent) && slices.EqualFunc(v.Members, w.Members, sameMember)
}

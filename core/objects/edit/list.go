package edit

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
)

// inserted returns a list with the values that it lacks at its end, each once.
func inserted(list, values []canon.Value) []byte {
	missing := newValueSet(values)
	for i := range list {
		missing.take(&list[i])
	}
	list = slices.Clip(list)
	for i := range values {
		if missing.take(&values[i]) {
			list = append(list, values[i])
		}
	}
	return canon.Value{Kind: canon.Array, Elems: list}.Append(nil)
}

// removed returns a list without the elements that equal one of the values.
func removed(list, values []canon.Value) []byte {
	unwanted := newValueSet(values)
	kept := make([]canon.Value, 0, len(list))
	for i := range list {
		if !unwanted.has(&list[i]) {
			kept = append(kept, list[i])
		}
	}
	return canon.Value{Kind: canon.Array, Elems: kept}.Append(nil)
}

// valueSet is a set of JSON values. Numbers are equal if their values are, and texts if their bytes are.
type valueSet struct {
	keys map[string]struct{}
	// key is the key of the value that was looked up last.
	key []byte
}

func newValueSet(values []canon.Value) *valueSet {
	s := &valueSet{keys: map[string]struct{}{}}
	for i := range values {
		if !s.has(&values[i]) {
			s.keys[string(s.key)] = struct{}{}
		}
	}
	return s
}

func (s *valueSet) has(v *canon.Value) bool {
	s.key = appendKey(s.key[:0], v)
	_, found := s.keys[string(s.key)]
	return found
}

// take removes a value, and reports whether the set had it.
func (s *valueSet) take(v *canon.Value) bool {
	found := s.has(v)
	if found {
		delete(s.keys, string(s.key))
	}
	return found
}

// appendKey appends a text that only equal values share.
func appendKey(b []byte, v *canon.Value) []byte {
	switch v.Kind {
	case canon.Number:
		return canon.AppendNumberKey(b, v.Text)
	case canon.Array:
		b = append(b, '[')
		for i := range v.Elems {
			b = append(appendKey(b, &v.Elems[i]), ',')
		}
		return append(b, ']')
	case canon.Object:
		b = append(b, '{')
		for i := range v.Members {
			b = append(appendKey(canon.AppendString(b, v.Members[i].Name), &v.Members[i].Value), ',')
		}
		return append(b, '}')
	default:
		return v.Append(b)
	}
}

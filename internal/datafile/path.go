package datafile

import (
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
)

// Member returns a member of an object; null if it is absent.
func Member(object canon.Value, name string) canon.Value {
	v, _ := object.Get(name)
	return v
}

// ValueAt returns the value at a path of members; null if there is none.
func ValueAt(v canon.Value, path []string) canon.Value {
	for _, name := range path {
		v = Member(v, name)
	}
	return v
}

// Lookup returns the value at a path as it is stored. Where the path meets a list, it returns the list of the values in its elements.
func Lookup(v canon.Value, path []string) canon.Value {
	switch {
	case len(path) == 0:
		return v
	case v.Kind == canon.Array:
		list := canon.Value{Kind: canon.Array}
		for _, e := range v.Elems {
			list.Elems = append(list.Elems, Lookup(e, path))
		}
		return list
	}
	return Lookup(Member(v, path[0]), path[1:])
}

// HasPrefix reports whether a path is another one, or leads into it.
func HasPrefix(path, prefix []string) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

// Letters returns the letters and digits of a name in lower case, so that E-Mail resembles email.
func Letters(name string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return unicode.ToLower(c)
		}
		return -1
	}, canon.NormalizeText(name))
}

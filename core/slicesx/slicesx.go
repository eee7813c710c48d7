// Package slicesx has the functions that the standard package slices lacks.
package slicesx

import (
	"cmp"
	"slices"
)

// Map returns the results of convert for all items, in order. The result is never nil, so its JSON is an array.
func Map[T, U any](items []T, convert func(T) U) []U {
	converted := make([]U, len(items))
	for i, item := range items {
		converted[i] = convert(item)
	}
	return converted
}

// Strings converts items of a string type.
func Strings[T ~string](items []T) []string { return Map(items, func(s T) string { return string(s) }) }

// Find returns the first item for which match is true.
func Find[T any](items []T, match func(T) bool) (item T, found bool) {
	if i := slices.IndexFunc(items, match); i >= 0 {
		return items[i], true
	}
	return item, false
}

// SortUnique sorts items in place and returns them without duplicates.
func SortUnique[S ~[]T, T cmp.Ordered](items S) S {
	slices.Sort(items)
	return slices.Compact(items)
}

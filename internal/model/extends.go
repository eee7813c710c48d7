package model

import "slices"

// annotations are the keywords of a schema that refuse no data.
var annotations = []string{"title", "description", "default", "examples", "deprecated", "$comment"}

// independent are the keywords whose removal changes the meaning of no other one.
var independent = []string{
	"required", "type", "enum", "const", "pattern", "format", "minLength", "maxLength", "minimum", "maximum",
	"minItems", "maxItems", "additionalProperties",
}

// onlyExtends reports whether the change of a contract refuses no object that has fit so far, unless that object has a
// new field already. If in doubt, it does not.
func (c *Change) onlyExtends() bool {
	same := func(name string) bool { return equal(c.from[name], c.to[name]) }

	return same("mode") && same("formats") && same("edition") && extends(c.from["schema"], c.to["schema"])
}

// extends reports whether a schema differs from an earlier one only by optional properties and by fewer conditions.
func extends(from, to any) bool {
	was, wasObject := from.(object)
	is, isObject := to.(object)
	if !wasObject || !isObject {
		return equal(from, to)
	}

	for name := range merged(was, is) {
		if !extendsKeyword(name, was[name], is[name]) {
			return false
		}
	}

	return true
}

func extendsKeyword(name string, from, to any) bool {
	isIn := func(list any) func(any) bool {
		return func(x any) bool { return slices.ContainsFunc(asList(list), func(y any) bool { return equal(x, y) }) }
	}

	switch {
	case equal(from, to) || slices.Contains(annotations, name):
		return true
	case to == nil:
		return slices.Contains(independent, name)
	case name == "required":
		return every(asList(to), isIn(from))
	case name == "enum" || name == "type":
		return from != nil && every(asList(from), isIn(to))
	case name == "items":
		return extends(from, to)
	case name == "properties":
		return every(sortedNames(asObject(from)), func(field string) bool {
			return extends(asObject(from)[field], asObject(to)[field])
		})
	default:
		return false
	}
}

func every[T any](items []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(items, func(item T) bool { return !holds(item) })
}

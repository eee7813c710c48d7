package datafile

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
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

// Replace returns a copy of a value with the results of fn in place of the values at a path, which steps into lists.
func Replace(v canon.Value, path []string, fn func(canon.Value) (canon.Value, error)) (_ canon.Value, err error) {
	switch {
	case v.Kind == canon.Array:
		v.Elems = slices.Clone(v.Elems)
		for i := 0; err == nil && i < len(v.Elems); i++ {
			v.Elems[i], err = Replace(v.Elems[i], path, fn)
		}

		return v, err
	case len(path) == 0:
		return fn(v)
	}

	member, ok := v.Get(path[0])
	if !ok {
		return v, nil
	}

	member, err = Replace(member, path[1:], fn)

	return v.With(path[0], member), err
}

// With returns an object with a value at a path. It keeps a list on the way, which contains the value already.
func With(object canon.Value, path []string, value canon.Value) canon.Value {
	switch {
	case len(path) == 0:
		return value
	case object.Kind == canon.Null:
		object.Kind = canon.Object
	case object.Kind != canon.Object:
		return object
	}

	return object.With(path[0], With(Member(object, path[0]), path[1:], value))
}

// Without returns an object without the member at a path.
func Without(object canon.Value, path []string) canon.Value {
	member, ok := object.Get(path[0])
	switch {
	case !ok:
	case len(path) > 1:
		return object.With(path[0], Without(member, path[1:]))
	default:
		isNamed := func(m canon.Member) bool { return m.Name == path[0] }
		object.Members = slices.DeleteFunc(slices.Clone(object.Members), isNamed)
	}

	return object
}

// HasPath reports whether a record can have a path, which steps into lists. It is true for a file without records.
func (f *File) HasPath(path []string) (bool, error) {
	leadsTo := func(c *Column) bool { return c.Kind != Skip && HasPrefix(path, c.Path) }
	found := f.Count == 0 || slices.ContainsFunc(f.Columns, leadsTo)
	if found || f.Format == CSV {
		return found, nil
	}

	err := f.Each(func(record Record) error {
		if !found {
			data, _ := canon.Parse(record.Data) // null if the record has an error
			found = hasPath(data, path)
		}

		return nil
	})

	return found, err
}

func hasPath(v canon.Value, path []string) bool {
	if len(path) == 0 {
		return true
	}

	if member, ok := v.Get(path[0]); ok {
		return hasPath(member, path[1:])
	}

	return slices.ContainsFunc(v.Elems, func(item canon.Value) bool { return hasPath(item, path) })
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

// IDColumn returns the column with the IDs of the objects; nil if there is none.
func (f *File) IDColumn() *Column {
	var found *Column
	for _, c := range f.Columns {
		if c.Kind == Skip || len(c.Path) != 1 {
			continue
		}
		if c.Path[0] == "id" {
			return c
		}
		if strings.EqualFold(c.Path[0], "id") {
			found = c
		}
	}
	return found
}

// HasObjectIDs reports whether a file looks like an export with the IDs of its objects.
func (f *File) HasObjectIDs() bool {
	c := f.IDColumn()
	return c != nil && urn.IsValid(urn.ID(strings.TrimSpace(c.Example)), urn.PrefixObject)
}

// listedPath matches the text between commas that are not in backquotes.
var listedPath = regexp.MustCompile("(`[^`]*`|[^,])+")

// SplitPaths returns the paths in a list with commas.
func SplitPaths(list string) []string { return listedPath.FindAllString(list, -1) }

// ExportedPath returns the path under which a file has a path of a query. A path into the data loses its first name, so that an import
// restores it, unless the file has a property with its second name.
func ExportedPath(path, properties []string) []string {
	if len(path) > 1 && !slices.Contains(properties, path[1]) {
		return path[1:]
	}
	return path
}

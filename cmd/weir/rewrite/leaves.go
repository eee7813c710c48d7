package rewrite

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
)

// minPart is the length from which a value is also searched within longer ones.
const minPart = 4

// field has the texts of the strings, numbers and booleans at a path, which steps into lists.
type field struct {
	path   rename.Path
	values map[string]bool
}

// fields are the fields of some data, by their spelled paths.
type fields map[string]*field

func fieldsOf(data canon.Value) fields {
	all := fields{}
	all.add(data, nil)

	return all
}

func (all fields) add(v canon.Value, path rename.Path) {
	for _, m := range v.Members {
		all.add(m.Value, append(slices.Clip(path), m.Name))
	}

	for _, item := range v.Elems {
		all.add(item, path)
	}

	text := v.Text
	if v.Kind == canon.Bool {
		text = strconv.FormatBool(v.Bool)
	}
	if text == "" || len(path) == 0 {
		return
	}

	name := datapath.Spell(datapath.Of(path...))
	if all[name] == nil {
		all[name] = &field{path, map[string]bool{}}
	}
	all[name].values[text] = true
}

func (all fields) has(name, value string) bool { return all[name] != nil && all[name].values[value] }

// without removes the values that other data have at the same path.
func (all fields) without(other fields) fields {
	for name, f := range all {
		for value := range f.values {
			if other.has(name, value) {
				delete(f.values, value)
			}
		}

		if len(f.values) == 0 {
			delete(all, name)
		}
	}

	return all
}

// takenFrom returns the values that are also in a source. With parts, it is enough to contain one of the source.
func (f *field) takenFrom(source *field, parts bool) (values []string) {
	for value := range f.values {
		if source.values[value] || (parts && source.isPartOf(value)) {
			values = append(values, value)
		}
	}

	return values
}

func (f *field) isPartOf(text string) bool {
	for value := range f.values {
		if len(value) >= minPart && strings.Contains(text, value) {
			return true
		}
	}

	return false
}

// varied returns data with other values of the same form at a path.
func varied(v canon.Value, path rename.Path) canon.Value {
	switch {
	case v.Kind == canon.Array:
		v.Elems = slicesx.Map(v.Elems, func(item canon.Value) canon.Value { return varied(item, path) })
	case len(path) > 0:
		if member, ok := v.Get(path[0]); ok {
			return v.With(path[0], varied(member, path[1:]))
		}
	case v.Kind == canon.Bool:
		v.Bool = !v.Bool
	case v.Text != "":
		v.Text = variedText(v.Text)
	}

	return v
}

// variedText changes the first digit, so that a number or a date stays one. A text without digits gets longer.
func variedText(text string) string {
	at := strings.IndexAny(text, "0123456789")
	if at < 0 {
		return text + "x"
	}

	digit := "1"
	if text[at] == '1' {
		digit = "2"
	}

	return text[:at] + digit + text[at+1:]
}

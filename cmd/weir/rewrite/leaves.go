package rewrite

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
)

// field has the texts of the strings, numbers and booleans at a path, which steps into lists.
type field struct {
	path   rename.Path
	values []string
}

// fields are the fields of some data, by their spelled paths.
type fields map[string]field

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

	name := spell(path)
	all[name] = field{path, append(all[name].values, text)}
}

func spell(path rename.Path) string { return datapath.Spell(datapath.Of(path...)) }

// names returns the spelled paths in order.
func (all fields) names() []string { return slices.Sorted(maps.Keys(all)) }

// sameAt reports whether other data have the same values at a spelled path.
func (all fields) sameAt(name string, other fields) bool {
	return slices.Equal(all[name].values, other[name].values)
}

// within returns the values at a path and below it.
func (all fields) within(parent rename.Path) (values []string) {
	for _, f := range all {
		if begins(f.path, parent) {
			values = append(values, f.values...)
		}
	}

	return values
}

func begins(path, prefix rename.Path) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

// varied returns data with other values of the same form at a path and below it.
func varied(v canon.Value, path rename.Path) canon.Value {
	switch {
	case v.Kind == canon.Array:
		v.Elems = slicesx.Map(v.Elems, func(item canon.Value) canon.Value { return varied(item, path) })
	case len(path) > 0:
		if member, ok := v.Get(path[0]); ok {
			return v.With(path[0], varied(member, path[1:]))
		}
	case v.Kind == canon.Object:
		v.Members = slicesx.Map(v.Members, func(m canon.Member) canon.Member {
			return canon.Member{Name: m.Name, Value: varied(m.Value, nil)}
		})
	case v.Kind == canon.Bool:
		v.Bool = !v.Bool
	case v.Text != "":
		v.Text = variedText(v.Text)
	}

	return v
}

// variedText changes a text throughout, so that most of its parts differ too. A number or a timestamp stays one: digits
// only get smaller, and a letter after a digit stays.
func variedText(text string) string {
	var previous rune
	changed := strings.Map(func(r rune) rune {
		followsDigit := unicode.IsDigit(previous)
		previous = r
		partner := ((r - 1) ^ 1) + 1 // swaps a and b, c and d, and so on

		switch {
		case '2' <= r && r <= '9':
			return r - 1
		case unicode.IsLetter(r) && unicode.IsLetter(partner) && !followsDigit:
			return partner
		}

		return r
	}, text)
	if changed != text {
		return changed
	}

	if at := strings.IndexAny(text, "01"); at >= 0 {
		return text[:at] + "2" + text[at+1:]
	}

	return text + "x"
}

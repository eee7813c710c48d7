package mcp

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// pathMembers are the members of queries that contain paths, with commas between them.
var pathMembers = []string{"fields", "expand", "expand_fields", "referrers", "search_in", "order", "group_by", "sum", "min", "max", "avg"}

func takesPaths(f *op.Field) bool {
	return f.Query && f.Form == op.FormString && slices.Contains(pathMembers, f.Name)
}

// takesValues reports whether the documentation of a member declares a list with commas.
func takesValues(f *op.Field) bool {
	return f.Form == op.FormString && (strings.Contains(f.Doc, "separated by commas") || strings.Contains(f.Doc, "comma-separated"))
}

// joinLists replaces arrays of strings where an input requires a list with commas. An empty array of values stays invalid, since
// it selects nothing, while the empty string selects everything.
func joinLists(s *op.Shape, input canon.Value) canon.Value {
	for _, f := range s.Fields {
		list, _ := input.Get(f.Name)
		if takesPaths(f) && list.Kind == canon.String && strings.HasPrefix(list.Text, "[") { // no path begins with a bracket
			list, _ = canon.Parse([]byte(list.Text)) // the operation reports a text that is not JSON
		}
		joined, ok := joinStrings(list)
		if ok && (takesPaths(f) || takesValues(f) && joined != "") {
			input = input.With(f.Name, text(joined))
		}
	}
	return input
}

// joinStrings returns the elements of an array with commas between them, and false if the value is not an array of strings.
func joinStrings(list canon.Value) (string, bool) {
	var texts []string
	for _, element := range list.Elems {
		if element.Kind != canon.String {
			return "", false
		}
		texts = append(texts, element.Text)
	}
	return strings.Join(texts, ","), list.Kind == canon.Array
}

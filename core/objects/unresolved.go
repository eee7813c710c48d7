package objects

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

const unresolved = `{"$result": ...} inside the content was stored as it is, because a batch replaces it only in ` +
	`fields such as id and scope_id; name its place in the field ids of the operation, as in {"/data/parent": 0}`

// WarnUnresolved returns the output of an operation in a batch, with a warning for each object whose content in the input has a
// $result. The node that replies calls it, since apply cannot read sealed content.
func WarnUnresolved(o *op.Operation, input canon.Value, output op.JSON) (op.JSON, error) {
	if !o.TakesContent || !o.ShowsContent {
		return output, nil
	}
	shape, inputs := o.Input, []canon.Value{input}
	if list, ok := o.Input.Field("items"); ok {
		items, _ := input.Get(list.Name)
		shape, inputs = list.Elem, items.Elems
	}
	refers := func(in canon.Value) bool { return contentHasResult(shape, in) }
	if !slices.ContainsFunc(inputs, refers) {
		return output, nil
	}
	return op.EditOutput(o, output, func(out any) {
		for i, object := range out.(withObjects).objects() {
			if refers(inputs[i]) {
				object.Warn(unresolved)
			}
		}
	})
}

// contentHasResult reports whether a member of an input with the option content has a $result.
func contentHasResult(s *op.Shape, in canon.Value) bool {
	return slices.ContainsFunc(in.Members, func(m canon.Member) bool {
		f, known := s.Field(m.Name)
		return known && f.Content && hasResult(m.Value)
	})
}

func hasResult(v canon.Value) bool {
	return slices.ContainsFunc(v.Elems, hasResult) ||
		slices.ContainsFunc(v.Members, func(m canon.Member) bool { return m.Name == "$result" || hasResult(m.Value) })
}

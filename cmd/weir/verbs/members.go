package verbs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// nodeFields is the state of a verb that has met a field which this program does not know.
type nodeFields struct {
	// nodeInput and nodeRecord are the shapes of the operation on the node; nil before askNode. added are its further
	// inputs.
	nodeInput, nodeRecord *op.Shape
	added                 []*input
	// nestedIgnored are the paths that withoutOutputs has removed.
	nestedIgnored []string
}

// checkMembers rejects unknown members of records. It ignores those that the store sets itself, so that its outputs can
// be edited and passed back.
func (v *verb) checkMembers(records ...*record) error {
	for _, r := range records {
		if r.Kind != canon.Object {
			const fix = "write names and values, such as type: note"
			return &failure.UsageError{Key: r.place(""), Problem: "is not an object", Fix: fix}
		}
		if slices.ContainsFunc(r.Members, v.isUnknown) {
			v.addNodeInputs()
		}
	}

	var ignored []string
	for _, r := range records {
		for _, m := range r.Members {
			if v.isUnknown(m) {
				return v.unknownField(r, m.Name)
			}
			if !v.isInput(m.Name) {
				ignored = append(ignored, m.Name)
			}
		}
	}

	v.noteIgnored(ignored)
	return nil
}

func (v *verb) isInput(name string) bool {
	f, ok := v.op.Input.Field(name)
	return ok && !f.Prepared
}

func (v *verb) isUnknown(m canon.Member) bool {
	outputs := []*op.Shape{v.op.Output.Row(), v.savedShape("get"), v.nodeRecord}
	if list := memberShape(v.savedShape("list"), v.listName()); list != nil {
		outputs = append(outputs, list.Elem)
	}

	has := func(s *op.Shape) bool { return memberShape(s, m.Name) != nil }

	return !v.isInput(m.Name) && !slices.ContainsFunc(outputs, has)
}

func (v *verb) unknownField(r *record, name string) error {
	var names []string
	for _, f := range v.op.Input.Fields {
		if !f.Prepared {
			names = append(names, f.Name)
		}
	}

	return &failure.UsageError{
		Key:     r.place("/" + canon.Pointer(name)),
		Problem: fmt.Sprintf("unknown field %.60q", name),
		Fix:     "use " + output.Clean(strings.Join(names, ", ")),
	}
}

func (v *verb) noteIgnored(names []string) {
	if len(names) == 0 {
		return
	}

	slices.Sort(names)
	list := strings.Join(slices.Compact(names), ", ")
	v.command.PrintErrln("ignored fields that this command does not set:", output.Clean(list))
}

// askNode reads the fields of the operation from the node, which can be newer than this program.
func (v *verb) askNode() {
	if v.nodeInput == nil {
		v.nodeInput, v.nodeRecord = v.target.Schema(v.command).Shapes(v.op.Name)
	}
}

// addNodeInputs adds the node's further inputs to a copy of the operation, so that they are sent like all others. They
// have no flags.
func (v *verb) addNodeInputs() {
	v.askNode()
	for _, f := range v.nodeInput.Fields {
		if _, known := v.op.Input.Field(f.Name); known {
			continue
		}

		shape := *v.op.Input
		shape.Fields = append(slices.Clip(shape.Fields), f)
		extended := *v.op
		extended.Input = &shape

		v.op = &extended
		v.added = append(v.added, &input{field: f})
	}
}

// withoutOutputs removes the nested members of a field's value that the node has only in its outputs. Other unknown
// members stay, so the node either knows them or reports them.
func (v *verb) withoutOutputs(name string, raw []byte) []byte {
	known := memberShape(v.op.Input, name)
	if known.Fields == nil && known.Elem == nil {
		return raw
	}

	value, f := canon.Parse(raw)
	if f != nil || !hasUnknown(value, known) {
		return raw
	}

	v.askNode()
	removed := removeOutputs(&value, memberShape(v.nodeInput, name), memberShape(v.nodeRecord, name), name)
	if removed == nil {
		return raw
	}

	v.nestedIgnored = append(v.nestedIgnored, removed...)
	return value.Append(nil)
}

// hasUnknown reports whether a value has a member, at any depth, that its shape lacks.
func hasUnknown(value canon.Value, s *op.Shape) bool {
	if s.Form == op.FormArray {
		return slices.ContainsFunc(value.Elems, func(item canon.Value) bool { return hasUnknown(item, s.Elem) })
	}
	if s.Form != op.FormObject && s.Form != op.FormMap {
		return false
	}

	return slices.ContainsFunc(value.Members, func(m canon.Member) bool {
		inner := memberShape(s, m.Name)
		return inner == nil || hasUnknown(m.Value, inner)
	})
}

// removeOutputs removes the members of a value that only the shape of the output has, and returns their paths.
func removeOutputs(value *canon.Value, in, out *op.Shape, path string) (removed []string) {
	if in == nil || out == nil {
		return nil
	}

	for i := range value.Elems {
		removed = append(removed, removeOutputs(&value.Elems[i], in.Elem, out.Elem, path)...)
	}

	var kept []canon.Member
	for _, m := range value.Members {
		asInput := memberShape(in, m.Name)
		asOutput := memberShape(out, m.Name)
		if in.Form == op.FormObject && out.Form == op.FormObject && asInput == nil && asOutput != nil {
			removed = append(removed, path+"."+m.Name)
			continue
		}

		removed = append(removed, removeOutputs(&m.Value, asInput, asOutput, path+"."+m.Name)...)
		kept = append(kept, m)
	}
	value.Members = kept
	return removed
}

// memberShape returns the shape of a member of an object or a map; nil if s is nil or has no such member.
func memberShape(s *op.Shape, name string) *op.Shape {
	if s == nil {
		return nil
	}
	if s.Form == op.FormMap {
		return s.Elem
	}

	if f, ok := s.Field(name); ok {
		return f.Shape
	}
	return nil
}

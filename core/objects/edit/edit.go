// Package edit applies the parts of object.modify to the data of an object. Replicas run it, so its results are part of the feature
// level, and it uses no Unicode tables.
package edit

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules/redaction"
)

// Parts are the members of a call that describe the change, each a JSON object or empty.
type Parts struct{ Set, Add, Insert, Remove []byte }

// The names of the parts.
const (
	set    = "set"
	add    = "add"
	insert = "insert"
	remove = "remove"
)

// Edit is a change whose parts are valid, and touch different paths.
type Edit struct {
	set canon.Value
	// steps are in the order of their paths.
	steps []step
}

// step is one member of add, insert or remove.
type step struct {
	part string
	// text is the path as the caller wrote it, and path its names below the data.
	text    string
	path    []string
	operand canon.Value
}

// invalid returns the fault for a step.
func (s *step) invalid(detail string) *fault.Fault {
	return fault.InvalidField("/"+s.part+"/"+canon.Pointer(s.text), "invalid", detail)
}

// Parse checks everything that does not depend on the object.
func Parse(parts Parts) (*Edit, *fault.Fault) {
	patch, f := canon.ParseObjects(canon.OrEmptyObject(parts.Set))
	if f != nil {
		return nil, f
	}
	for _, m := range patch.Members {
		if strings.HasPrefix(m.Name, "data.") {
			return nil, fault.Invalid("/set/"+canon.Pointer(m.Name), `is a path, but set is a merge patch; write {"stock": 5} instead of {"data.stock": 5}`)
		}
	}
	e := &Edit{set: patch}
	if f := e.addSteps(add, parts.Add); f != nil {
		return nil, f
	}
	if f := e.addSteps(insert, parts.Insert); f != nil {
		return nil, f
	}
	if f := e.addSteps(remove, parts.Remove); f != nil {
		return nil, f
	}
	slices.SortStableFunc(e.steps, func(a, b step) int { return slices.Compare(a.path, b.path) })
	if f := e.checkOverlaps(); f != nil {
		return nil, f
	}
	return e, nil
}

// addSteps adds the members of one part.
func (e *Edit) addSteps(part string, text []byte) *fault.Fault {
	members, f := canon.Parse(canon.OrEmptyObject(text))
	if f != nil {
		return f
	}
	for _, m := range members.Members {
		s := step{part: part, text: m.Name, operand: m.Value}
		var problem string
		if s.path, problem = parsePath(m.Name); problem != "" {
			return s.invalid(problem)
		}
		if f := s.checkOperand(); f != nil {
			return f
		}
		e.steps = append(e.steps, s)
	}
	return nil
}

func (s *step) checkOperand() *fault.Fault {
	if s.part != add {
		if s.operand.Kind != canon.Array {
			return s.invalid(`must be a list of values, such as ["sale"]`)
		}
		return nil
	}
	if s.operand.Kind != canon.Number {
		return s.invalid("must be a number, such as -2")
	}
	if _, ok := parseDecimal(s.operand.Text); !ok {
		return s.invalid("the number " + tooLong)
	}
	return nil
}

// checkOverlaps returns a fault if a step touches the path of another step or of the merge patch, or a path inside it.
func (e *Edit) checkOverlaps() *fault.Fault {
	for i := range e.steps {
		s, other := &e.steps[i], ""
		if i > 0 && hasPrefix(s.path, e.steps[i-1].path) {
			other = e.steps[i-1].part
		} else if touches(e.set, s.path) {
			other = set
		}
		if other != "" {
			return s.invalid("overlaps a path of " + other + "; change each path once, or use a batch of two calls")
		}
	}
	return nil
}

// touches reports whether a merge patch writes a path, a member inside it, or a whole value around it.
func touches(patch canon.Value, path []string) bool {
	for _, name := range path {
		var named bool
		if patch, named = patch.Get(name); !named {
			return false
		}
		if len(patch.Members) == 0 {
			return true
		}
	}
	return true
}

// HiddenPart returns the name of a part that names a hidden path, or a value around one; empty if there is none. The answer does
// not depend on hidden data.
func (e *Edit) HiddenPart(mask *redaction.Mask, data []byte) string {
	if len(e.set.Members) > 0 && (mask.Protects(e.set, canon.Value{}) || mask.ReplacesList(e.set, data)) {
		return set
	}
	for i := range e.steps {
		if mask.Affects(e.steps[i].path) {
			return e.steps[i].part
		}
	}
	return ""
}

// Apply returns the data after the change.
func (e *Edit) Apply(data []byte) ([]byte, *fault.Fault) {
	before, f := canon.ParseObjects(data)
	if f != nil {
		return nil, f
	}
	var results []assignment
	for i := range e.steps {
		s := &e.steps[i]
		value, f := s.result(before)
		if f != nil {
			return nil, f
		}
		if value != nil {
			results = append(results, assignment{s.path, value})
		}
	}
	patch, f := patchOf(results)
	if f != nil {
		return nil, f
	}
	return canon.Merge(canon.Merge(before, e.set), patch).Append(nil), nil
}

// Named returns a merge patch that names the same paths as the change. The paths of add, insert and remove have their operands.
func (e *Edit) Named() ([]byte, *fault.Fault) {
	operands := make([]assignment, len(e.steps))
	for i := range e.steps {
		operands[i] = assignment{e.steps[i].path, e.steps[i].operand.Append(nil)}
	}
	patch, f := patchOf(operands)
	if f != nil {
		return nil, f
	}
	return canon.Merge(e.set, patch).Append(nil), nil
}

// result returns the new value at the path of the step; nil if a missing member stays missing.
func (s *step) result(data canon.Value) ([]byte, *fault.Fault) {
	value, exists := data, true
	for i := 0; i < len(s.path) && exists; i++ {
		if value.Kind != canon.Object {
			return nil, s.invalid("the path leads through " + kindNames[value.Kind] + "; it can only lead through objects")
		}
		value, exists = value.Get(s.path[i])
	}
	switch {
	case !exists && s.part == remove:
		return nil, nil
	case !exists && s.part == add:
		return s.sum("0")
	case !exists:
		return inserted(nil, s.operand.Elems), nil
	case s.part == add && value.Kind == canon.Number:
		return s.sum(value.Text)
	case s.part == add:
		return nil, s.invalid("the object has " + kindNames[value.Kind] + " at this path, not a number; replace it with set")
	case value.Kind != canon.Array:
		return nil, s.invalid("the object has " + kindNames[value.Kind] + " at this path, not a list; replace it with set")
	}
	list, f := canon.Parse(value.Append(nil)) // ParseObjects has kept it encoded
	if f != nil {
		return nil, f
	}
	if s.part == insert {
		return inserted(list.Elems, s.operand.Elems), nil
	}
	return removed(list.Elems, s.operand.Elems), nil
}

var kindNames = [...]string{
	canon.Null: "null", canon.Bool: "a boolean", canon.Number: "a number", canon.String: "a text", canon.Array: "a list", canon.Object: "an object",
}

// sum returns a stored number plus the operand.
func (s *step) sum(stored string) ([]byte, *fault.Fault) {
	number, ok := parseDecimal(stored)
	if !ok {
		return nil, s.invalid("the number in the object " + tooLong + "; replace it with set")
	}
	operand, _ := parseDecimal(s.operand.Text) // Parse has checked it
	text := number.plus(operand).String()
	if len(text) > canon.MaxNumber {
		return nil, s.invalid("the sum " + tooLong)
	}
	return []byte(text), nil
}

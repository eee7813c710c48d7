package mcp

import (
	"bytes"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// invocation is a call of a tool with checked arguments.
type invocation struct {
	tool *tool
	// input has the arguments for the operation, and extra has the arguments for the tool.
	input, extra canon.Value
	key          string
}

// decode checks the names of all arguments, and the values of the tool's own. The gateway checks the others.
func (t *tool) decode(arguments []byte) (invocation, *fault.Fault) {
	in := invocation{tool: t, input: emptyObject, extra: emptyObject}
	all, f := t.parse(arguments)
	if f != nil {
		return in, f
	}
	for _, m := range all.Members {
		field, known := t.arguments.Field(m.Name)
		switch {
		case !known:
			return in, t.unknownArgument(m.Name)
		case m.Name != KeyArgument && !slices.Contains(t.extra, field):
			in.input = in.input.With(m.Name, m.Value)
		case isOmitted(field, m.Value):
		default:
			if f := checkArgument(field, m.Value); f != nil {
				return in, f
			}
			in.extra = in.extra.With(m.Name, m.Value)
		}
	}
	for _, field := range t.extra {
		if _, given := in.extra.Get(field.Name); field.Required && !given {
			return in, fault.InvalidAs("/"+field.Name, "required", "is required")
		}
	}
	if t.op != nil {
		in.input = withoutInvalidBlanks(t.op, in.input)
	}
	if key, given := in.extra.Get(KeyArgument); given {
		in.key, f = wire.IdempotencyKey([]string{key.Text}, false)
		if f != nil {
			return in, refuse(f.Code, KeyArgument, KeyArgument+" "+f.Items[0].Detail, "Use a new UUID, or omit it.")
		}
	}
	return in, nil
}

// isOmitted reports whether a value stands for the absence of one of a tool's own arguments. The text null is a valid key of a file, and
// a valid search.
func isOmitted(f *op.Field, v canon.Value) bool {
	if f.Required {
		return v.Kind == canon.Null
	}
	return isBlank(v) || isNullText(v) && f.Name != "key" && f.Name != "search"
}

// parse returns the arguments as an object, without the members of clients, and with JSON texts parsed.
func (t *tool) parse(arguments []byte) (canon.Value, *fault.Fault) {
	all, f := op.ParseInput(Arguments(arguments))
	if f != nil {
		return all, f
	}
	if all.Kind != canon.Object {
		return all, fault.New(fault.ValidationFailed, "the arguments must be a JSON object")
	}
	return parseTexts(t.arguments, joinLists(t.arguments, withoutClientMembers(t.arguments, all)))
}

// Arguments returns the member arguments of a tool call as JSON, also if the client has sent that JSON as a string.
// It returns nil if there are none.
func Arguments(member []byte) []byte {
	if bytes.HasPrefix(member, []byte(`"`)) {
		member = bytes.TrimSpace([]byte(decoded[string](member)))
	}
	if len(member) == 0 || string(member) == "null" {
		return nil
	}
	return member
}

func (t *tool) unknownArgument(name string) *fault.Fault {
	names := make([]string, len(t.arguments.Fields))
	for i, f := range t.arguments.Fields {
		names[i] = f.Name
	}
	fix := "Omit it; " + t.name + " has no arguments."
	if len(names) > 0 {
		fix = "Use only these arguments: " + strings.Join(names, ", ") + "."
	}
	return refuse(fault.ValidationFailed, canon.Pointer(name), "unknown argument", fix)
}

func checkArgument(f *op.Field, v canon.Value) *fault.Fault {
	switch {
	case f.Form == op.FormJSON && v.Kind != canon.Object:
		return fault.Invalid("/"+f.Name, "must be a JSON object")
	case f.Form == op.FormArray && v.Kind != canon.Array:
		return fault.Invalid("/"+f.Name, "must be an array")
	case f.Form == op.FormString && v.Kind != canon.String:
		return fault.Invalid("/"+f.Name, "must be a string")
	case f.Form == op.FormInteger && (v.Kind != canon.Number || strings.Trim(v.Text, "0123456789") != ""):
		return fault.Invalid("/"+f.Name, "must be an integer that is not negative")
	case f.Enum != nil && !slices.Contains(f.Enum, v.Text):
		return fault.Invalid("/"+f.Name, "must be one of "+strings.Join(f.Enum, ", "))
	}
	return nil
}

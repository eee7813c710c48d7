package mcp

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// lenientInput corrects the forms in which models and their clients send an input. It changes only values that the operation
// would reject, and nothing inside of free-form JSON such as data.
func lenientInput(o *op.Operation, input canon.Value) (canon.Value, *fault.Fault) {
	input, f := parseTexts(o.Input, joinLists(o.Input, withoutClientMembers(o.Input, input)))
	if f != nil {
		return input, f
	}
	return withoutInvalidBlanks(o, input), nil
}

// clientMembers are the members that clients add to the arguments of a model. No operation declares them.
var clientMembers = []string{
	"toolCallId", "sessionId", "chatInput", // n8n
	"random_string",     // Cursor
	"security_context",  // CrewAI
	"wait_for_previous", // Gemini CLI
}

// withoutClientMembers removes the clientMembers from the top of an input, and the action that a chat in n8n adds. Any other
// action is the model's own: it may be meant to narrow a write, so it must not be ignored.
func withoutClientMembers(s *op.Shape, input canon.Value) canon.Value {
	_, declared := s.Field("action")
	if textOf(input, "action") == "sendMessage" && (!declared || has(input, "chatInput")) {
		input = without(input, "action")
	}
	input.Members = slices.DeleteFunc(input.Members, func(m canon.Member) bool { return slices.Contains(clientMembers, m.Name) })
	return input
}

// parseTexts replaces strings by the JSON that they contain, where the shape requires an object, an array, an integer or a boolean.
func parseTexts(s *op.Shape, input canon.Value) (canon.Value, *fault.Fault) {
	var p textParser
	p.convert(s, &input, "")
	if p.fault != nil || !p.parsed {
		return input, p.fault
	}
	return canon.Parse(input.Append(nil)) // the limits of the parser apply to the whole input
}

// parsedKinds are the kinds of the values that parseTexts accepts as text.
var parsedKinds = map[op.Form]canon.Kind{
	op.FormObject: canon.Object, op.FormMap: canon.Object, op.FormJSON: canon.Object,
	op.FormArray: canon.Array, op.FormInteger: canon.Number, op.FormBoolean: canon.Bool,
}

type textParser struct {
	// parsed reports that a text was replaced. fault is about the first text with malformed JSON.
	parsed bool
	fault  *fault.Fault
}

// convert changes the value at a JSON Pointer, and the values in it that the shape describes.
func (p *textParser) convert(s *op.Shape, v *canon.Value, at string) {
	if kind, parses := parsedKinds[s.Form]; parses && v.Kind == canon.String {
		p.parse(kind, v, at)
	}
	if s.Form == op.FormInteger && v.Kind == canon.Number { // some clients have only floating point, and write 10.0
		if whole, fraction, _ := strings.Cut(v.Text, "."); strings.Trim(fraction, "0") == "" {
			v.Text = whole
		}
	}
	eachChild(s, v, at, p.convert)
}

// parse replaces a string by its JSON if that has the required kind. The decoder reports other strings.
func (p *textParser) parse(kind canon.Kind, v *canon.Value, at string) {
	parsed, f := canon.Parse([]byte(v.Text))
	start := strings.TrimSpace(v.Text)
	switch {
	case f == nil && parsed.Kind == kind:
		*v, p.parsed = parsed, true
	case f != nil && p.fault == nil && (strings.HasPrefix(start, "{") || strings.HasPrefix(start, "[")):
		p.fault = fault.Invalid(at, "is a string with invalid JSON: "+f.Detail)
	}
}

// eachChild calls fn for the members or elements of a value that its shape describes. Free-form JSON has none.
func eachChild(s *op.Shape, v *canon.Value, at string, fn func(s *op.Shape, v *canon.Value, at string)) {
	if s.Form == op.FormArray {
		for i := range v.Elems {
			fn(s.Elem, &v.Elems[i], at+"/"+strconv.Itoa(i))
		}
	}
	for i := range v.Members {
		m := &v.Members[i]
		if f, declared := s.Field(m.Name); declared {
			fn(requiredShape(f), &m.Value, at+"/"+canon.Pointer(m.Name))
		} else if s.Form == op.FormMap {
			fn(s.Elem, &m.Value, at+"/"+canon.Pointer(m.Name))
		}
	}
}

// isSchema reports whether a member is a JSON Schema. Its declaration accepts any value, but a string is not a schema.
func isSchema(f *op.Field) bool { return f.Form == op.FormAny && f.Name == "schema" }

func requiredShape(f *op.Field) *op.Shape {
	if isSchema(f) {
		return &op.Shape{Form: op.FormJSON}
	}
	return f.Shape
}

// isBlank reports whether a value is null or the empty string.
func isBlank(v canon.Value) bool {
	return v.Kind == canon.Null || v.Kind == canon.String && v.Text == ""
}

// isNullText reports whether a value is the text null, which some clients send for an omitted argument.
func isNullText(v canon.Value) bool { return v.Kind == canon.String && v.Text == "null" }

// blank is null, the text null or the empty string as the value of an optional member.
type blank struct {
	field *op.Field
	kind  canon.Kind
	text  string
}

// parsedMembers are the members beside pathMembers whose syntax only the handler of an operation checks.
var parsedMembers = []string{"at", "filter", "if", "through", "time_zone"}

// failsAfterDecoding reports whether a blank is invalid although the decoder accepts it.
func (b blank) failsAfterDecoding() bool {
	f := b.field
	return f.Name == "cursor" || isSchema(f) || b.text != "" && (takesPaths(f) || slices.Contains(parsedMembers, f.Name))
}

// withoutInvalidBlanks removes the blanks that the operation rejects. The others keep their meaning, such as clearing a description.
func withoutInvalidBlanks(o *op.Operation, input canon.Value) canon.Value {
	// A fault lists only some problems, so each one stands for the same blank in all items of a list.
	b := blankRemover{invalid: map[blank]bool{}}
	for {
		b.kept = map[string]blank{}
		b.remove(o.Input, &input, "")
		if len(b.kept) == 0 {
			return input
		}
		if _, f := op.Decode(o, input); f == nil || !b.learn(f) {
			return input
		}
	}
}

type blankRemover struct {
	invalid map[blank]bool
	// kept has the other blanks by their JSON Pointers.
	kept map[string]blank
}

// remove removes the invalid blanks from a value, and notes the others.
func (b *blankRemover) remove(s *op.Shape, v *canon.Value, at string) {
	v.Members = slices.DeleteFunc(v.Members, func(m canon.Member) bool {
		f, declared := s.Field(m.Name)
		if !declared || f.Required || f.Prepared || !isBlank(m.Value) && !isNullText(m.Value) {
			return false
		}
		found := blank{f, m.Value.Kind, m.Value.Text}
		if b.invalid[found] || found.failsAfterDecoding() {
			return true
		}
		b.kept[at+"/"+canon.Pointer(m.Name)] = found
		return false
	})
	eachChild(s, v, at, b.remove)
}

// learn marks the blanks that a fault is about as invalid, and reports whether there are any.
func (b *blankRemover) learn(f *fault.Fault) (learned bool) {
	for _, item := range f.Items {
		if found, kept := b.kept[cmp.Or(item.Pointer, "/"+item.Parameter)]; kept {
			b.invalid[found], learned = true, true
		}
	}
	return learned
}

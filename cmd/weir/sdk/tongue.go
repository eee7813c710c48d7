package sdk

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/slicesx"
)

// typeSyntax describes how a language writes types.
type typeSyntax struct {
	// anything is an untyped value, object an object with unspecified members.
	anything, object string
	// scalars maps JSON Schema types to types of the language.
	scalars map[string]string
	// list, dict and orNull are formats with %s for the inner type.
	list, dict, orNull string
	// none is the result of an operation without a response, bytes a result that is not JSON.
	none, bytes string
	// named returns the type for a named schema.
	named func(name string) string
}

// of returns the type for a schema.
func (t typeSyntax) of(s *schema) string {
	switch {
	case s == nil:
		return t.anything
	case s.Ref != "":
		return t.named(s.Ref[strings.LastIndex(s.Ref, "/")+1:])
	case len(s.AllOf) == 1:
		return t.of(s.AllOf[0])
	case len(s.AnyOf) == 2 && slices.Equal(s.AnyOf[1].Type, types{"null"}):
		return fmt.Sprintf(t.orNull, t.of(s.AnyOf[0]))
	case len(s.Type) == 0:
		return t.anything
	}
	name := t.scalars[s.Type[0]]
	switch s.Type[0] {
	case "array":
		name = fmt.Sprintf(t.list, t.of(s.Items))
	case "object":
		name = t.object
		if values, ok := s.values(); ok {
			name = fmt.Sprintf(t.dict, t.of(values))
		}
	}
	if s.nullable() {
		return fmt.Sprintf(t.orNull, name)
	}
	return name
}

// returns returns the type of the result of an operation.
func (t typeSyntax) returns(o *operation) string {
	for _, status := range slices.Sorted(maps.Keys(o.Responses)) {
		switch answer := o.Responses[status].Content; {
		case status[0] != '2':
		case len(answer) == 0:
			return t.none
		case answer["application/json"].Schema == nil:
			return t.bytes
		default:
			return t.of(answer["application/json"].Schema)
		}
	}
	return t.none
}

func (s *schema) nullable() bool { return slices.Contains(s.Type, "null") }

// values returns the schema of the values of a map.
func (s *schema) values() (*schema, bool) {
	values := &schema{}
	if len(s.Additional) == 0 || s.Additional[0] != '{' || json.Unmarshal(s.Additional, values) != nil {
		return nil, false
	}
	return values, true
}

// class returns the type name for a noun: tuple_rule becomes TupleRule.
func class(noun string) string {
	var name strings.Builder
	for part := range strings.SplitSeq(noun, "_") {
		name.WriteString(strings.ToUpper(part[:1]) + part[1:])
	}
	return name.String()
}

// notes documents an operation and its arguments.
func notes(o *operation, name func(parameter) string) string {
	lines := []string{o.Summary, "", o.Description, ""}
	for _, p := range slices.Concat(o.InPath(), o.Named()) {
		if p.Description != "" {
			lines = append(lines, name(p)+": "+p.Description)
		}
	}
	if o.Keyed() {
		lines = append(lines, "idempotency_key: a retried call with the same key takes effect once (default: a random key)")
	}
	return strings.Join(lines, "\n")
}

// pairs returns the entries of a map from the names of parameters to their arguments.
func pairs(list []parameter, argument func(parameter) string) string {
	all := slicesx.Map(list, func(p parameter) string { return fmt.Sprintf("%q: %s", p.Name, argument(p)) })
	return strings.Join(all, ", ")
}

// target returns the path of an operation as a sum of texts, which is the same in Go and Python.
func target(o *operation, escaped func(parameter) string) string {
	text := `"` + o.Path + `"`
	for _, p := range o.InPath() {
		text = strings.ReplaceAll(text, "{"+p.Name+"}", `" + `+escaped(p)+` + "`)
	}
	return strings.TrimSuffix(text, ` + ""`)
}

// routesBeside returns the words that select another operation in the place of an ID, such as count in /v1/objects/{id}.
func routesBeside(d *document, o *operation, p parameter) (words []string) {
	if len(p.Schema.Prefixes) == 0 {
		return nil
	}
	before, after, _ := strings.Cut(o.Path, "{"+p.Name+"}")
	for path, item := range d.Paths {
		rest, starts := strings.CutPrefix(path, before)
		word, ends := strings.CutSuffix(rest, after)
		if starts && ends && !strings.ContainsAny(word, "/{") && item[strings.ToLower(o.Method)] != nil {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return words
}

// reservedIDs returns the result of routesBeside for a parameter as a list of literals, such as "count", "export".
func reservedIDs(d *document, o *operation, p parameter) string {
	return strings.Join(slicesx.Map(routesBeside(d, o, p), strconv.Quote), ", ")
}

// width is the maximum line length of descriptions.
const width = 100

// comment wraps a text into lines with a prefix.
func comment(prefix, text string) string {
	var b strings.Builder
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		line := strings.TrimRight(prefix, " ")
		for word := range strings.FieldsSeq(paragraph) {
			if len(line) > len(prefix) && len(line)+len(word) >= width {
				b.WriteString(line + "\n")
				line = strings.TrimRight(prefix, " ")
			}
			line += " " + word
		}
		b.WriteString(line + "\n")
	}
	return strings.TrimRight(b.String(), "\n")
}

// Package filter builds filters from values, so that the text of a user cannot change their meaning:
//
//	f := filter.New("data.name = ? AND data.tag IN ?", name, tags)
//
// Pass f.String() wherever an operation takes a filter.
package filter

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
)

// Filter is a condition, or the error that occurred while it was built.
type Filter struct{ part Part }

// Part is a pattern or a path for a place in a filter.
type Part struct {
	text string
	err  error
}

// String returns the text of the filter. After an error, it is a text that every node refuses.
func (f Filter) String() string {
	if f.part.err != nil {
		return "!(" + f.part.err.Error() + ")"
	}
	return f.part.text
}

// Err returns the first mistake in a template or its values, or nil.
func (f Filter) Err() error { return f.part.err }

// New returns a filter with a value in the place of each question mark. The template must not contain a user's text.
//
// A value is anything that encodes to a JSON string, number, boolean or null, such as a time.Time, a json.Number or a
// *big.Int. A slice becomes the list of IN, and another Filter is put in parentheses.
func New(template string, values ...any) Filter {
	texts, closed := split(template)
	if !closed {
		return Filter{Part{err: errors.New("filter: the template has a quote that is not closed")}}
	}

	parts := make([]Part, len(values))
	for i, value := range values {
		parts[i] = write(value)
	}

	return Filter{interleave(texts, parts)}
}

// AllOf returns a filter that matches if all of some filters do.
func AllOf(filters ...Filter) Filter { return join(filters, " AND ", "id IS NOT NULL") }

// AnyOf returns a filter that matches if one of some filters does.
func AnyOf(filters ...Filter) Filter { return join(filters, " OR ", "id IS NULL") }

// Like returns a pattern for LIKE in which only the % of the template are wildcards: Like("%?%", words).
func Like(template string, texts ...string) Part {
	literals := make([]Part, len(texts))
	for i, text := range texts {
		literals[i].text = strings.NewReplacer(`\`, `\\`, `%`, `\%`).Replace(text)
	}

	pattern := interleave(strings.Split(strings.ReplaceAll(template, `\`, `\\`), "?"), literals)
	if pattern.err != nil {
		return pattern
	}

	quoted := scalar(pattern.text)
	if strings.Contains(pattern.text, `\\`) {
		quoted.text += ` ESCAPE '\'`
	}

	return quoted
}

// Path returns the path of a field of the data: Path("address", "zip code").
func Path(names ...string) Part {
	steps := []string{"data"}
	for _, name := range names {
		steps = append(steps, "`"+strings.ReplaceAll(name, "`", "``")+"`")
	}

	return Part{text: strings.Join(steps, ".")}
}

// split returns the texts between the question marks that are not in quotes, and whether all quotes are closed.
func split(template string) (texts []string, closed bool) {
	var quote byte
	start := 0
	for i := 0; i < len(template); i++ {
		switch c := template[i]; {
		case quote == '"' && c == '\\':
			i++
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
		case c == '\'' || c == '"' || c == '`':
			quote = c
		case c == '?':
			texts = append(texts, template[start:i])
			start = i + 1
		}
	}

	return append(texts, template[start:]), quote == 0
}

func interleave(texts []string, parts []Part) Part {
	if len(parts) != len(texts)-1 {
		const format = "filter: the template has %d placeholders for %d values; write a ? for each, without quotes"
		return Part{err: fmt.Errorf(format, len(texts)-1, len(parts))}
	}

	var b strings.Builder
	for i, part := range parts {
		if part.err != nil {
			return part
		}
		b.WriteString(texts[i] + part.text)
	}

	return Part{text: b.String() + texts[len(parts)]}
}

func join(filters []Filter, operator, ofNone string) Filter {
	if len(filters) == 0 {
		return New(ofNone)
	}
	return Filter{joined(reflect.ValueOf(filters), operator)}
}

// joined returns the elements of a slice with a separator between them.
func joined(slice reflect.Value, separator string) Part {
	texts := make([]string, slice.Len())
	for i := range texts {
		part := scalar(slice.Index(i).Interface())
		if part.err != nil {
			return part
		}
		texts[i] = part.text
	}
	return Part{text: strings.Join(texts, separator)}
}

func write(value any) Part {
	v := reflect.ValueOf(value)
	isList := (v.Kind() == reflect.Slice || v.Kind() == reflect.Array) && v.Type().Elem().Kind() != reflect.Uint8
	if !isList {
		return scalar(value)
	}

	list := joined(v, ", ")
	list.text = "(" + list.text + ")"

	return list
}

func scalar(value any) Part {
	switch value := value.(type) {
	case Part:
		return value
	case Filter:
		return Part{text: "(" + value.part.text + ")", err: value.part.err}
	}

	// The package json would replace the invalid bytes, so that the filter matches another text.
	if v := reflect.Indirect(reflect.ValueOf(value)); v.Kind() == reflect.String && !utf8.ValidString(v.String()) {
		return Part{err: errors.New("filter: a text is not valid UTF-8; check it before the call")}
	}

	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if encoder.Encode(value) != nil || strings.ContainsAny(b.String()[:1], "{[") {
		return Part{err: fmt.Errorf("filter: this %T is not a text, a finite number, a time, a boolean or nil", value)}
	}

	return Part{text: strings.TrimSuffix(b.String(), "\n")}
}

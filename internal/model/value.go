package model

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
)

// object is a JSON object. Its numbers are json.Number, so they keep their digits. Records are objects and not the
// types of their operations, so that a new field of an operation becomes a field of the file without any code.
type object = map[string]any

func decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()

	return decoder.Decode(into)
}

func equal(a, b any) bool { return reflect.DeepEqual(a, b) }

func number(n int) json.Number { return json.Number(strconv.Itoa(n)) }

// The functions that begin with as return an empty value for one of another kind.

func asText(v any) string {
	text, _ := v.(string)

	return text
}

func asObject(v any) object {
	members, _ := v.(object)

	return members
}

func asInteger(v any) int64 {
	digits, _ := v.(json.Number)
	n, _ := digits.Int64()

	return n
}

// asList returns the items of a list, or a list of another value. It is empty for null.
func asList(v any) []any {
	if items, ok := v.([]any); ok || v == nil {
		return items
	}

	return []any{v}
}

// asTexts is asList for texts.
func asTexts(v any) (texts []string) {
	for _, item := range asList(v) {
		texts = append(texts, asText(item))
	}

	return texts
}

// sortedList returns the distinct texts as a JSON list.
func sortedList(texts []string) []any {
	list := []any{}
	for _, text := range slices.Compact(slices.Sorted(slices.Values(texts))) {
		list = append(list, text)
	}

	return list
}

// without returns the texts of a list that another list lacks.
func without(list, other any) []string {
	others := asTexts(other)

	return slices.DeleteFunc(asTexts(list), func(text string) bool { return slices.Contains(others, text) })
}

// merged returns the members of all objects. A later object takes precedence.
func merged(all ...object) object {
	sum := object{}
	for _, o := range all {
		maps.Copy(sum, o)
	}

	return sum
}

// except returns an object without some members.
func except(o object, names ...string) object {
	rest := merged(o)
	for _, name := range names {
		delete(rest, name)
	}

	return rest
}

func sortedNames(o object) []string { return slices.Sorted(maps.Keys(o)) }

package story

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var comparison = regexp.MustCompile(`^([^=~!]*)(=|~|!~)(.*)$`)

// check returns the first of the checks that an output does not meet; empty if there is none.
func check(output []byte, checks string) string {
	for c := range strings.FieldsSeq(checks) {
		part := comparison.FindStringSubmatch(c)
		if part == nil {
			return "no fault " + c
		}
		got, want := valueAt(output, part[1]), part[3]
		if part[2] == "=" && got != want || part[2] != "=" && strings.Contains(got, want) != (part[2] == "~") {
			return fmt.Sprintf("%s fails for %.300q", c, got)
		}
	}
	return ""
}

// valueAt returns the text of a value; empty if it is absent. In a path, * selects all items of a list and # its length. A path can
// continue into a string with lines of JSON.
func valueAt(output []byte, path string) string {
	if path == "" {
		return string(output)
	}
	return textAt(string(output), strings.Split("0."+path, "."))
}

func textAt(at any, path []string) string {
	if len(path) == 0 {
		return textOf(at)
	}
	if text, ok := at.(string); ok {
		at = decodeAll(text)
	}
	members, _ := at.(map[string]any)
	items, _ := at.([]any)
	switch i, err := strconv.Atoi(path[0]); {
	case path[0] == "#":
		return strconv.Itoa(len(items))
	case path[0] == "*":
		texts := make([]string, len(items))
		for i, item := range items {
			texts[i] = textAt(item, path[1:])
		}
		return strings.Join(texts, ",")
	case err == nil && i < len(items):
		return textAt(items[i], path[1:])
	}
	return textAt(members[path[0]], path[1:])
}

func decodeAll(text string) (values []any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	for {
		var v any
		if d.Decode(&v) != nil {
			return values
		}
		values = append(values, v)
	}
}

func textOf(v any) string {
	if text, ok := v.(string); ok || v == nil {
		return text
	}
	encoded, _ := json.Marshal(v)
	return string(encoded)
}

package template

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/mail"
)

// maxDataTags bounds the number of passes over the data, which can have more than a megabyte.
const maxDataTags = 32

var dataPath = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^` + mail.DataName + `(\.[^.{}"\\\x00-\x1f]+){0,8}$`)
})

// bindData adds the values of the data tags to a context, and returns the template with their names in it. The library gets only
// single values, since it would repeat sections for arrays, and print objects in the syntax of Go.
func bindData(template string, tags []tag, data []byte, context map[string]any) string {
	var out strings.Builder
	d, at := document{values: map[string][]byte{mail.DataName: data}, arrays: map[string][]json.RawMessage{}}, 0
	for _, t := range tags {
		name := strings.ReplaceAll(t.name, ".", `\`)
		if _, bound := context[name]; !bound {
			context[name] = valueOf(d.find(t.name))
		}
		out.WriteString(template[at:t.offset] + strings.Replace(template[t.offset:t.end], t.name, name, 1))
		at = t.end
	}
	return out.String() + template[at:]
}

// document finds values in canonical JSON. It keeps the values and the arrays that it has found, by their paths.
type document struct {
	values map[string][]byte
	arrays map[string][]json.RawMessage
}

// find returns the value at a path; nil if there is none.
func (d document) find(path string) []byte {
	value, known := d.values[path]
	if known {
		return value
	}
	dot := strings.LastIndexByte(path, '.')
	parent, name := d.find(path[:dot]), path[dot+1:]
	switch {
	case len(parent) == 0:
	case parent[0] == '{':
		value = canon.Peek(parent, name)
	case parent[0] == '[':
		items, known := d.arrays[path[:dot]]
		if !known && json.Unmarshal(parent, &items) == nil {
			d.arrays[path[:dot]] = items
		}
		// An index has one spelling, since each further one would parse the item again.
		if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(items) && strconv.Itoa(i) == name {
			value = items[i]
		}
	}
	d.values[path] = value
	return value
}

// valueOf converts JSON to a value that prints as it was written, and that a section skips if it is false, 0 or empty.
func valueOf(raw []byte) any {
	var text string
	if len(raw) > 0 && raw[0] == '"' && json.Unmarshal(raw, &text) == nil {
		return text
	}
	// No text can show more of an object or an array.
	switch text = strings.ToValidUTF8(string(raw[:min(len(raw), (mail.MaxBody+1)*utf8.UTFMax)]), ""); text {
	case "null", "[]", "{}":
		return ""
	case "false":
		return false
	case "0":
		return 0
	}
	return text
}

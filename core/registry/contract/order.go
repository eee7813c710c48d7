package contract

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
)

// Limits of an order: its paths, the bytes and the names of one path, and the subschemas that are visited to find it.
const (
	maxOrdered      = 1000
	maxOrderedBytes = 256
	maxOrderedNames = 4
	maxOrderVisits  = 20_000
)

// referenceBytesPerVisit charges a long reference, which is resolved again for each value that it describes.
const referenceBytesPerVisit = 64

// Fields returns the top-level members that the schema describes, in the order of FieldOrder. The others follow.
func (c Content) Fields() []string {
	ranks := map[string]int{}
	for i, path := range c.FieldOrder {
		ranks[path] = i - len(c.FieldOrder)
	}
	paths := slices.DeleteFunc(describedPaths(parseWritten(c.Schema)), func(p search.Path) bool { return len(p) > 2 })
	slices.SortStableFunc(paths, func(a, b search.Path) int { return ranks[a.String()] - ranks[b.String()] })
	names := make([]string, len(paths))
	for i, path := range paths {
		names[i] = path[1]
	}
	return names
}

// OrderOf returns the field_order that a new contract gets from the text of its schema.
func OrderOf(schema []byte) []string {
	canonical, _ := canon.ParseLarge(schema) // an invalid text describes no paths

	return writtenOrder([]byte(`{"schema":`+string(schema)+`}`), canonical.Append(nil))
}

// writtenOrder returns the paths of the properties of a schema in the order of the input that contains it. It returns nil if the
// canonical form has the same order.
func writtenOrder(input, canonical []byte) (order []string) {
	paths := describedPaths(parseWritten(input).member("schema"))
	if slices.EqualFunc(paths, describedPaths(parseWritten(canonical)), slices.Equal) {
		return nil
	}
	for _, path := range paths {
		if slices.ContainsFunc(path, func(name string) bool { return len(name) > maxOrderedBytes }) {
			continue // quoting a long name for each of its members would be slow
		}
		if text := path.String(); len(text) <= maxOrderedBytes {
			order = append(order, text)
		}
	}
	return order
}

// nextOrder returns the order of the version that a call of Set appends. An unchanged schema keeps its order, since programs that
// repeat a call need not keep the order of JSON members.
func (c *Contract) nextOrder(in SetInput) (order []string, _ *fault.Fault) {
	if in.FieldOrder == nil && bytes.Equal(c.Schema, in.Schema) {
		return c.FieldOrder, nil
	}
	if in.FieldOrder == nil {
		return in.WrittenOrder, nil
	}
	return dataPaths(in.FieldOrder, "/field_order")
}

// dataPaths returns a list of distinct paths into the data, in their usual spelling. pointer is its place in the input.
func dataPaths(texts []string, pointer string) (paths []string, _ *fault.Fault) {
	seen := map[string]bool{}
	for i, text := range texts {
		at := pointer + "/" + strconv.Itoa(i)
		if len(text) > maxOrderedBytes {
			return nil, fault.Invalid(at, "must have at most "+strconv.Itoa(maxOrderedBytes)+" bytes")
		}

		path, f := search.ParsePath(text, at)
		if f != nil {
			return nil, f
		}
		if !path.InData() {
			return nil, fault.Invalid(at, "must lead into the data, such as data.title")
		}
		if seen[path.String()] {
			return nil, fault.Invalid(at, "is an earlier path; name each path once")
		}

		seen[path.String()] = true
		paths = append(paths, path.String())
	}

	return paths, nil
}

// written is a JSON value whose members are in the order of its text. The names of an array are its indexes.
type written struct {
	text    string
	names   []string
	members map[string]*written
}

// parseWritten parses a text that package canon has accepted, which limits its depth.
func parseWritten(text []byte) *written {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return readWritten(decoder)
}

// readWritten returns the next value; nil after an error.
func readWritten(decoder *json.Decoder) *written {
	token, err := decoder.Token()
	if err != nil {
		return nil
	}
	opening, nested := token.(json.Delim)
	if !nested {
		text, _ := token.(string)
		return &written{text: text}
	}
	w := &written{members: map[string]*written{}}
	for decoder.More() {
		name := &written{text: strconv.Itoa(len(w.names))}
		if opening == '{' {
			name = readWritten(decoder)
		}
		value := readWritten(decoder)
		if name == nil || value == nil {
			return nil
		}
		w.names = append(w.names, name.text)
		w.members[name.text] = value
	}
	if _, err := decoder.Token(); err != nil {
		return nil
	}
	return w
}

func (w *written) member(name string) *written {
	if w == nil {
		return nil
	}
	return w.members[name]
}

// resolve returns the subschema that a reference names by a JSON Pointer; nil for any other reference.
func (w *written) resolve(reference string) *written {
	_, fragment, _ := strings.Cut(reference, "#")
	pointer := canon.PercentDecode(fragment)
	if !strings.HasPrefix(pointer, "/") {
		return nil
	}
	for token := range strings.SplitSeq(pointer[1:], "/") {
		w = w.member(canon.PointerName(token))
	}
	return w
}

// describedValue is a path into the data, with the subschemas that describe its value or the items of its list.
type describedValue struct {
	path    search.Path
	schemas []*written
}

// pathFinder collects the paths that a schema describes, level by level, so that the limits cut off the deepest ones.
type pathFinder struct {
	root   *written
	values []*describedValue
	visits int
	// visited and children belong to the value whose subschemas are being visited.
	visited  map[*written]bool
	children map[string]*describedValue
}

// describedPaths returns the paths of the properties of a schema, in the order of its text within each object.
func describedPaths(root *written) (paths []search.Path) {
	f := pathFinder{root: root, values: []*describedValue{{search.Path{search.Data}, []*written{root}}}}
	for i := 0; i < len(f.values) && len(f.values[i].path) <= maxOrderedNames; i++ {
		f.visited, f.children = map[*written]bool{}, map[string]*describedValue{}
		for _, schema := range f.values[i].schemas {
			f.visit(f.values[i].path, schema)
		}
	}
	for _, value := range f.values[1:] {
		paths = append(paths, value.path)
	}
	return paths
}

// visit adds the properties of a subschema, and of those that apply to the same value.
func (f *pathFinder) visit(path search.Path, schema *written) {
	if schema == nil || f.visited[schema] || f.visits > maxOrderVisits {
		return
	}
	f.visited[schema] = true
	for _, keyword := range schema.names {
		f.visits++
		value := schema.members[keyword]
		switch keyword {
		case "$ref":
			f.visits += len(value.text) / referenceBytesPerVisit
			f.visit(path, f.root.resolve(value.text))
		case "items":
			f.visit(path, value)
		case "allOf", "anyOf", "oneOf":
			f.visits += len(value.names)
			for _, index := range value.names {
				f.visit(path, value.members[index])
			}
		case "properties":
			f.visits += len(value.names)
			for _, name := range value.names {
				f.add(path, name, value.members[name])
			}
		}
	}
}

func (f *pathFinder) add(parent search.Path, name string, schema *written) {
	if f.children[name] == nil {
		if len(f.values) > maxOrdered {
			return
		}
		f.children[name] = &describedValue{path: append(slices.Clone(parent), name)}
		f.values = append(f.values, f.children[name])
	}
	f.children[name].schemas = append(f.children[name].schemas, schema)
}

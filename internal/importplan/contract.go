package importplan

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

// kindSet has the kinds that a schema mentions for a member, apart from null. It is empty if the schema mentions none.
type kindSet []datafile.Kind

// or returns the kinds of two alternatives.
func (a kindSet) or(b ...datafile.Kind) kindSet {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(k datafile.Kind) bool { return k == "" })
}

// and returns the kinds of two schemas that both apply. If they have none in common, the store has to name the violation.
func (a kindSet) and(b kindSet) kindSet {
	common := slices.DeleteFunc(slices.Clone(a), func(k datafile.Kind) bool { return !slices.Contains(b, k) })
	if len(common) == 0 {
		return a.or(b...)
	}
	return common
}

// schemaWalk looks up paths in a JSON Schema.
type schemaWalk struct {
	root  canon.Value
	steps int
	// patterns has nil for a pattern that is not in the syntax of RE2.
	patterns map[string]*regexp.Regexp
	// assertsFormats and references are from the contract of the schema.
	assertsFormats bool
	references     []declaredReference
}

// maxSteps ends a walk in a schema whose references multiply.
const maxSteps = 10_000

var kindOfType = map[string]datafile.Kind{
	"string": datafile.Text, "integer": datafile.Number, "number": datafile.Number, "boolean": datafile.Boolean, "array": datafile.Nested, "object": datafile.Nested,
}

// kindsAt returns the kinds of the member at a path.
func (w *schemaWalk) kindsAt(path []string) kindSet {
	w.steps = 0
	return w.kinds(w.root, path)
}

func (w *schemaWalk) kinds(schema canon.Value, path []string) (kinds kindSet) {
	w.steps++
	if schema.Kind != canon.Object || w.steps > maxSteps {
		return nil
	}
	if len(path) == 0 {
		kinds = declaredKinds(schema)
	} else {
		for _, part := range w.schemasOf(schema, path[0]) {
			kinds = kinds.and(w.kinds(part, path[1:]))
		}
	}
	kinds = kinds.and(w.kinds(w.referenced(datafile.Member(schema, "$ref").Text), path))
	for _, part := range datafile.Member(schema, "allOf").Elems {
		kinds = kinds.and(w.kinds(part, path))
	}
	for _, keyword := range []string{"anyOf", "oneOf"} {
		var alternatives kindSet
		for _, part := range datafile.Member(schema, keyword).Elems {
			alternatives = alternatives.or(w.kinds(part, path)...)
		}
		kinds = kinds.and(alternatives)
	}
	if len(kinds) == 0 { // a condition may hold only for some rows, so it does not narrow the kinds
		kinds = w.kinds(datafile.Member(schema, "then"), path).or(w.kinds(datafile.Member(schema, "else"), path)...)
	}
	return kinds
}

// declaredKinds returns the kinds of the keywords type, enum and const.
func declaredKinds(schema canon.Value) kindSet {
	types := kindSet{}.or(kindOfType[datafile.Member(schema, "type").Text])
	for _, name := range datafile.Member(schema, "type").Elems {
		types = types.or(kindOfType[name.Text])
	}
	values := kindSet{}.or(datafile.KindOf(datafile.Member(schema, "const")))
	for _, v := range datafile.Member(schema, "enum").Elems {
		values = values.or(datafile.KindOf(v))
	}
	return types.and(values)
}

// schemasOf returns the subschemas that apply to a member of an object.
func (w *schemaWalk) schemasOf(schema canon.Value, name string) (parts []canon.Value) {
	if part, ok := datafile.Member(schema, "properties").Get(name); ok {
		parts = append(parts, part)
	}
	mayMatch := false
	for _, m := range datafile.Member(schema, "patternProperties").Members {
		pattern, known := w.patterns[m.Name]
		if !known {
			pattern, _ = regexp.Compile(m.Name) // nil for another syntax
			w.patterns[m.Name] = pattern
		}
		if pattern == nil {
			mayMatch = true
		} else if pattern.MatchString(name) {
			parts = append(parts, m.Value)
		}
	}
	if len(parts) == 0 && !mayMatch {
		parts = append(parts, datafile.Member(schema, "additionalProperties"))
	}
	return parts
}

// referenced returns the schema that a reference names by a JSON Pointer, or the definition that it names by an anchor or an ID. It
// returns null for other references.
func (w *schemaWalk) referenced(reference string) canon.Value {
	if reference == "" {
		return canon.Value{}
	}
	reference = strings.TrimPrefix(reference, datafile.Member(w.root, "$id").Text)
	if reference != "#" && !strings.HasPrefix(reference, "#/") {
		for _, m := range slices.Concat(datafile.Member(w.root, "$defs").Members, datafile.Member(w.root, "definitions").Members) {
			if slices.Contains([]string{"#" + datafile.Member(m.Value, "$anchor").Text, datafile.Member(m.Value, "$id").Text, datafile.Member(m.Value, "id").Text}, reference) {
				return m.Value
			}
		}
		return canon.Value{}
	}
	if decoded, err := url.PathUnescape(reference); err == nil {
		reference = decoded
	}
	v := w.root
	for _, name := range strings.Split(reference, "/")[1:] {
		if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(v.Elems) {
			v = v.Elems[i]
		} else {
			v = datafile.Member(v, canon.PointerName(name))
		}
	}
	return v
}

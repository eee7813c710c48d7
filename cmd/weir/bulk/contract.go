package bulk

import (
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/datafile"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// expectKinds gives the columns the kinds that the contracts of a type require.
func (r *results) expectKinds(runner op.Runner, objectType string) error {
	if len(r.file.Columns) == 0 {
		return nil
	}
	page, err := contract.List.Call(r.command.Context(), runner, contract.ListInput{Type: objectType})
	if f, ok := fault.Of(err); ok && f.Status() == http.StatusForbidden {
		r.note("you may not list contracts, so the kinds of the columns come from their cells")
		return nil
	}
	for _, c := range page.Items {
		root, _ := canon.Parse(c.Schema) // the store has parsed it
		for _, column := range r.file.Columns {
			if kinds := (&schemaWalk{root: root}).kinds(root, column.Path); len(kinds) == 1 {
				column.Expect(kinds[0])
			}
		}
	}
	return err
}

// schemaWalk looks up one path in a JSON Schema.
type schemaWalk struct {
	root  canon.Value
	steps int
}

// maxSteps ends a walk in a schema whose references multiply.
const maxSteps = 10_000

var (
	kindOfType = map[string]datafile.Kind{
		"string": datafile.Text, "integer": datafile.Number, "number": datafile.Number, "boolean": datafile.Boolean, "array": datafile.Nested, "object": datafile.Nested,
	}
	kindOfValue = map[canon.Kind]datafile.Kind{
		canon.String: datafile.Text, canon.Number: datafile.Number, canon.Bool: datafile.Boolean, canon.Array: datafile.Nested, canon.Object: datafile.Nested,
	}
)

// kinds returns the kinds that a schema mentions for the member at a path, apart from null.
func (w *schemaWalk) kinds(schema canon.Value, path []string) (kinds []datafile.Kind) {
	w.steps++
	if w.steps > maxSteps {
		return nil
	}
	get := func(name string) canon.Value {
		v, _ := schema.Get(name) // null if it is absent
		return v
	}
	if len(path) == 0 {
		for _, name := range slices.Concat(get("type").Elems, []canon.Value{get("type")}) {
			kinds = append(kinds, kindOfType[name.Text])
		}
		for _, v := range slices.Concat(get("enum").Elems, []canon.Value{get("const")}) {
			kinds = append(kinds, kindOfValue[v.Kind])
		}
	} else if member, ok := get("properties").Get(path[0]); ok {
		kinds = w.kinds(member, path[1:])
	} else if other := get("additionalProperties"); other.Kind == canon.Object && get("patternProperties").Kind == canon.Null {
		kinds = w.kinds(other, path[1:])
	}
	for _, part := range slices.Concat(get("allOf").Elems, get("anyOf").Elems, get("oneOf").Elems, w.referenced(get("$ref").Text)) {
		kinds = append(kinds, w.kinds(part, path)...)
	}
	slices.Sort(kinds)
	return slices.DeleteFunc(slices.Compact(kinds), func(k datafile.Kind) bool { return k == "" })
}

// referenced returns the schema at a JSON Pointer into the document, if the reference is one.
func (w *schemaWalk) referenced(reference string) []canon.Value {
	names := strings.Split(reference, "/")
	if names[0] != "#" {
		return nil
	}
	v := w.root
	for _, name := range names[1:] {
		v, _ = v.Get(canon.PointerName(name)) // null has no kinds
	}
	return []canon.Value{v}
}

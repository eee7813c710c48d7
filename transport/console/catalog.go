package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/transport/openapi"
	"github.com/weir-store/weir/transport/wire"
)

// operations returns a module with the kind and the route of each operation whose name is a string literal in a file.
func operations(catalog *op.Catalog, files map[string][]byte) ([]byte, error) {
	literals := map[string]bool{}
	for _, body := range files {
		for part := range bytes.SplitSeq(body, []byte(`"`)) {
			literals[string(part)] = true
		}
	}
	table := map[string]string{"batch": "command POST " + wire.BatchPath} // it is not in the catalog
	for _, o := range catalog.Operations() {
		if routes := wire.Routes(o); len(routes) > 0 && literals[o.Name] {
			table[o.Name] = fmt.Sprintf("%s %s %s", o.Kind, routes[0].Method, routes[0].Path)
		}
	}
	return module(table)
}

// noun contains the operations of a noun, as files/catalog.d.ts describes them.
type noun struct {
	Part  string            `json:"part"`
	Verbs map[string]string `json:"verbs"`
}

// index returns a module with the facts by which the console offers operations before it loads their OpenAPI parts.
func index(catalog *op.Catalog) ([]byte, error) {
	nouns, entities := map[string]noun{}, map[string]string{}
	final := []string{}
	for _, o := range catalog.Operations() {
		if routes := wire.Routes(o); len(routes) > 0 {
			if _, known := nouns[o.Noun]; !known {
				nouns[o.Noun] = noun{openapi.PartOf(o.Noun), map[string]string{}}
			}
			nouns[o.Noun].Verbs[o.Verb] = summary(routes[0])
			if o.Kind != op.KindQuery && !o.Undo.Reversible() {
				final = append(final, o.Name)
			}
		}
	}
	for _, e := range slices.Backward(catalog.Entities()) { // the lowest layer owns a shared prefix
		for _, prefix := range e.Prefixes {
			entities[prefix] = e.Name
		}
	}
	return module(map[string]any{"nouns": nouns, "entities": entities, "final": final, "defaults": defaults(catalog)})
}

// defaults returns the values that the command line gives to members without a flag, by operation and member.
func defaults(catalog *op.Catalog) map[string]map[string]any {
	all := map[string]map[string]any{}
	for _, o := range catalog.Operations() {
		values := map[string]any{}
		for _, f := range o.Input.Fields {
			if f.Hints.On {
				values[f.Name] = true
			}
			if f.Hints.Default != "" {
				values[f.Name] = f.Hints.Default
			}
		}
		if len(values) > 0 {
			all[o.Name] = values
		}
	}
	return all
}

func summary(route *wire.Route) string {
	o, path := route.Operation, route.InPath()
	kind, level, prefixes := "q", "", ""
	switch {
	case o.Kind == op.KindCommand, o.Kind == op.KindLocal && route.Method != http.MethodGet:
		kind = "c"
	case o.Paged && !slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return f.Required && !f.Path }):
		kind = "l"
	}
	switch {
	case o.By == op.ByLevel:
		level = o.Need.String()
	case o.By == op.ByPermission && strings.Contains(o.Rights, "; also "):
		level = "also"
	case o.By == op.ByPermission:
		level = "only"
	}
	if len(path) > 0 {
		prefixes = strings.Join(path[0].Prefixes, ",")
	}
	members := slicesx.Map(path, func(f *op.Field) string { return f.Name })
	words := []string{kind, strings.Join(members, ","), prefixes, level, strings.Join(slicesx.Strings(o.Permissions), ",")}
	return strings.TrimRight(strings.Join(words, " "), " ")
}

func module(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	return fmt.Appendf(nil, "export default %s\n", text), err
}

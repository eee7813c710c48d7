package sdk

import (
	"embed"
	"fmt"
	"go/format"
	"maps"
	"path"
	"slices"
	"strings"
	"text/template"

	"github.com/weir-store/weir/client/filter"
)

//go:embed golang
var golangFiles embed.FS

// golangTypes returns the types of Go. Untyped values are json.RawMessage in responses, and any in
// requests.
func golangTypes(anything string) typeSyntax {
	return typeSyntax{
		anything: anything, object: anything, list: "[]%s", dict: "map[string]%s", orNull: "*%s", bytes: "[]byte",
		scalars: map[string]string{"string": "string", "integer": "int64", "number": "float64", "boolean": "bool", binary: "[]byte"},
		named:   exported,
	}
}

var golangTemplates = template.Must(template.New("go").Funcs(template.FuncMap{
	"exported": exported, "comment": comment, "reserved": reservedIDs, "sharedFields": sharedFields,
	"given": func(s *schema) string {
		// These types can be nil without a pointer.
		return strings.NewReplacer("*[]", "[]", "*map", "map", "*json", "json").Replace(golangTypes("json.RawMessage").of(s))
	},
	"hasPrefix": strings.HasPrefix,
	"input": func(p parameter) string {
		t := golangTypes("any").of(p.Schema)
		switch {
		case p.Schema.nullable():
			return "Optional[" + t[1:] + "]"
		case p.Required || len(p.Schema.Type) == 0 || p.Schema.Type[0] == "array" || p.Schema.Type[0] == "object":
			return t
		default:
			return "Optional[" + t + "]"
		}
	},
	"notes":   func(o *operation) string { return exported(o.Verb()) + ": " + o.Summary + "\n\n" + o.Description },
	"returns": golangTypes("json.RawMessage").returns,
	"target": func(o *operation) string {
		return target(o, func(p parameter) string { return "url.PathEscape(in." + exported(p.Name) + ")" })
	},
	"fields": func(list []parameter) string {
		if len(list) == 0 {
			return "nil"
		}
		return "fields{" + pairs(list, func(p parameter) string { return "in." + exported(p.Name) }) + "}"
	},
}).ParseFS(golangFiles, "golang/*"))

// golang generates a Go module that uses only the standard library.
func golang(d *document) (map[string]string, error) {
	filters, err := filter.Source.ReadFile("filter.go")
	if err != nil {
		return nil, err
	}

	files := map[string]string{"weir/go.mod": "module weir\n\ngo 1.24\n", "weir/filter/filter.go": string(filters)}
	for _, name := range []string{"weir.go", "api.go", "typed/typed.go"} {
		var b strings.Builder
		if err := golangTemplates.ExecuteTemplate(&b, path.Base(name)+".tmpl", d); err != nil {
			return nil, err
		}
		text, err := format.Source([]byte(b.String()))
		if err != nil {
			return nil, fmt.Errorf("sdk: %s: %w", name, err)
		}
		files["weir/"+name] = string(text)
	}
	return files, nil
}

// sharedFields returns the fields of a literal that converts the variable out, of a named type, into an Object.
func sharedFields(d *document, name string) string {
	var b strings.Builder
	for _, member := range slices.Sorted(maps.Keys(d.Components.Schemas["Object"].Properties)) {
		if d.Components.Schemas[name].Properties[member] != nil {
			fmt.Fprintf(&b, "\n%[1]s: out.%[1]s,", exported(member))
		}
	}
	return b.String() + "\n"
}

// initialisms are written in capitals in Go names.
var initialisms = []string{"id", "url", "urn", "api", "http", "ip", "slo", "json", "totp"}

// exported converts a JSON name: owner_id becomes OwnerID.
func exported(name string) string {
	var b strings.Builder
	for word := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '_' || r == '-' }) {
		if slices.Contains(initialisms, word) {
			b.WriteString(strings.ToUpper(word))
		} else {
			b.WriteString(strings.ToUpper(word[:1]) + word[1:])
		}
	}
	return b.String()
}

package sdk

import (
	"embed"
	"strings"
	"text/template"
)

//go:embed typescript
var typescriptFiles embed.FS

// typescriptTypes returns the types of TypeScript, with a prefix for named ones.
func typescriptTypes(namespace string) typeSyntax {
	return typeSyntax{
		anything: "any", list: "Array<%s>", dict: "{ [name: string]: %s }", orNull: "%s | null", object: "{ [name: string]: any }", none: "void", bytes: "Uint8Array",
		scalars: map[string]string{"string": "string", "integer": "number", "number": "number", "boolean": "boolean"},
		named:   func(name string) string { return namespace + class(name) },
	}
}

var typescriptTemplates = template.Must(template.New("typescript").Funcs(template.FuncMap{
	"class": class, "local": typescriptName,
	"type": typescriptTypes("schema.").of, "inner": typescriptTypes("").of,
	"doc": func(indent, text string) string {
		return indent + "/**\n" + comment(indent+" * ", strings.ReplaceAll(text, "*/", "* /")) + "\n" + indent + " */"
	},
	"notes":   func(o *operation) string { return notes(o, typescriptName) },
	"returns": typescriptTypes("schema.").returns,
	"target": func(o *operation) string {
		text := o.Path
		for _, p := range o.InPath() {
			text = strings.ReplaceAll(text, "{"+p.Name+"}", "${encodeURIComponent("+typescriptName(p)+")}")
		}
		return "`" + text + "`"
	},
	"members": func(list []parameter) string {
		argument := func(p parameter) string { return "input." + typescriptName(p) }
		if len(list) == 1 && list[0].In == whole {
			return argument(list[0])
		}
		return "{ " + pairs(list, argument) + " }"
	},
}).ParseFS(typescriptFiles, "typescript/*"))

// typescript generates one file that uses only fetch. Its types can be stripped without a compiler.
func typescript(d *document) (map[string]string, error) {
	var b strings.Builder
	err := typescriptTemplates.ExecuteTemplate(&b, "weir.ts.tmpl", d)
	return map[string]string{"weir.ts": b.String()}, err
}

// typescriptName returns the argument name for a parameter: If-Match becomes if_match.
func typescriptName(p parameter) string {
	return strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(p.Name), "weir-"), "-", "_")
}

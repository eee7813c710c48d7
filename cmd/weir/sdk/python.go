package sdk

import (
	"embed"
	"slices"
	"strings"
	"text/template"
)

//go:embed python
var pythonFiles embed.FS

var pythonTemplates = template.Must(template.New("python").Funcs(template.FuncMap{
	"class": class, "identifier": identifier, "local": local, "doc": doc, "dict": dict, "returns": pythonTypes("schema.").returns,
	"notes": func(o *operation) string { return notes(o, local) },
	"target": func(o *operation) string {
		return target(o, func(p parameter) string { return "quote(" + local(p) + ")" })
	},
	"type":   pythonTypes("schema.").of,
	"member": member,
}).ParseFS(pythonFiles, "python/*"))

// python generates a Python package that uses only the standard library, as a map from paths to
// content.
func python(d *document) (map[string]string, error) {
	files := map[string]string{"weir/py.typed": ""}
	for path, name := range map[string]string{
		"weir/__init__.py": "init.py.tmpl", "weir/api.py": "api.py.tmpl", "weir/schema.py": "schema.py.tmpl", "weir/runtime.py": "runtime.py",
	} {
		var b strings.Builder
		if err := pythonTemplates.ExecuteTemplate(&b, name, d); err != nil {
			return nil, err
		}
		files[path] = b.String()
	}
	return files, nil
}

// pythonTypes returns the types of Python, with a prefix for named ones.
func pythonTypes(module string) typeSyntax {
	return typeSyntax{
		anything: "Any", list: "List[%s]", dict: "Dict[str, %s]", orNull: "Optional[%s]", object: "Dict[str, Any]", none: "None", bytes: "bytes",
		scalars: map[string]string{"string": "str", "integer": "int", "number": "float", "boolean": "bool"},
		named:   func(name string) string { return module + name },
	}
}

// member returns the type of a member of a response, which may be optional.
func member(s *schema, name string) string {
	t := pythonTypes("").of(s.Properties[name])
	if s.Requires(name) {
		return t
	}
	return "NotRequired[" + t + "]"
}

// dict maps parameter names to arguments.
func dict(list []parameter) string {
	if len(list) == 1 && list[0].In == whole {
		return local(list[0])
	}
	return "{" + pairs(list, local) + "}"
}

// doc formats a text as the content of a docstring at the given indentation.
func doc(columns int, text string) string {
	text = strings.NewReplacer(`\`, `\\`, `"""`, `'''`).Replace(strings.TrimSpace(text))
	indent := strings.Repeat(" ", columns)
	var b strings.Builder
	for i, paragraph := range strings.Split(text, "\n") {
		if i > 0 {
			b.WriteByte('\n')
		}
		column := width // so that the first word starts a line
		for j, word := range strings.Fields(paragraph) {
			switch {
			case i == 0 && j == 0:
				column = columns + len(`"""`)
			case column+len(word) >= width:
				if j > 0 {
					b.WriteByte('\n')
				}
				b.WriteString(indent)
				column = columns
			default:
				b.WriteByte(' ')
				column++
			}
			b.WriteString(word)
			column += len(word)
		}
	}
	if strings.Contains(b.String(), "\n") || strings.HasSuffix(text, `"`) {
		b.WriteString("\n" + indent)
	}
	return b.String()
}

// local returns the argument name for a parameter: If-Match becomes if_match.
func local(p parameter) string {
	return identifier(strings.TrimPrefix(strings.ToLower(p.Name), "weir-"))
}

// reserved are the keywords of Python.
var reserved = strings.Fields("and as assert async await break class continue def del elif else except finally for from global if import in is " +
	"lambda nonlocal not or pass raise return self try while with yield")

func identifier(name string) string {
	name = strings.ReplaceAll(name, "-", "_")
	if slices.Contains(reserved, name) {
		return name + "_"
	}
	return name
}

package sdk

import (
	"bytes"
	"cmp"
	"io/fs"
	"slices"
	"strings"
	"text/template"

	sources "github.com/weir-store/weir/client/python"
)

// flavor selects Client or AsyncClient.
type flavor struct {
	Document *document
	Async    bool
}

var pythonTemplates = template.Must(template.New("python").Funcs(template.FuncMap{
	"class": class, "identifier": identifier, "local": local, "doc": doc, "dict": dict, "returns": pythonTypes("", "schema.").returns,
	"notes":  func(o *operation) string { return notes(o, local) },
	"target": pythonTarget, "argumentType": argumentType,
	"type":   pythonTypes("", "schema.").of,
	"member": member, "shapes": shapes, "comment": comment,
	"typedMethods": typedMethods, "batchMethods": batchMethods, "untypedMembers": untypedMembers,
	"flavor": func(d *document, async bool) flavor { return flavor{d, async} },
}).ParseFS(sources.Files, "weir/*.tmpl"))

// python generates the Python package, as a map from paths to content. Only its adapters import
// more than the standard library.
func python(d *document) (map[string]string, error) {
	files := map[string]string{"weir/py.typed": ""}
	err := fs.WalkDir(sources.Files, "weir", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		name, generated := strings.CutSuffix(path, ".tmpl")
		var text []byte
		switch {
		case !strings.HasSuffix(name, ".py"): // a folder, or the cache of a tool
			return nil
		case generated:
			var b bytes.Buffer
			err = pythonTemplates.ExecuteTemplate(&b, entry.Name(), d)
			text = b.Bytes()
		default:
			text, err = sources.Files.ReadFile(path)
		}

		files[name] = string(text)
		return err
	})

	return files, err
}

// pythonTypes returns the types of Python, with a prefix for the module typing and one for named types.
func pythonTypes(typing, module string) typeSyntax {
	return typeSyntax{
		anything: typing + "Any", list: typing + "List[%s]", dict: typing + "Dict[str, %s]", orNull: typing + "Optional[%s]",
		object: typing + "Dict[str, " + typing + "Any]", none: "None", bytes: "bytes",
		scalars: map[string]string{"string": "str", "integer": "int", "number": "float", "boolean": "bool", binary: "Union[bytes, IO[bytes]]"},
		named:   func(name string) string { return module + name },
	}
}

// member returns the type of a member of a shape, which may be optional.
func member(p parameter) string {
	t := pythonTypes("t.", "").of(p.Schema)
	if p.Required {
		return t
	}
	return "NotRequired[" + t + "]"
}

// dict maps parameter names to arguments.
func dict(list []parameter) string {
	if len(list) == 1 && list[0].In == whole {
		return local(list[0])
	}
	return "{" + pairs(list, argument) + "}"
}

// dateTime is the format of a time.
const dateTime = "date-time"

// argument returns the expression for the value of a parameter.
func argument(p parameter) string {
	if p.Schema.Format == dateTime {
		return "instant(" + local(p) + ")"
	}
	return local(p)
}

// argumentType returns the type of an argument, which for a time includes date and datetime.
func argumentType(p parameter) string {
	name := pythonTypes("", "schema.").of(p.Schema)
	if p.Schema.Format == dateTime {
		return "Union[" + name + ", datetime.date]"
	}
	return name
}

// pythonTarget returns the expression for the path of an operation.
func pythonTarget(d *document, o *operation) string {
	return target(o, func(p parameter) string {
		if words := reservedIDs(d, o, p); words != "" {
			return "quote(" + local(p) + ", " + words + ")"
		}
		return "quote(" + local(p) + ")"
	})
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
	return identifier(strings.TrimPrefix(strings.ToLower(cmp.Or(p.Member, p.Name)), "weir-"))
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

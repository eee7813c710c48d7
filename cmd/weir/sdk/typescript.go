package sdk

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	sources "github.com/weir-store/weir/client/typescript"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/slicesx"
)

// typescriptTypes returns the types of TypeScript, with a prefix for named ones.
func typescriptTypes(namespace string) typeSyntax {
	return typeSyntax{
		anything: "any", list: "Array<%s>", dict: "{ [name: string]: %s }", orNull: "%s | null", object: "{ [name: string]: any }", none: "void", bytes: "Uint8Array",
		scalars: map[string]string{"string": "string", "integer": "number", "number": "number", "boolean": "boolean", binary: "Bytes"},
		named:   func(name string) string { return namespace + class(name) },
	}
}

var typescriptTemplates = template.Must(template.New("typescript").Funcs(template.FuncMap{
	"class": class, "local": typescriptName,
	"type": typescriptTypes("schema.").of, "inner": typescriptTypes("").of,
	"doc": func(indent, text string) string {
		return indent + "/**\n" + comment(indent+" * ", strings.ReplaceAll(text, "*/", "* /")) + "\n" + indent + " */"
	},
	"feeds":   typescriptFeeds,
	"notes":   func(o *operation) string { return notes(o, typescriptName) },
	"returns": typescriptTypes("schema.").returns,
	"target": func(o *operation) string {
		text := o.Path
		for _, p := range o.InPath() {
			text = strings.ReplaceAll(text, "{"+p.Name+"}", "${encodeURIComponent("+typescriptName(p)+")}")
		}
		return "`" + text + "`"
	},
	"route": typescriptRoute, "operation": typescriptOperation, "responses": typescriptResponses,
}).ParseFS(sources.Files, "src/*"))

// The templates enclose in « and » what only TypeScript has, so that they yield JavaScript too.
var (
	typeMarks = strings.NewReplacer("«", "", "»", "")
	typesOnly = regexp.MustCompile(`(?m)^ *«[^»]*»\n\n|«[^»]*»`)
	// docComments are omitted from JavaScript, which pages load. The declarations have them. So are the
	// lines of comments within functions.
	docComments = regexp.MustCompile(`(?ms)^ */\*\*.*?\*/\n|^ +// [^\n]*\n`)
)

// typescript generates one file that uses only fetch. Its types can be stripped without a compiler.
func typescript(d *document) (map[string]string, error) {
	source, err := typescriptSource(d)
	return map[string]string{"weir.ts": typeMarks.Replace(source)}, err
}

func typescriptSource(d *document) (string, error) {
	var b strings.Builder
	err := typescriptTemplates.ExecuteTemplate(&b, "weir.ts.tmpl", d)
	return b.String(), err
}

const manifest = `{
  "name": "weir",
  "version": %q,
  "description": "A client of Weir, written by weir sdk typescript",
  "private": true,
  "type": "module",
  "main": "./weir.js",
  "types": "./weir.d.ts",
  "exports": { ".": { "types": "./weir.d.ts", "default": "./weir.js" } },
  "files": ["weir.js", "weir.d.ts", "weir.ts"],
  "sideEffects": false,
  "engines": { "node": ">=18" }
}
`

// noCheck begins the source in a package. For an import by path, compilers prefer that file to the declarations beside it.
const noCheck = "// @ts-nocheck\n"

// typescriptPackage generates a package for npm in dir. It includes JavaScript, because Node does not strip the types of
// installed packages.
func typescriptPackage(d *document, dir string) (map[string]string, error) {
	if old, err := os.ReadFile(filepath.Join(dir, "package.json")); err == nil {
		var other struct{ Name string }
		if json.Unmarshal(old, &other) != nil || other.Name != "weir" {
			return nil, &failure.UsageError{Key: "--dir", Problem: "contains the package.json of another package", Fix: "name a folder of its own, such as vendor/weir"}
		}
	}
	source, err := typescriptSource(d)
	return map[string]string{
		"weir.ts":      noCheck + typeMarks.Replace(source),
		"weir.js":      javascript(source, d.Info.Version),
		"weir.d.ts":    declarations(typeMarks.Replace(source)),
		"package.json": fmt.Sprintf(manifest, d.Info.Version),
	}, err
}

// javascript returns a source with marks without its types and its documentation.
func javascript(source, version string) string {
	header := fmt.Sprintf("// A client of Weir %s, written by weir sdk typescript. weir.d.ts has its types and documentation.\n", version)
	return header + docComments.ReplaceAllString(typesOnly.ReplaceAllString(source, ""), "")
}

// typescriptRoute returns the Route of an operation: the places of its options in a request.
func typescriptRoute(d *document, o *operation) string {
	names := func(list []parameter) string {
		quoted := slicesx.Map(list, func(p parameter) string { return strconv.Quote(p.Name) })
		return "[" + strings.Join(quoted, ", ") + "]"
	}
	var members []string
	if query := o.InQuery(); len(query) > 0 {
		members = append(members, "query: "+names(query))
	}
	switch {
	case o.Uploads():
		members = append(members, "upload: true")
	case o.Whole() != "":
		members = append(members, "whole: "+strconv.Quote(o.Whole()))
	case o.Body != nil:
		members = append(members, "body: "+names(o.InBody()))
	}
	if headers := o.InHeader(); len(headers) > 0 {
		pairs := slicesx.Map(headers, func(p parameter) string { return typescriptName(p) + ": " + strconv.Quote(p.Name) })
		members = append(members, "headers: { "+strings.Join(pairs, ", ")+" }")
	}
	if o.Downloads() {
		members = append(members, "download: true")
	}
	for _, p := range o.InPath() {
		if words := reservedIDs(d, o, p); words != "" {
			members = append(members, "reserved: ["+words+"]")
		}
	}
	if o.Keyed() {
		members = append(members, "keyed: true")
	} else if o.SafeWithoutGet() {
		members = append(members, "safe: true")
	}
	return "{ " + strings.Join(members, ", ") + " }"
}

// typescriptOperation returns the operation with a name, or nil.
func typescriptOperation(d *document, name string) *operation {
	for _, n := range d.Tags {
		if o, ok := slicesx.Find(n.Operations, func(o *operation) bool { return o.Name == name }); ok {
			return o
		}
	}
	return nil
}

// typescriptFeeds returns the feeds of a noun.
func typescriptFeeds(d *document, noun string) (feeds []*operation) {
	for _, path := range slices.Sorted(maps.Keys(d.Paths)) {
		if o := d.Paths[path]["get"]; o != nil && o.Item != nil && o.Name == o.ID && strings.HasPrefix(o.Name, noun+".") {
			o.Method, o.Path = http.MethodGet, path
			feeds = append(feeds, o)
		}
	}
	return feeds
}

// typescriptName returns the argument name for a parameter: If-Match becomes if_match.
func typescriptName(p parameter) string {
	return strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(cmp.Or(p.Member, p.Name)), "weir-"), "-", "_")
}

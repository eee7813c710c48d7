package datatypes

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/canon"
)

// tsMembers name the uses in the interface Model.
var tsMembers = [...]string{read: "data", update: "update", create: "create", patch: "patch", modify: "modify"}

// writeTypeScript writes only types. They import nothing, so the file does not depend on the place of the client.
func writeTypeScript(f *file) ([]byte, error) {
	f.nameRecords()
	f.printf("// %s\n\n", header)
	f.jsDoc("", "The object types of "+cmp.Or(f.app, "the application")+". Use them with typed<Model>(client).", "")

	f.printf("export interface Model {\n")
	for _, t := range f.types {
		f.printf("    %s: {\n", tsKey(t.name))
		for u, member := range tsMembers {
			f.printf("        %s: %s;\n", member, t.identifiers[u])
		}

		f.printf("        references: {")
		for _, r := range t.references {
			f.printf("\n            %s: %s;", tsString(r.Path), tsString(r.Type))
		}
		if t.references != nil {
			f.printf("\n        ")
		}
		f.printf("};\n    };\n")
	}
	f.printf("}\n")

	for _, t := range f.types {
		for _, r := range t.records {
			f.tsRecord(r)
		}
		t.aliases(func(identifier string, s *shape) { f.printf("\nexport type %s = %s;\n", identifier, tsType(s)) })
	}

	return f.Bytes(), nil
}

// tsInherited are the members of each object. One that lacks such a field has a function in its place.
var tsInherited = strings.Fields(
	"constructor hasOwnProperty isPrototypeOf propertyIsEnumerable toLocaleString toString valueOf")

func (f *file) tsRecord(r *record) {
	f.printf("\n")
	f.jsDoc("", r.doc, "")
	f.printf("export type %s = {\n", r.name)

	var all []string
	for _, x := range r.fields {
		key := tsKey(x.name)
		alternatives := tsAlternatives(x.shape)
		if x.optional {
			key += "?"
			if slices.Contains(tsInherited, x.name) {
				alternatives = append(alternatives, "globalThis.Function")
			}
			alternatives = append(alternatives, "undefined")
		}

		f.jsDoc("    ", x.doc, x.deprecated)
		f.printf("    %s: %s;\n", key, tsUnion(alternatives))
		all = append(all, alternatives...)
	}

	switch {
	case r.rest != nil: // an index signature must also allow the declared fields
		f.printf("    [name: string]: %s;\n", tsUnion(append(tsAlternatives(r.rest), all...)))
	case r.fields == nil:
		f.printf("    [name: string]: never;\n")
	}

	f.printf("};\n")
}

// jsDocText keeps a text from ending its comment, and from containing tags or directives.
var jsDocText = strings.NewReplacer("*/", `*\/`, "@", `\@`)

func (f *file) jsDoc(indent, doc, deprecated string) {
	lines := commentLines(jsDocText.Replace(doc))
	if deprecated != "" {
		lines = append(lines, commentLines("@deprecated "+jsDocText.Replace(deprecated))...)
	}

	switch len(lines) {
	case 0:
	case 1:
		f.printf("%s/** %s */\n", indent, lines[0])
	default:
		f.printf("%[1]s/**\n%[1]s * %[2]s\n%[1]s */\n", indent, strings.Join(lines, "\n"+indent+" * "))
	}
}

func tsType(s *shape) string { return tsUnion(tsAlternatives(s)) }

func tsUnion(alternatives []string) string {
	if slices.Contains(alternatives, "unknown") {
		return "unknown"
	}

	var distinct []string
	for _, alternative := range alternatives {
		if !slices.Contains(distinct, alternative) {
			distinct = append(distinct, alternative)
		}
	}

	return cmp.Or(strings.Join(distinct, " | "), "never")
}

func tsAlternatives(s *shape) (all []string) {
	if s.unknown {
		return []string{"unknown"}
	}

	for _, r := range s.records {
		all = append(all, r.name)
	}
	if s.items != nil {
		all = append(all, "Array<"+tsType(s.items)+">")
	}
	if s.values != nil {
		all = append(all, "{ [name: string]: "+tsType(s.values)+" }")
	}

	scalars := s.readScalars()
	for _, value := range s.literalsBeside(scalars) {
		if str, ok := value.(string); ok {
			value = tsString(str)
		}
		all = append(all, fmt.Sprint(value))
	}

	if s.bigint {
		all = append(all, "bigint")
	}

	return append(all, scalars.names("boolean", "number", "number", "string", "null")...)
}

// names returns the names that a language has for some scalar kinds.
func (k kinds) names(ofBoolean, ofInteger, ofNumber, ofText, ofNull string) (names []string) {
	if k&fraction != 0 {
		ofInteger = ofNumber
	}

	for i, kind := range []kinds{boolean, number, text, null} {
		if k&kind != 0 {
			names = append(names, []string{ofBoolean, ofInteger, ofText, ofNull}[i])
		}
	}

	return names
}

var tsIdentifier = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_]\w*$`) })

func tsKey(name string) string {
	if tsIdentifier().MatchString(name) {
		return name
	}
	return tsString(name)
}

// lineSeparators are valid in a JSON string, but end a line for older compilers.
var lineSeparators = strings.NewReplacer("\u2028", `\u2028`, "\u2029", `\u2029`, "\u0085", `\u0085`)

func tsString(value string) string {
	return lineSeparators.Replace(string(canon.AppendString(nil, value)))
}

package datatypes

import (
	"cmp"
	_ "embed" // for goSupport
	"fmt"
	"go/format"
	"go/token"
	"slices"
	"strconv"
	"strings"
)

// goSupport has the imports and the code that each generated file contains, so that it needs only the standard library.
//
//go:embed support.go.tmpl
var goSupport string

var reservedInGo = strings.Fields("Null Number NumberOf ObjectType Optional ParseNumber Redactable Some")

const rawJSON = "json.RawMessage"

type goFile struct {
	*file
	// ids has the name of the type for the IDs of each object type.
	ids map[string]string
	// enums has the names of the enumerations, by their preferred name and their values.
	enums map[string]string
	// pending has the enumerations that have a name, and are not yet written.
	pending []*shape
}

func writeGo(f *file) ([]byte, error) {
	name := cmp.Or(f.options.Package, "model")
	if !token.IsIdentifier(name) || name == "_" {
		return nil, fmt.Errorf("%q is not the name of a Go package; use an identifier such as model", name)
	}

	g := &goFile{file: f, ids: map[string]string{}, enums: map[string]string{}}
	variables := map[*objectType]string{}
	for _, t := range f.types {
		variables[t] = f.names.claim(t.identifiers[read] + "Type")
		g.ids[t.name] = f.names.claim(t.identifiers[read] + "ID")
	}
	f.nameRecords()

	f.printf("// %s\n\n", header)
	g.doc("Package " + name + " has the object types of " + cmp.Or(f.app, "the application") + ".")
	imports, support, _ := strings.Cut(goSupport, "\n\n")
	f.printf("package %s\n\n%s\n", name, imports)

	for _, t := range f.types {
		g.objectType(t, variables[t])
	}
	f.printf("\n%s", support)

	return format.Source(f.Bytes())
}

// doc writes a comment. gofmt would take a line that begins with +build for a constraint.
func (g *goFile) doc(text string) { g.comment("// ", strings.ReplaceAll(text, "+build", "+ build")) }

func (g *goFile) objectType(t *objectType, variable string) {
	id := g.ids[t.name]
	quoted := strconv.Quote(t.name)
	data := t.identifiers[read]

	g.printf("\n// %s selects its objects in typed.Of.\n", variable)
	g.printf("var %s = ObjectType[%s, %s, %s, %s, %s]{%s}\n", variable,
		data, t.identifiers[create], t.identifiers[update], t.identifiers[patch], t.identifiers[modify], quoted)
	g.printf("\n// %[1]s is a reference to an object of %[2]s.\ntype %[1]s string\n", id, variable)
	g.printf("\n// Target returns the type of the object, for typed.Included.\n")
	g.printf("func (%s) Target() (name string, data %s) { return %s, data }\n", id, data, quoted)

	for _, r := range t.records {
		g.record(r)
	}
	t.aliases(g.alias)

	for _, s := range g.pending {
		g.enum(s)
	}
	g.pending = nil
}

// alias writes a further name of a record, or a map with the codec of records.
func (g *goFile) alias(identifier string, s *shape) {
	if s.records != nil {
		g.printf("\ntype %s = %s\n", identifier, g.typeOf(s))
		return
	}

	g.printf(`
type %[1]s %[2]s

func (v %[1]s) MarshalJSON() ([]byte, error) { return marshalValue(reflect.ValueOf(%[2]s(v))) }

func (v *%[1]s) UnmarshalJSON(b []byte) error { return unmarshalValue(b, reflect.ValueOf((*%[2]s)(v)).Elem()) }
`, identifier, g.typeOf(s))
}

func (g *goFile) record(r *record) {
	g.printf("\n")
	g.doc(r.doc)
	g.printf("type %s struct {\n", r.name)

	members := newNames("AdditionalProperties", "MarshalJSON", "UnmarshalJSON")
	for _, x := range r.fields {
		g.doc(x.doc)
		if x.deprecated != "" {
			g.printf("//\n")
			g.doc("Deprecated: " + x.deprecated)
		}

		presence := "required"
		if x.optional {
			presence = "optional"
		}
		tag := "weir:" + strconv.Quote(presence+","+x.name)
		if strconv.CanBackquote(tag) {
			tag = "`" + tag + "`"
		} else {
			tag = strconv.Quote(tag)
		}
		g.printf("%s %s %s\n", members.claim(exported(x.name)), g.fieldType(r, x), tag)
	}

	rest := rawJSON
	if r.rest != nil {
		rest = g.elementType(r.rest)
	}
	g.printf("\n// AdditionalProperties has the other fields, so that an update keeps them.\n")
	g.printf("AdditionalProperties map[string]%s\n}\n", rest)
	g.printf("\nfunc (v %s) MarshalJSON() ([]byte, error) { return marshalRecord(v) }\n", r.name)
	g.printf("\nfunc (v *%s) UnmarshalJSON(b []byte) error { return unmarshalRecord(b, v) }\n", r.name)
}

// fieldType returns a pointer for a field that can be absent or null, and an Optional if it can be both.
func (g *goFile) fieldType(r *record, x field) string {
	name := g.typeOf(x.shape)
	nullable := x.shape.scalars&null != 0
	hasNil := strings.HasPrefix(name, "[]") || strings.HasPrefix(name, "map[")

	switch {
	case x.shape.unknown:
		return name
	case x.optional && nullable:
		return "Optional[" + name + "]"
	case name == rawJSON || (x.optional && hasNil):
		return name
	case x.optional || nullable || contains(x.shape, r, map[*record]bool{}):
		return "*" + name
	}

	return name
}

// contains reports whether a value is a record, or has it in a required field at any depth.
func contains(s *shape, r *record, seen map[*record]bool) bool {
	return slices.ContainsFunc(s.records, func(inner *record) bool {
		if inner == r || seen[inner] {
			return inner == r
		}

		seen[inner] = true
		return slices.ContainsFunc(inner.fields, func(x field) bool { return !x.optional && contains(x.shape, r, seen) })
	})
}

// elementType returns the type of the elements of a slice or a map.
func (g *goFile) elementType(s *shape) string {
	name := g.typeOf(s)
	if name != rawJSON && s.scalars&null != 0 {
		return "*" + name
	}
	return name
}

// typeOf returns the type of the values of a shape other than null. Values of several kinds stay JSON.
func (g *goFile) typeOf(s *shape) string {
	all := s.scalars &^ null
	for _, value := range s.literals {
		all |= kindOf(&node{token: value})
	}
	if s.items != nil {
		all |= array
	}
	if s.values != nil || s.records != nil {
		all |= object
	}

	var name string
	switch {
	case s.unknown:
		return rawJSON
	case all == text:
		return g.stringType(s)
	case all == boolean:
		name = "bool"
	case all == integer && !s.large:
		name = "int64"
	case all == integer || all == number:
		name = "Number"
	case all == array:
		name = "[]" + g.elementType(s.items)
	case all == object && s.records != nil:
		name = s.records[0].name
	case all == object:
		name = "map[string]" + g.elementType(s.values)
	default:
		return rawJSON
	}

	if s.replaceable {
		return "Redactable[" + name + "]"
	}
	return name
}

func (g *goFile) stringType(s *shape) string {
	if s.scalars&text != 0 || s.replaceable {
		return cmp.Or(g.ids[s.target], "string")
	}

	key := enumKey(s)
	if g.enums[key] == "" {
		g.enums[key] = g.names.claim(s.name)
		g.pending = append(g.pending, s)
	}

	return g.enums[key]
}

func enumKey(s *shape) string { return fmt.Sprintf("%s %q", s.name, s.literals) }

func (g *goFile) enum(s *shape) {
	name := g.enums[enumKey(s)]

	g.printf("\ntype %s string\n\nconst (\n", name)
	for _, value := range s.literals {
		constant := g.names.claim(name + cmp.Or(pascal(spellSigns(fmt.Sprint(value))), "Value"))
		g.printf("%s %s = %q\n", constant, name, value)
	}
	g.printf(")\n")
}

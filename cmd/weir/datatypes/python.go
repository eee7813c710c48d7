package datatypes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

var reservedInPython = strings.Fields("AsyncModel False Model None NotRequired True TypedDict")

var pythonKeywords = strings.Fields(`False None True and as assert async await break class continue def del elif else
	except finally for from global if import in is lambda nonlocal not or pass raise return try while with yield`)

// pythonFile writes a module for Python 3.9. Its TypedDicts use the functional syntax, which allows any key.
type pythonFile struct {
	*file
	// defined has the records that were written. Others need a forward reference.
	defined map[*record]bool
	// responses has the names of the types of each type's responses.
	responses map[*objectType]responseNames
}

type responseNames struct{ object, result, page, written, upserted string }

func writePython(f *file) ([]byte, error) {
	p := pythonFile{file: f, defined: map[*record]bool{}, responses: map[*objectType]responseNames{}}
	for _, t := range f.types {
		claim := func(suffix string) string { return f.names.claim(t.identifiers[read] + suffix) }
		p.responses[t] = responseNames{claim("Object"), claim("Result"), claim("Page"), claim("Patched"), claim("Upserted")}
	}
	f.nameRecords()

	for _, t := range f.types {
		for _, r := range t.records {
			p.record(r)
		}
		t.aliases(func(identifier string, s *shape) { f.printf("\n%s = %s\n", identifier, p.typeOf(s)) })
	}
	for _, t := range f.types {
		p.response(p.responses[t].object, "ObjectFields", t, "data: "+t.identifiers[read])
	}
	for _, t := range f.types {
		p.otherResponses(t)
	}
	p.model("Model", "Client", "Objects")
	p.model("AsyncModel", "AsyncClient", "AsyncObjects")

	return p.withImports(), nil
}

// withImports returns the module with the imports that it uses, since linters report the others.
func (p pythonFile) withImports() []byte {
	body := p.String()
	p.Reset()

	p.printf("# %s\n", header)
	p.comment("#: ", "The object types of "+cmp.Or(p.app, "the application")+". Use them with Model(client).")
	p.printf("\n")
	if strings.Contains(body, "decimal.Decimal") {
		p.printf("import decimal\n")
	}
	if len(p.types) > 0 {
		p.printf("import typing as t\n\n")
	}

	p.printf("import weir\n")
	if len(p.types) > 0 {
		p.printf("import weir.typed\nfrom weir.typeddict import NotRequired, TypedDict\n")
	}

	p.printf("%s", body)
	return p.Bytes()
}

func (p pythonFile) record(r *record) {
	p.printf("\n")
	p.comment("#: ", r.doc)
	p.printf("%[1]s = TypedDict(\n    \"%[1]s\",\n    {\n", r.name)

	for _, x := range r.fields {
		p.comment("        #: ", x.doc)
		if x.deprecated != "" {
			p.comment("        #: ", "Deprecated. "+x.deprecated)
		}

		name := p.typeOf(x.shape)
		if x.optional {
			name = "NotRequired[" + name + "]"
		}
		p.printf("        %s: %s,\n", strconv.Quote(x.name), name)
	}

	p.printf("    },\n)\n")
	p.defined[r] = true
}

func (p pythonFile) typeOf(s *shape) string {
	if s.unknown {
		return "object"
	}

	var all []string
	for _, r := range s.records {
		if p.defined[r] {
			all = append(all, r.name)
		} else {
			all = append(all, `"`+r.name+`"`)
		}
	}
	if s.items != nil {
		all = append(all, "t.List["+p.elementOf(s.items)+"]")
	}
	if s.values != nil {
		all = append(all, "t.Dict[str, "+p.elementOf(s.values)+"]")
	}

	scalars := s.readScalars()
	if literals := s.literalsBeside(scalars); len(literals) > 0 {
		texts := make([]string, len(literals))
		for i, value := range literals {
			texts[i] = pythonLiteral(value)
		}
		all = append(all, "t.Literal["+strings.Join(texts, ", ")+"]")
	}

	all = append(all, scalars.names("bool", "int", "float", "str", "None")...)
	if i := slices.Index(all, "float"); i >= 0 {
		all = slices.Insert(all, i+1, "decimal.Decimal")
	}

	return pythonUnion(all)
}

// elementOf returns the type of the elements of a list or a dictionary. These are invariant, so with object they would
// refuse a variable of any other type.
func (p pythonFile) elementOf(s *shape) string {
	if s.unknown {
		return "t.Any"
	}
	return p.typeOf(s)
}

func pythonUnion(alternatives []string) string {
	switch len(alternatives) {
	case 0:
		return "t.NoReturn"
	case 1:
		return alternatives[0]
	}
	return "t.Union[" + strings.Join(alternatives, ", ") + "]"
}

func pythonLiteral(value any) string {
	switch value := value.(type) {
	case string:
		return strconv.Quote(value)
	case bool:
		return exported(strconv.FormatBool(value))
	}
	return fmt.Sprint(value)
}

// response writes the type of an object in a response.
func (p pythonFile) response(name, base string, t *objectType, members ...string) {
	p.printf("\n\nclass %s(weir.typed.%s):\n    type: t.Literal[%s]\n", name, base, strconv.Quote(t.name))
	for _, member := range members {
		p.printf("    %s\n", member)
	}
}

func (p pythonFile) otherResponses(t *objectType) {
	var targets []string
	for _, r := range t.references {
		target := p.find(r.Type)
		if target == nil {
			targets = nil
			break
		}
		if name := p.responses[target].object; !slices.Contains(targets, name) {
			targets = append(targets, name)
		}
	}
	if targets == nil {
		targets = []string{"weir.typed.Untyped"}
	}

	name := p.responses[t]
	included := "included: NotRequired[t.Dict[str, " + pythonUnion(targets) + "]]"
	optionalData := "data: NotRequired[" + t.identifiers[read] + "]"

	p.response(name.result, "ObjectFields", t, "data: "+t.identifiers[read], included)
	p.response(name.written, "ObjectFields", t, optionalData)
	p.response(name.upserted, "ObjectFields", t, optionalData, "existing: bool")
	p.printf("\n\nclass %s(weir.typed.PageFields):\n    items: t.List[%s]\n    %s\n", name.page, name.object, included)
}

// model writes the class that has the operations of all types.
func (p pythonFile) model(class, client, objects string) {
	p.printf("\n\nclass %s:\n    \"\"\"The objects of each type, through one client.\"\"\"\n\n", class)
	p.printf("    def __init__(self, client: weir.%s) -> None:\n        self._client = client\n", client)

	attributes := newNames()
	for _, t := range p.types {
		name := p.responses[t]
		parts := t.shapes[modify].onlyRecord()
		arguments := []string{
			t.identifiers[create], t.identifiers[update], t.identifiers[patch],
			p.typeOf(parts.field("add").shape), p.typeOf(parts.field("insert").shape),
			name.object, name.result, name.page, name.written, name.upserted,
		}
		p.printf("        self.%s = weir.typed.%s[\n            %s\n        ](client, %s)\n",
			attributes.claim(pythonAttribute(t.name)), objects, strings.Join(arguments, ", "), strconv.Quote(t.name))
	}
}

// pythonAttribute returns the attribute for a type: line-item becomes line_item, and class becomes class_.
func pythonAttribute(typeName string) string {
	name := strings.Join(words(typeName), "_")
	if first, _ := utf8.DecodeRuneInString(name); !unicode.IsLetter(first) {
		return "x" + name
	}

	if slices.Contains(pythonKeywords, name) {
		return name + "_"
	}

	return name
}

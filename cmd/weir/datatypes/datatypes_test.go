package datatypes_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/datatypes"
)

var languages = []string{"typescript", "python", "go"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// crm returns the model of the programs in testdata.
func crm(t *testing.T) datatypes.Model {
	t.Helper()
	schema := func(name string) []byte {
		text, err := os.ReadFile("testdata/schemas/" + name + ".json")
		check(t, err)
		return text
	}

	return datatypes.Model{App: "crm */\n", Types: []datatypes.Type{
		{Name: "company", Schema: schema("company")},
		{
			Name: "contact", Schema: schema("contact"), Defaults: true,
			Hidden:     []string{"data.salary", "data.email", "data.offices.zip"},
			Renamed:    map[string]string{"data.phone": "data.mobile", "data.employer": "data.company"},
			References: []datatypes.Reference{{Path: "data.company", Type: "company"}},
		},
		{Name: "tree", Schema: schema("tree")},
		{Name: "2 awkward-names", Schema: schema("awkward")},
		{Name: "class"},
		{Name: "model"},
		{Name: "number"},
		{Name: "none"},
		{Name: "array"},
		{Name: "line-item"},
		{Name: "line_item"},
		{Name: "line_item_patch"},
		{Name: "\"\n`\\", Schema: []byte(`{"oneOf":[{"required":["a"],"properties":{"a":{}}},{"properties":{"b":{}}}]}`)},
	}}
}

func generate(t *testing.T, model datatypes.Model, options datatypes.Options) string {
	t.Helper()
	out, err := datatypes.Generate(model, options)
	check(t, err)
	return string(out)
}

// expect fails unless the output for one type contains a text for each language. It ignores the width of white space.
func expect(t *testing.T, typ datatypes.Type, want ...string) {
	t.Helper()
	typ.Name = "t"
	for i, text := range want {
		out := generate(t, datatypes.Model{Types: []datatypes.Type{typ}}, datatypes.Options{Language: languages[i]})
		if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
			out, _, _ = strings.Cut(out, "// ObjectType is")
			t.Errorf("the types for %s lack %s:\n%s", typ.Schema, text, out)
		}
	}
}

func TestFieldTypes(t *testing.T) {
	const (
		raw  = "json.RawMessage"
		defs = `{"a/b c":{"type":"string"},"n":{"$anchor":"n","type":"integer"},"loop":{"$ref":"#/$defs/loop"},
			"bundled":{"$id":"lib/a.json","$ref":"b.json#/$defs/n"},
			"b":{"$id":"lib/b.json","$defs":{"n":{"type":"boolean"}}},
			"urn":{"$id":"urn:x:y","$ref":"#/$defs/n","$defs":{"n":{"type":"string"}}}}`
	)

	for schema, want := range map[string][3]string{
		`{}`:                               {"unknown", "object", raw},
		`{"minLength":1}`:                  {"unknown", "object", raw},
		`{"type":"number"}`:                {"number", "t.Union[float, decimal.Decimal]", "Number"},
		`{"type":"integer"}`:               {"number", "int", "int64"},
		`{"type":["string","null"]}`:       {"string | null", "t.Union[str, None]", "*string"},
		`{"type":["string","integer"]}`:    {"number | string", "t.Union[int, str]", raw},
		`{"enum":["a","b"]}`:               {`"a" | "b"`, `t.Literal["a", "b"]`, "TV"},
		`{"enum":[1,2.0]}`:                 {"number", "int", "int64"},
		`{"enum":[{}]}`:                    {"unknown", "object", raw},
		`{"const":true}`:                   {"true", "t.Literal[True]", "bool"},
		`{"const":9223372036854775808}`:    {"number", "int", "Number"},
		`{"type":"object"}`:                {"{ [name: string]: unknown }", "t.Dict[str, t.Any]", "map[string]" + raw},
		`{"items":{"type":"boolean"}}`:     {"Array<boolean>", "t.List[bool]", "[]bool"},
		`{"prefixItems":[{"const":1}]}`:    {"Array<unknown>", "t.List[t.Any]", "[]" + raw},
		`{"$ref":"#/$defs/a~1b%20c"}`:      {"string", "str", "string"},
		`{"$ref":"#n"}`:                    {"number", "int", "int64"},
		`{"$ref":"#/$defs/loop"}`:          {"unknown", "object", raw},
		`{"$ref":"other.json#/$defs/n"}`:   {"unknown", "object", raw},
		`{"$ref":"lib/a.json"}`:            {"boolean", "bool", "bool"},
		`{"$ref":"urn:x:y"}`:               {"string", "str", "string"},
		`{"anyOf":[{"const":"a"},{}]}`:     {"unknown", "object", raw},
		`{"type":"string","enum":["a",1]}`: {`"a"`, `t.Literal["a"]`, "TV"},

		`{"type":"integer","maximum":9223372036854775807}`: {"number", "int", "int64"},
		`{"allOf":[{"type":"number"},{"type":"integer"}]}`: {"number", "int", "int64"},
		`{"anyOf":[{"not":{}},{"type":"string"}]}`:         {"string", "str", "string"},
		`{"anyOf":[{"const":"a"},{"type":"string"}]}`:      {"string", "str", "string"},
		`{"additionalProperties":{"type":["null","integer"]}}`: {
			"{ [name: string]: number | null }", "t.Dict[str, t.Union[int, None]]", "map[string]*int64",
		},
	} {
		whole := fmt.Sprintf(`{"required":["v"],"properties":{"v":%s},"$defs":%s}`, schema, defs)
		expect(t, datatypes.Type{Schema: []byte(whole)}, " v: "+want[0]+";", `"v": `+want[1]+",", " V "+want[2]+" `")
	}
}

func TestObjects(t *testing.T) {
	for schema, want := range map[string]string{
		`{"allOf":[{"properties":{"b":{}}},{"properties":{"a":{}},"required":["b"]}]}`: "T = { b: unknown; a?: unknown; }",

		`{"required":["a"]}`: "T = { a: unknown; [name: string]: unknown; }",
		`{"properties":{"a":{}},"then":{"properties":{"b":{"const":1}}}}`:         "T = { a?: unknown; b?: unknown; }",
		`{"properties":{"a":{}},"anyOf":[{"required":["a"]},{"required":["b"]}]}`: "T = { a?: unknown; b?: unknown; }",
		`{"properties":{"a":{"$ref":"#"}}}`:                                       "T = { a?: T | undefined; }",
		`false`:                                                                   "T = { [name: string]: unknown }",

		`{"$schema":"http://json-schema.org/draft-07/schema#","$ref":"#/definitions/d","required":["a"],
			"definitions":{"d":{"properties":{"a":{}}}}}`: "T = { a?: unknown; }",
	} {
		expect(t, datatypes.Type{Schema: []byte(schema)}, "export type "+want)
	}
}

func TestAlternatives(t *testing.T) {
	tagged := `{"oneOf":[{"required":["a"],"properties":{"a":{},"kind":{"const":"card"}}},
		{"required":["b"],"properties":{"b":{},"kind":{"const":"bank"}}}]}`
	expect(t, datatypes.Type{Schema: []byte(tagged)}, "T = TCard | TBank;", "T = t.Union[TCard, TBank]")

	// An object can have both fields.
	both := `{"anyOf":[{"required":["a"],"properties":{"a":{}}},{"required":["b"],"properties":{"b":{}}}]}`
	expect(t, datatypes.Type{Schema: []byte(both)}, "", `"T", { "a": NotRequired[object], "b": NotRequired[object], }`)

	// {"a":1} fits the second alternative.
	withMap := `{"anyOf":[{"properties":{"a":{"type":"string"}}},{"additionalProperties":{"type":"integer"}}]}`
	expect(t, datatypes.Type{Schema: []byte(withMap)},
		"TPatch = { a?: bigint | number | string |", `"a": NotRequired[t.Union[int, str, None]]`, " A json.RawMessage ")
}

func TestConstantsKeepTheirSigns(t *testing.T) {
	schema := []byte(`{"properties":{"v":{"enum":["A-","A+","A","<=","-1","in-use"]}}}`)
	expect(t, datatypes.Type{Schema: schema}, "", "", `( TVAMinus TV = "A-" TVAPlus TV = "A+" TVA TV = "A" `+
		`TVLessEqual TV = "<=" TVMinus1 TV = "-1" TVInUse TV = "in-use" )`)
}

func TestRenamedNestedFields(t *testing.T) {
	moved := datatypes.Type{
		Schema:  []byte(`{"properties":{"iban":{},"bic":{}}}`),
		Renamed: map[string]string{"data.bank.iban": "data.iban", "data.bank.bic": "data.bic"},
	}
	expect(t, moved, "*/ bank?: null | undefined; };", `"bank": NotRequired[None], }`, " Bank Optional[")

	// Only one use of the definition has the old name.
	shared := datatypes.Type{
		Schema: []byte(`{"properties":{"office":{"$ref":"#/$defs/a"},"home":{"$ref":"#/$defs/a"}},
			"$defs":{"a":{"properties":{"zip":{},"code":{}}}}}`),
		Renamed: map[string]string{"data.home.zip": "data.home.code"},
	}
	expect(t, shared, "TA = { zip?: unknown; code?: unknown; }; export type TA2 = { /** @deprecated")
}

func TestModify(t *testing.T) {
	schema := []byte(`{"properties":{"s":{"type":"string"},"self":{"$ref":"#"},
		"a-b":{"properties":{"n":{"type":"integer"}}},
		"list":{"items":{"required":["n"],"properties":{"n":{"type":"integer"}}}}}}`)

	expect(t, datatypes.Type{Schema: schema},
		"TModifyAdd = { \"data.`a-b`.n\"?: bigint | number | undefined; }",
		`"TModifyLists", { "data.list": NotRequired[t.List[TList]], }`,
		"type TModify struct { Set *TPatch ")
	expect(t, datatypes.Type{}, "add?: { [name: string]: bigint | number }")
}

func TestHiddenPaths(t *testing.T) {
	schema := []byte(`{"required":["v"],"properties":{"v":{"items":{"type":"integer"}}}}`)
	renamed := map[string]string{"data.a": "data.b", "data.b": "data.v"}
	replaced := []string{"v?: Array<number> | string |", `"v": NotRequired[t.Union[t.List[int], str]]`, "*Redactable[[]"}

	expect(t, datatypes.Type{Schema: schema, Hidden: []string{"data.v"}}, replaced...)
	expect(t, datatypes.Type{Schema: schema, Hidden: []string{"v"}}, replaced...)
	expect(t, datatypes.Type{Schema: schema, Hidden: []string{"data.a"}, Renamed: renamed}, replaced...)
	expect(t, datatypes.Type{Schema: schema, Hidden: []string{"data.v[*]"}},
		"v?: Array<number | string> |", `"v": NotRequired[t.List[t.Union[int, str]]]`, " V []Redactable[int64] ")
	expect(t, datatypes.Type{Schema: schema, Hidden: []string{"data.v"}, Omitted: []string{"data.v"}},
		"T = { v?: Array<number> | undefined;", `"T", { "v": NotRequired[t.List[int]]`, "V []int64 `weir:\"optional,v\"`")

	expect(t, datatypes.Type{Schema: []byte(`{"additionalProperties":{"type":"boolean"}}`), Hidden: []string{"data.v"}},
		"T = { [name: string]: boolean | string }")
}

func TestDefaults(t *testing.T) {
	const inner = `{"required":["a"],"properties":{"a":{"default":1}}}`
	for schema, want := range map[string]string{
		inner: "TCreate = { a?: unknown; }",

		`{"properties":{"v":{"items":` + inner + `}}}`:                   "TVCreate = { a?: unknown; }",
		`{"properties":{"v":{"anyOf":[{"type":"null"},` + inner + `]}}}`: "TVCreate = { a?: unknown; }",
		// A create takes no default from one of several alternatives.
		`{"properties":{"v":{"anyOf":[{"type":"string"},` + inner + `]}}}`: "TCreate = T;",
	} {
		expect(t, datatypes.Type{Schema: []byte(schema), Defaults: true}, want)
		expect(t, datatypes.Type{Schema: []byte(schema)}, "TCreate = T;")
	}
}

func TestOutputIsDeterministic(t *testing.T) {
	for _, language := range languages {
		model := crm(t)
		first := generate(t, model, datatypes.Options{Language: language})

		slices.Reverse(model.Types)
		if generate(t, model, datatypes.Options{Language: language}) != first {
			t.Errorf("the output for %s depends on the run or on the order of the types", language)
		}
	}
}

// TestExponentialSchemas has 2^40 alternatives in one schema, and as many nested types or paths in others.
func TestExponentialSchemas(t *testing.T) {
	var choices, levels, records []string
	for i := range 40 {
		choices = append(choices, fmt.Sprintf(`{"anyOf":[{"properties":{"a%d":{}}},{"properties":{"b%[1]d":{}}}]}`, i))
		next := fmt.Sprintf(`{"$ref":"#/$defs/d%d"}`, i+1)
		levels = append(levels, fmt.Sprintf(`"d%d":{"items":%s,"additionalProperties":%[2]s}`, i, next))
		records = append(records, fmt.Sprintf(`"d%d":{"properties":{"a":%s,"b":%[2]s,"n":{}}}`, i, next))
	}

	expect(t, datatypes.Type{Schema: []byte(`{"allOf":[` + strings.Join(choices, ",") + `]}`)},
		"T = { [name: string]: unknown }")
	expect(t, datatypes.Type{Schema: []byte(`{"$ref":"#/$defs/d0","$defs":{` + strings.Join(levels, ",") + `}}`)},
		"T = { [name: string]: Array<")
	expect(t, datatypes.Type{Schema: []byte(`{"$ref":"#/$defs/d0","$defs":{` + strings.Join(records, ",") + `}}`)},
		`"data.b.b.n"?:`)
}

func TestErrors(t *testing.T) {
	broken := datatypes.Model{Types: []datatypes.Type{{Name: "t", Schema: []byte(`{`)}}}
	for _, c := range []struct {
		model   datatypes.Model
		options datatypes.Options
		want    string
	}{
		{datatypes.Model{}, datatypes.Options{Language: "rust"}, "use typescript, python or go"},
		{datatypes.Model{}, datatypes.Options{Language: "go", Package: "a;b"}, "not the name of a Go package"},
		{broken, datatypes.Options{Language: "go"}, `the schema of the type "t"`},
	} {
		if _, err := datatypes.Generate(c.model, c.options); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Generate with %+v returns %v, want an error with %q", c.options, err, c.want)
		}
	}
}

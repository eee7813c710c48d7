package guards_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/tests/testkit"
)

const draft7 = `"$schema":"http://json-schema.org/draft-07/schema#"`

// findingsOfSet sets a contract, and returns a line with the code, the pointer and the fix of each finding.
func findingsOfSet(t *testing.T, root op.Runner, in contract.SetInput) (lines []string) {
	t.Helper()

	in.Type = "invoice"
	for _, x := range optional.Or(testkit.Do(t, root, contract.Set.Call, in).Findings, nil) {
		lines = append(lines, x.Code+" "+x.Pointer+" "+x.Fix)
	}

	return lines
}

// withField returns a schema whose only property is n.
func withField(schema string) string { return `{"required":["n"],"properties":{"n":` + schema + `}}` }

func TestMistakesInSchemas(t *testing.T) {
	t.Parallel()

	const n = " /schema/properties/n/"
	tests := []struct{ schema, want string }{
		{`{"rqeuired":["n"]}`, "keyword-unknown /schema/rqeuired write required"},
		{`{"additionalproperties":false}`, "keyword-unknown /schema/additionalproperties write additionalProperties"},
		{`{"total":{"type":"integer"}}`, "keyword-unknown /schema/total move it into properties"},
		{`{"text":"string"}`, "keyword-unknown /schema/text move it into properties"},
		{`{"schema":{"required":["n"]}}`, "keyword-unknown /schema/schema use its value"},
		{`{"required":["n"],"references":[]}`, "keyword-unknown /schema/references pass references beside"},
		{withField(`{"Type":"string"}`), "keyword-unknown" + n + "Type write type"},
		{withField(`{"max_length":3}`), "keyword-unknown" + n + "max_length write maxLength"},
		{withField(`{"min":0}`), "keyword-unknown" + n + "min write minimum"},
		{withField(`{"unique":true}`), "keyword-unknown" + n + "unique create a constraint"},
		{withField(`{"items":{"enums":[1]}}`), "keyword-unknown" + n + "items/enums write enum"},
		{`{"$ref":"#/$defs/a","$defs":{"a":{"requires":["n"]}}}`, "keyword-unknown /schema/$defs/a/requires"},

		{withField(`{"type":"string","maximum":3}`), "keyword-misplaced" + n + "maximum write maxLength"},
		{withField(`{"type":"array","minLength":1}`), "keyword-misplaced" + n + "minLength write minItems"},
		{withField(`{"type":"array","required":["a"]}`), "keyword-misplaced" + n + "required move it into items"},
		{withField(`{"type":"integer","format":"date"}`), "keyword-misplaced" + n + "format"},
		{`{"minimum":0}`, "keyword-misplaced /schema/minimum move it into the schema of a field"},
		{`{"then":{"required":["n"]}}`, "keyword-misplaced /schema/then add if"},
		{`{"properties":{"additionalProperties":false}}`, "keyword-misplaced /schema/properties/additionalProperties"},

		{withField(`{"type":"string","nullable":true}`), "keyword-ignored" + n + "nullable"},
		{withField(`{"type":"string","writeOnly":true}`), "keyword-ignored" + n + "writeOnly hide the field"},
		{withField(`{"additionalItems":false}`), "keyword-ignored" + n + "additionalItems"},
		{`{` + draft7 + `,"unevaluatedProperties":false}`, "keyword-ignored /schema/unevaluatedProperties"},
		{`{` + draft7 + `,"$ref":"#/definitions/a","definitions":{"a":{}},"required":["n"]}`, "keyword-ignored /schema/req"},

		{withField(`{"format":"e-mail"}`), "format-unknown" + n + "format write email"},
		{withField(`{"format":"datetime"}`), "format-unknown" + n + "format write date-time"},
		{withField(`{"format":"url"}`), "format-unknown" + n + "format write uri"},
		{withField(`{"format":"phone"}`), "format-unknown" + n + "format add a pattern"},
		{withField(`{"pattern":"[0-9]{5}"}`), "pattern-unanchored" + n + "pattern"},
		{withField(`{"pattern":"[A-F]\\++"}`), "pattern-unanchored" + n + "pattern"},

		{`{"required":["Total"],"properties":{"total":{}}}`, `required-undeclared /schema/required/0 write "total"`},
		{`{"required":["data.total"]}`, "required-undeclared /schema/required/0 omit data."},
		{`{"required":["a,b"]}`, "required-undeclared /schema/required/0 write each name"},
		{`{"properties":{"total":{}},"allOf":[{"required":["totl"]}]}`, "required-undeclared /schema/allOf/0/required/0"},

		{`{"properties":{"data.n":{"type":"string"}}}`, "property-unmatched /schema/properties/data.n"},
		{`{"properties":{"data":` + withField(`{}`) + `}}`, "property-unmatched /schema/properties/data"},
		{`{"properties":{"card":{}},"dependentRequired":{"Card":["cvv"]}}`, "property-unmatched /schema/dependentRequired"},
		{`{"properties":{"sum":{}},"if":{},"then":{"properties":{"Sum":false}}}`, "property-unmatched /schema/then"},
		{`{"$defs":{"Invoice":{"required":["n"]}}}`, "schema-accepts-all /schema"},
		{`{"type":"object","properties":{"n":{}},"required":[]}`, "schema-accepts-all /schema"},
	}

	root := testkit.New(t).Admin()
	for _, test := range tests {
		got := findingsOfSet(t, root, contract.SetInput{Schema: op.Value(test.schema)})
		if len(got) == 0 || !strings.HasPrefix(got[0], test.want) {
			t.Errorf("contract.set %s: got %q, want first %q", test.schema, got, test.want)
		}
	}
}

func TestCorrectSchemasHaveNoFindings(t *testing.T) {
	t.Parallel()

	schemas := map[string]string{
		"empty":  `{}`,
		"true":   `true`,
		"object": `{"type":"object"}`,
		"names":  `{"properties":{"a":{},"b":true}}`,
		"guide":  `{"required":["article","text"],"properties":{"article":{"type":"string","pattern":"\\S"}}}`,
		"fields with the names of keywords": `{"required":["id","ids"],"properties":{"ids":{"type":"array"},
			"required":{"type":"boolean"},"properties":{"type":"object"},"type":{"const":{"min":1}},"data":{}}}`,
		"pydantic": `{"$defs":{"Cat":{"properties":{"kind":{"const":"cat","title":"Kind","type":"string"}},"type":"object"}},
			"title":"Owner","type":"object","required":["id"],"additionalProperties":false,"properties":{
			"id":{"format":"uuid4","type":"string"},"key":{"format":"password","type":"string","readOnly":true},
			"born":{"anyOf":[{"format":"date","type":"string"},{"type":"null"}],"default":null},
			"pair":{"maxItems":2,"prefixItems":[{"type":"integer"},{"type":"string"}],"type":"array"},
			"pet":{"discriminator":{"propertyName":"kind"},"oneOf":[{"$ref":"#/$defs/Cat"}]}}}`,
		"zod": `{` + draft7 + `,"$ref":"#/definitions/User","definitions":{"User":{"type":"object","properties":{
			"id":{"type":"string","format":"cuid2","pattern":"^[0-9a-z]+$"},"boss":{"$ref":"#/definitions/User"},
			"pair":{"type":"array","items":[{"type":"string"}],"additionalItems":false},"any":{},
			"tags":{"type":"object","propertyNames":{"type":"string"},"additionalProperties":{"type":"number"}}}}}}`,
		"openapi": `{"$ref":"#/components/schemas/Pet","components":{"schemas":{"Pet":{"type":"object","x-model":{"a":1},
			"xml":{"name":"pet"},"properties":{"id":{"type":"integer","format":"int64","example":10,"nullable":false},
			"tag":{"type":["string","null"],"maxLength":9,"nullable":true,"deprecated":true}}}}}}`,
		"annotations":   withField(`{"writeOnly":false,"contentEncoding":"base64","contentMediaType":"image/png"}`),
		"forbidden":     withField(`{"not":{"pattern":"^[0-9]{5}"}}`),
		"own container": `{"$ref":"#/models/a","models":{"a":{"required":["n"]}}}`,
		"recursive":     `{"$ref":"#/$defs/n","$defs":{"n":{"type":"object","properties":{"up":{"$ref":"#/$defs/n"}}}}}`,
	}

	root := testkit.New(t).Admin()
	for name, schema := range schemas {
		if got := findingsOfSet(t, root, contract.SetInput{Schema: op.Value(schema)}); got != nil {
			t.Errorf("contract.set with the schema %q: got %q, want no findings", name, got)
		}
	}
}

func TestAnchorsOfPatterns(t *testing.T) {
	t.Parallel()

	mistakes := strings.Fields(`^[0-9]{5} ^[a-z]* ^\d+ [0-9]{5}$ ^[a-z][a-z0-9_]* ^INV-\d{5} ^.{1,8} (?i)\A[a-z]+
		^a|b$ ^open|paid|closed$ ^\d{5}|\d{9}$ ^$|[0-9]{5} ^[|(]+ ^[a-z]+|^x$`)
	correct := strings.Fields(`^[0-9]{5}$ ^https:// \.pdf$ ^https?://.+ ^https://\S+ \.[a-z]{3}$ ^[A-Z] [0-9]$ \S ^.{8,}
		^(a|b)$ ^a$|^b$ ^a|^b a$|b$ ^https://|\.pdf$ ^$|^[0-9]{5}$ (?i)\A[a-z]+\z ^[a|b]+$ ^\p{L} ^[a-z]+\$ ^[a-z].*
		^(?=.*[A-Z]{2}) ^\d+\\$ |`)

	root := testkit.New(t).Admin()
	for _, pattern := range slices.Concat(mistakes, correct) {
		schema := withField(`{"pattern":` + strconv.Quote(pattern) + `}`)
		got := findingsOfSet(t, root, contract.SetInput{Schema: op.Value(schema)})
		if want := slices.Contains(mistakes, pattern); (got != nil) != want {
			t.Errorf("contract.set with the pattern %s: got %q, want a finding: %t", pattern, got, want)
		}
	}
}

func TestFormatsThatAreNotChecked(t *testing.T) {
	t.Parallel()

	root := testkit.New(t).Admin()
	schema := op.Value(withField(`{"format":"idn-email"}`))
	for want, in := range map[string]contract.SetInput{
		"format-annotated /formats": {Schema: schema, Formats: contract.FormatsAnnotate},
		"format-unknown /schema":    {Schema: schema, Edition: contract.FirstEdition},
	} {
		if got := findingsOfSet(t, root, in); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("contract.set with formats %q and edition %d: got %q, want %q", in.Formats, in.Edition, got, want)
		}
	}
}

func TestFormatsWithoutFindingsAreChecked(t *testing.T) {
	t.Parallel()

	root := testkit.New(t).Admin()
	formats := `date date-time duration email hostname idn-email idn-hostname ipv4 ipv6 iri iri-reference json-pointer
		period regex relative-json-pointer semver time uri uri-reference uri-template uuid`

	for format := range strings.FieldsSeq(formats) {
		schema := op.Value(withField(`{"format":"` + format + `"}`))
		if got := findingsOfSet(t, root, contract.SetInput{Schema: schema}); got != nil {
			t.Errorf("contract.set with the format %s: got %q, want no findings", format, got)
		}

		in := contract.ValidateInput{Trial: contract.Trial{Type: "invoice"}, Data: op.Value(`{"n":"( {\\"}`)}
		if testkit.Do(t, root, contract.Validate.Call, in).Valid {
			t.Errorf("contract.validate of %s with the format %s: got valid, want a violation", in.Data, format)
		}
	}
}

func TestFindingsOfALargeSchemaAreLimited(t *testing.T) {
	t.Parallel()

	var properties, required []string
	for i := range 4000 {
		properties = append(properties, fmt.Sprintf(`"field%d":{"typ":1}`, i))
		required = append(required, fmt.Sprintf(`"Field%d"`, i))
	}

	schema := `{"allOf":[{"required":[` + strings.Join(required, ",") + `]}],"properties":{` +
		strings.Join(properties, ",") + `}}`
	if got := findingsOfSet(t, testkit.New(t).Admin(), contract.SetInput{Schema: op.Value(schema)}); len(got) != 20 {
		t.Errorf("contract.set with 8,000 mistakes: got %d findings, want 20", len(got))
	}
}

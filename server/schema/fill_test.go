package schema_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/server/schema"
)

func secondEdition(t *testing.T, text string) contract.Schema {
	t.Helper()

	canonical, f := canon.Canonical([]byte(text))
	if f != nil {
		t.Fatalf("parse %s: %v", text, f)
	}

	return contract.NewSchema(canonical, "", contract.SecondEdition)
}

// doubling returns a schema whose defaults have 2^depth fields.
func doubling(depth int) string {
	var definitions []string
	for i := range depth {
		const format = `"%d":{"properties":{"a":{"$ref":"#/$defs/%d","default":{}},` +
			`"b":{"$ref":"#/$defs/%[2]d","default":{}}}}`
		definitions = append(definitions, fmt.Sprintf(format, i, i+1))
	}

	return fmt.Sprintf(`{"$ref":"#/$defs/0","$defs":{%s,"%d":{}}}`, strings.Join(definitions, ","), depth)
}

func TestFill(t *testing.T) {
	t.Parallel()

	const inner = `{"properties":{"n":{"default":1.0}}}`
	for _, test := range []struct{ name, schema, data, want string }{
		{"order, digits", `{"allOf":[` + inner + `],"properties":{"z":{"default":0}}}`, `{"o":1}`, `{"n":1.0,"o":1,"z":0}`},
		{"null is present", inner, `{"n":null}`, `{"n":null}`},
		{"absent parent", `{"properties":{"a":` + inner + `}}`, `{}`, `{}`},
		{"within a default", `{"properties":{"a":{"default":{},"allOf":[` + inner + `]}}}`, `{}`, `{"a":{"n":1.0}}`},
		{
			"the outer default wins",
			`{"$defs":{"d":{"$anchor":"d","default":1}},"properties":{"a":{"$ref":"#d"},"b":{"$ref":"#d","default":2}}}`,
			`{}`, `{"a":1,"b":2}`,
		},
		{"nullable", `{"properties":{"a":{"anyOf":[` + inner + `,{"type":"null"}]}}}`, `{"a":{}}`, `{"a":{"n":1.0}}`},
		{"alternatives", `{"anyOf":[` + inner + `,{"required":["a"]}]}`, `{}`, `{}`},
		{"map", `{"properties":{"a":{}},"additionalProperties":` + inner + `}`, `{"a":{},"b":{}}`, `{"a":{},"b":{"n":1.0}}`},
		{"tuple", `{"properties":{"a":{"prefixItems":[{}],"items":` + inner + `}}}`, `{"a":[{},{}]}`, `{"a":[{},{"n":1.0}]}`},
		{"recursion", `{"properties":{"next":{"$ref":"#","default":{}}}}`, `{}`, `{"next":{}}`},
		{"too much work", doubling(40), `{}`, string(fault.EvaluationLimit)},
		{"too many fields", doubling(14), `{}`, string(fault.PayloadTooLarge)},
	} {
		data, _ := canon.Parse([]byte(test.data))
		filled, f := schema.New().Fill([]contract.Schema{secondEdition(t, test.schema)}, data, &contract.Budget{})

		got := string(filled.Append(nil))
		if f != nil {
			got = string(f.Code)
		}

		if got != test.want {
			t.Errorf("%s: Fill(%s) = %.200s, want %s", test.name, test.data, got, test.want)
		}
	}
}

func TestCheckDefaults(t *testing.T) {
	t.Parallel()

	const invalid = "invalid /schema/properties/a/default"
	field := func(schema string) string { return `{"$defs":{"d":{"minimum":2}},"properties":{"a":` + schema + `}}` }

	for text, want := range map[string]string{
		field(`{"type":"string","default":"x"}`):  "",
		field(`{"format":"date","default":"x"}`):  invalid,
		field(`{"default":{},"required":["b"]}`):  invalid,
		field(`{"$ref":"#/$defs/d","default":1}`): invalid,

		field(`{"default":{},"required":["b"],"properties":{"b":{"default":1}}}`): "",

		`{"default":{}}`: "unused /schema/default",
		`{"if":{},"then":{"properties":{"a":{"default":1}}}}`: "unused /schema/then/properties/a/default",
	} {
		var got []string
		for _, problem := range schema.New().CheckDefaults(secondEdition(t, text), &contract.Budget{}) {
			got = append(got, problem.Code+" "+problem.Pointer)
		}

		if strings.Join(got, ", ") != want {
			t.Errorf("CheckDefaults(%s) = %q, want %q", text, got, want)
		}
	}
}

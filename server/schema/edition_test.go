package schema

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/registry/contract"
)

var editions = []uint64{contract.FirstEdition, contract.SecondEdition}

func withPattern(pattern string) string {
	return fmt.Sprintf(`{"pattern":%s}`, canon.AppendString(nil, pattern))
}

func inDraft(number int, keywords string) string {
	return fmt.Sprintf(`{"$schema":"http://json-schema.org/draft-%02d/schema#",%s}`, number, keywords)
}

// Both editions share one cache, so each case also shows that it keeps them apart.
func TestEditions(t *testing.T) {
	t.Parallel()
	const decimal = `^(?!^[-+.]*$)[+-]?0*\d*\.?\d*$`
	v := New()
	for _, c := range []struct{ schema, data, first, second string }{
		{withPattern(decimal), `"-1.50"`, "/schema/pattern pattern", ""},
		{withPattern(decimal), `"-."`, "/schema/pattern pattern", "/data pattern"},
		{withPattern(`^.{1,4000}$`), quoted(4000, "é"), "/schema/pattern pattern", ""},
		{withPattern(`^(?:(?!__).)*$`), quoted(250_000, "a"), "/schema/pattern pattern", ""},
		{withPattern(strings.Repeat("a", 513)), `1`, "/schema/pattern too-long", ""},
		{withPattern(`^\S+$`), `"a\u00a0b"`, "", "/data pattern"},
		{withPattern(`^.$`), `"\r"`, "", "/data pattern"},
		{withPattern(`(?i)\A[[:alpha:]]\pL\x{41}\z`), `"aéa"`, "", ""},
		{withPattern(`^[[:digit:]]$`), `"1"`, "", ""},
		{withPattern(`^[^]]$`), `"a"`, "", ""},
		{withPattern(`(?i)(?=a)`), `1`, "/schema/pattern pattern", "/schema/pattern pattern"},
		{`{"patternProperties":{"^(?!x-)":false}}`, `{"x-a":1,"b":1}`, "/schema/patternProperties/^(?!x-) pattern", "/data/b patternProperties"},
		{`{"propertyNames":{"pattern":"^(.)\\1"}}`, `{"ab":1}`, "/schema/propertyNames/pattern pattern", "/data propertyNames"},
		{`{"allOf":[` + list(200, `{"pattern":"^(?:%d|a).{1,1000}$"}`) + `]}`, `"ab"`, " " + limit, ""},

		{`{"format":"regex"}`, `"(?<=a)b"`, "/data format", ""},
		{`{"format":"regex"}`, `"(?i)a"`, "", ""},
		{`{"format":"email"}`, `"@example.org"`, "", "/data format"},
		{`{"format":"uri"}`, `"https://example.org/a b"`, "", "/data format"},
		{`{"format":"uri-template"}`, `"https://{host}/"`, "/data format", ""},
		{`{"format":"idn-email"}`, `"a"`, "", "/data format"},
		{`{"format":"uuid"}`, `"a"`, "/data format", "/data format"},

		{inDraft(4, `"minimum":1,"exclusiveMinimum":true`), `1`, "/schema/$schema dialect", "/data exclusiveMinimum"},
		{inDraft(4, `"maximum":1,"exclusiveMaximum":false`), `1`, "/schema/$schema dialect", ""},
		{inDraft(4, `"exclusiveMinimum":1,"minimum":0`), `1`, "/schema/$schema dialect", "/schema/exclusiveMinimum type"},
		{inDraft(4, `"type":"integer"`), `1.0`, "/schema/$schema dialect", "/data type"},
		{inDraft(4, `"const":1,"contains":{"type":"null"}`), `[2]`, "/schema/$schema dialect", ""},
		{inDraft(4, `"items":[{"$ref":"#a","type":"null"}],"additionalItems":false,"definitions":{"b":{"id":"#a"}}`), `[1,2]`, "/schema/$schema dialect", "/data/1 additionalItems"},
		{inDraft(4, `"dependencies":{"a":["b"]}`), `{"a":1}`, "/schema/$schema dialect", "/data/b dependencies"},
		{inDraft(6, `"exclusiveMinimum":1`), `1`, "/schema/$schema dialect", "/data exclusiveMinimum"},
		{inDraft(6, `"if":true,"then":false,"items":{"$ref":"#/if"},"not":{"$ref":"#/then"}`), `1`, "/schema/$schema dialect", ""},
		{`{"$schema":"https://json-schema.org/draft-06/schema","const":1}`, `2`, "/schema/$schema dialect", "/data const"},
		{`{"$schema":"http://json-schema.org/schema#","items":[false]}`, `[1]`, "/schema/$schema dialect", "/data/0 items"},
		{`{"$ref":"http://json-schema.org/draft-04/schema#"}`, `{"multipleOf":0}`, "/schema/$ref external", "/data/multipleOf exclusiveMinimum"},
		{inDraft(3, `"type":"any"`), `1`, "/schema/$schema dialect", "/schema/$schema dialect"},

		{`{"properties":{` + list(10_000, `"%d":{"type":"string"}`) + `}}`, `{"9999":1}`, "/schema too-long", "/data/9999 type"},
		{`{"title":` + quoted(256<<10, "a") + `}`, `1`, "/schema too-long", "/schema too-long"},
		{`{"allOf":[` + list(16_000, "{}") + `]}`, `1`, "/schema too-many", "/schema too-many"},
	} {
		for i, want := range []string{c.first, c.second} {
			got := ""
			if errors := verdictIn(t, editions[i], v, c.schema, c.data, &contract.Budget{}); len(errors) > 0 {
				got = errors[0].Pointer + " " + errors[0].Code
			}
			if got != want {
				t.Errorf("%.80s on %.40s in edition %d: got %q, want %q", c.schema, c.data, editions[i], got, want)
			}
		}
	}
}

// A node that has seen a schema and its Unicode properties counts the same steps as one that has not.
func TestStepsOfPatternsAreReproducible(t *testing.T) {
	t.Parallel()
	v, schema := New(), withPattern(`^(?=\p{Script=Ogham}|a)(a+)+$`)
	var budgets [3]contract.Budget
	for i, validator := range []*Validator{v, v, New()} {
		budgets[i].Spend(4 * contract.Steps) // so that Available shows each further step
		code := firstCode(verdict(t, validator, schema, `"aaaaaaaaaaaaaa!"`, &budgets[i]))
		if code != "pattern" || budgets[i].Available() != budgets[0].Available() {
			t.Errorf("got %q; %d steps are left, and %d the first time", code, budgets[i].Available(), budgets[0].Available())
		}
	}
}

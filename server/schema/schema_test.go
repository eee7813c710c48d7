package schema

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

func parse(tb testing.TB, text string) canon.Value {
	tb.Helper()
	v, f := canon.Parse([]byte(text))
	if f != nil {
		tb.Fatal(f)
	}
	return v
}

// verdict is verdictIn for the newest edition.
func verdict(tb testing.TB, v *Validator, schema, data string, budget *contract.Budget) []fault.Item {
	tb.Helper()
	return verdictIn(tb, contract.SecondEdition, v, schema, data, budget)
}

func newest(schema []byte) contract.Schema {
	return contract.NewSchema(schema, "", contract.SecondEdition)
}

// verdictIn returns the violations of data, or the items of the fault.
func verdictIn(tb testing.TB, edition uint64, v *Validator, schema, data string, budget *contract.Budget) []fault.Item {
	tb.Helper()
	errors, f := v.Validate(contract.NewSchema([]byte(schema), "", edition), parse(tb, data), budget)
	switch {
	case f == nil:
		return errors
	case len(f.Items) == 0:
		return []fault.Item{{Code: string(f.Code), Detail: f.Detail}}
	}
	return f.Items
}

func firstCode(errors []fault.Item) string {
	if len(errors) == 0 {
		return ""
	}
	return errors[0].Code
}

var examples = []struct{ schema, data, want string }{
	{`{"type":"integer"}`, `1.0`, ""},
	{`{"type":"integer"}`, `true`, "/data type must be of type integer"},
	{`{"type":["integer","null"]}`, `1e-1`, "/data type must be of type integer or null"},
	{`{"maximum":9007199254740992}`, `9007199254740993`, "/data maximum must be at most 9007199254740992"},
	{`{"exclusiveMinimum":-0.0}`, `0`, "/data exclusiveMinimum must be greater than -0.0"},
	{`{"multipleOf":0.01}`, `19.99`, ""},
	{`{"multipleOf":0.0625e-390}`, `1e400`, ""},
	{`{"multipleOf":3}`, `1e400`, "/data multipleOf must be a multiple of 3"},
	{`{"maxLength":1e30}`, `"a"`, ""},
	{`{"maxLength":0.0}`, `"a"`, "/data maxLength must have at most 0 characters"},
	{`{"uniqueItems":true}`, `[{"a":10},{"a":1e1}]`, "/data uniqueItems must not have equal items"},
	{`true`, `{"a":[1e401]}`, "/data/a/0 exponent must have an exponent between -400 and 400"},
	{`{"format":"date"}`, `"2026-13-01"`, "/data format must have the format date"},
	{`{"format":"regex"}`, `"("`, "/data format must have the format regex"},
	{`{"format":"unknown"}`, `"x"`, ""},
	{`{"items":{"pattern":"^.{1,255}$"}}`, "[" + list(2000, quoted(100, "a")) + "]", ""},
	{`{"required":["a/b"],"properties":{"c d":{"enum":[1,"x"]}}}`, `{"c d":2}`, `/data/a~1b required is required; /data/c d enum must be one of [1,"x"]`},
	{`{"additionalProperties":false}`, `{"totl":1,"ann@example.org":2,"4111111111111111":3}`, "/data/? additionalProperties is not allowed; /data/totl additionalProperties is not allowed"},
	{`{"propertyNames":{"maxLength":2}}`, `{"long":1}`, `/data propertyNames must have only field names that satisfy {"maxLength":2}`},
	{`{"anyOf":[{"type":"string"},{"type":"null"}]}`, `1`, "/data anyOf must be of type string or null"},
	{
		`{"anyOf":[{"$ref":"#/$defs/a"},{"type":"null"}],"$defs":{"a":{"type":"object","required":["b"]}}}`, `{}`,
		"/data/b required is required; /data anyOf must satisfy at least one of the schemas in anyOf",
	},
	{`{"properties":{"a":{"type":"null"}},"unevaluatedProperties":false}`, `{"a":1}`, "/data/a type must be of type null"},
	{`{"$schema":"http://json-schema.org/draft-07/schema#","$ref":"#/$defs/a","$defs":{"a":{"type":"null"}}}`, `1`, "/data type must be of type null"},
	{`{"$ref":"http://json-schema.org/draft-07/schema#"}`, `{"minimum":""}`, "/data/minimum type must be of type number"},

	{`{"properties":{"a":{"type":"int"}}}`, `1`, `/schema/properties/a/type anyOf`},
	{`{"required":"a"}`, `1`, "/schema/required type must be of type array"},
	{`null`, `1`, "/schema type must be of type object or boolean"},
	{`{"$ref":"#/x","x":{"items":3}}`, `1`, "/schema/x/items type"},
	{`{"$ref":"https://example.com/schema.json"}`, `1`, "/schema/$ref external"},
	{`{"$ref":"file:///schema.json"}`, `1`, "/schema/$ref external"},
	{`{"$ref":"https://json-schema.org/draft/2019-09/schema"}`, `1`, "/schema/$ref external"},
	{`{"$defs":{"unused":{"$ref":"#/$defs/none"}}}`, `1`, "/schema/$defs/unused/$ref not-found"},
	{`{"properties":{"a":{"if":{"not":{"$ref":"#/properties/a"}}}}}`, `1`, "/schema/properties/a cycle"},
	{`{"pattern":"(a"}`, `1`, "/schema/pattern pattern must be a pattern in "},
	{`{"pattern":` + quoted(512, "a") + `}`, `1`, ""},
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	for _, edition := range editions {
		for _, c := range examples {
			var got []string
			for _, e := range verdictIn(t, edition, New(), c.schema, c.data, &contract.Budget{}) {
				got = append(got, e.Pointer+" "+e.Code+" "+e.Detail)
			}
			if text := strings.Join(got, "; "); !strings.Contains(text, c.want) || !strings.HasPrefix(c.want, "/schema") && text != c.want {
				t.Errorf("%.80s on %.80s in edition %d:\n got %s\nwant %s", c.schema, c.data, edition, text, c.want)
			}
		}
	}
}

func TestErrorsContainNoValues(t *testing.T) {
	t.Parallel()
	const schema = `{"additionalProperties":{"type":"null","const":1,"enum":[2],"maximum":3,"multipleOf":2,"maxLength":1,"pattern":"^a","format":"date",
		"uniqueItems":true,"contains":false,"propertyNames":false,"patternProperties":{"7":false},"unevaluatedProperties":false,"not":true,"oneOf":[true,true]}}`
	errors := verdict(t, New(), schema, `{"a":"77777","b":77777,"c":[77777,77777],"d":{"77777":1,"tok_88888":1}}`, &contract.Budget{})
	if text := fmt.Sprint(errors); len(errors) < 25 || strings.Contains(text, "777") || strings.Contains(text, "888") {
		t.Errorf("%d errors: %s", len(errors), text)
	}
	if errors := verdict(t, New(), `{"items":false}`, "["+list(100, "1")+"]", &contract.Budget{}); len(errors) != contract.MaxErrors {
		t.Errorf("%d errors", len(errors))
	}
}

// The objects of a call share a budget, and exhaust it at the same object whether or not the node has cached the schema.
func TestSharedBudget(t *testing.T) {
	t.Parallel()
	v, schema, data := New(), `{"items":{"allOf":[`+list(100, `{"type":"null"}`)+`]}}`, "["+list(2000, "null")+"]"
	var budgets [2]contract.Budget
	for i := range budgets {
		valid := 0
		for firstCode(verdict(t, v, schema, data, &budgets[i])) == "" {
			valid++
		}
		if valid != 16 || budgets[i].Available() != budgets[0].Available() {
			t.Errorf("%d objects fit into the budget", valid)
		}
	}
}

// countedTurn counts the yields of a call.
type countedTurn struct {
	op.Turn
	yields int
}

func (c *countedTurn) Yield() { c.yields++ }
func (*countedTurn) Use(int)  {}

func TestLongValidationsYield(t *testing.T) {
	const schema = `{"items":{"type":"integer"}}`
	v := New()
	for _, c := range []struct {
		name        string
		items       int
		least, most int
	}{
		{"before the compilation", 1, 1, 1},
		{"short", 1, 0, 0},
		{"long", 4 * stepsPerYield, 4, 40},
	} {
		turn := &countedTurn{}
		verdict(t, v, schema, "["+strings.Repeat("1,", c.items)+"1]", &contract.Budget{Turn: turn})
		if turn.yields < c.least || turn.yields > c.most {
			t.Errorf("%s: yielded %d times, want %d to %d", c.name, turn.yields, c.least, c.most)
		}
	}
}

func TestLongCompilationsYield(t *testing.T) {
	t.Parallel()
	turn := &countedTurn{}
	if f := New().Compile(newest([]byte(`{"allOf":[`+list(1000, `{"pattern":"a%d"}`)+`]}`)), turn); f != nil || turn.yields < 20 {
		t.Errorf("yielded %d times; %v", turn.yields, f)
	}
}

func TestCacheHasALimit(t *testing.T) {
	t.Parallel()
	v := New()
	for i := range 100 {
		if f := v.Compile(newest(fmt.Appendf(nil, `{"title":"%120000d"}`, i)), nil); f != nil {
			t.Fatal(f)
		}
	}
	if v.bytes > cacheBytes || v.bytes < cacheBytes/2 || v.cache.Len() == 100 {
		t.Errorf("the cache has %d schemas with %d bytes", v.cache.Len(), v.bytes)
	}
}

// byLibrary returns the verdict of the library, or false if it refuses the schema.
func byLibrary(schema, data []byte) (valid, ok bool) {
	c := jsonschema.NewCompiler()
	c.UseLoader(nil)
	c.AssertFormat()
	document, _ := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	value, _ := jsonschema.UnmarshalJSON(bytes.NewReader(data))
	_ = c.AddResource(rootURI, document)
	compiled, err := c.Compile(rootURI)
	return err == nil && compiled.Validate(value) == nil, err == nil
}

// libraryDiffers matches schemas for which the library departs from the standard: it overflows large counts, and applies
// keywords of other dialects and those beside a $ref of draft-07.
var libraryDiffers = regexp.MustCompile(`\d[eE]|\d{10}|\$recursive|draft-07.*\$ref|\$ref.*draft-07`)

// FuzzValidate requires the same verdicts as the library.
func FuzzValidate(f *testing.F) {
	for _, c := range examples {
		if len(c.schema)+len(c.data) < 500 {
			f.Add([]byte(c.schema), []byte(c.data))
		}
	}
	f.Add([]byte(`{"$dynamicAnchor":"a","prefixItems":[true],"contains":{"$dynamicRef":"#a"},"maxContains":2,"unevaluatedItems":false}`), []byte(`[1,[2],[]]`))
	f.Add([]byte(`{"if":{"required":["a"]},"then":{"minProperties":2},"dependentSchemas":{"b":{"oneOf":[{},false]}},"dependentRequired":{"a":["b"]}}`), []byte(`{"a":1,"b":2}`))
	f.Fuzz(func(t *testing.T, schema, data []byte) {
		value, invalid := canon.Parse(data)
		c, refused := compile(contract.NewSchema(schema, "", contract.FirstEdition), nil)
		if invalid != nil || refused != nil {
			return
		}
		errors, steps := evaluate(c.root, &value, "/data", true, 10_000, nil)
		if steps > 10_000 || firstCode(errors) == "exponent" || libraryDiffers.Match(schema) {
			return
		}
		if valid, ok := byLibrary(schema, data); ok && valid != (len(errors) == 0) {
			t.Errorf("the library returns %v, but the errors are %v", valid, errors)
		}
	})
}

// FuzzPattern requires the same matches as package regexp in the first edition, and that the second one accepts its patterns.
func FuzzPattern(f *testing.F) {
	for _, pattern := range []string{``, `^a*$`, `^a|b`, `\bb\b`, `(?m)^b$`, `(?i)É{2}`, `(?s)a.b`, `a.b`, `[^\x00-\x{10FFFF}]`, `(a*)*$`, `(^a)+b`} {
		for _, text := range []string{"", "aa", "a b", "a\nb", "céé", "ab"} {
			f.Add(pattern, text)
		}
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		c, refused := compile(contract.NewSchema([]byte(withPattern(pattern)), "", contract.FirstEdition), nil)
		value, invalid := canon.Parse(canon.AppendString(nil, text))
		if refused != nil || invalid != nil || !utf8.ValidString(pattern) {
			return
		}
		if _, f := compile(newest([]byte(withPattern(pattern))), nil); f != nil {
			t.Errorf("the second edition returns %v", f)
		}
		errors, steps := evaluate(c.root, &value, "", true, contract.Steps, nil)
		if want := regexp.MustCompile(pattern).MatchString(value.Text); steps <= contract.Steps && want != (len(errors) == 0) {
			t.Errorf("package regexp returns %v", want)
		}
	})
}

// BenchmarkThirtyFields measures what a contract adds to a write, and the same with the evaluator of the library.
func BenchmarkThirtyFields(b *testing.B) {
	schema := `{"type":"object","additionalProperties":false,"required":[` + list(10, `"amount%d","name%d"`) + `],"properties":{` +
		list(10, `"amount%d":{"type":"integer","minimum":0},"name%d":{"type":"string","maxLength":80},"state%d":{"enum":["open","paid"]}`) + `}}`
	data := parse(b, "{"+list(10, `"amount%d":1200,"name%d":"Ann Example","state%d":"paid"`)+"}").Append(nil)
	b.Run("validate", func(b *testing.B) {
		v, s := New(), newest([]byte(schema))
		for b.Loop() {
			value, _ := canon.Parse(data)
			if errors, f := v.Validate(s, value, &contract.Budget{}); f != nil || errors != nil {
				b.Fatal(errors, f)
			}
		}
	})
	b.Run("compile", func(b *testing.B) {
		for b.Loop() {
			_, _ = compile(newest([]byte(schema)), nil)
		}
	})
	b.Run("library", func(b *testing.B) {
		c := jsonschema.NewCompiler()
		document, _ := jsonschema.UnmarshalJSON(strings.NewReader(schema))
		_ = c.AddResource(rootURI, document)
		compiled := c.MustCompile(rootURI)
		for b.Loop() {
			value, _ := jsonschema.UnmarshalJSON(bytes.NewReader(data))
			_ = compiled.Validate(value)
		}
	})
}

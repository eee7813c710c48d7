package schema

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/registry/contract"
)

// list returns n copies of a text with commas between them. %d becomes the number of the copy.
func list(n int, text string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = strings.NewReplacer("%d", fmt.Sprint(i), "%n", fmt.Sprint(i+1)).Replace(text)
	}
	return strings.Join(parts, ",")
}

func nest(n int, open, inner, end string) string {
	return strings.Repeat(open, n) + inner + strings.Repeat(end, n)
}

// doubling returns a schema that applies another one 2^40 times.
func doubling(last string) string {
	return `{"$ref":"#/$defs/0","$defs":{` + list(40, `"%d":{"allOf":[{"$ref":"#/$defs/%n"},{"$ref":"#/$defs/%n"}]}`) + `,"40":` + last + `}}`
}

func quoted(n int, text string) string { return `"` + strings.Repeat(text, n) + `"` }

const limit = "evaluation-limit"

// hostileCase has a schema and data that try to take long, with the first code in the answer.
type hostileCase struct{ name, schema, data, want string }

// hostile returns the cases of an edition.
func hostile(edition uint64) []hostileCase {
	if edition == contract.FirstEdition {
		return hostileToFirst()
	}
	long := quoted(250_000, "a")
	return []hostileCase{
		{"linear pattern", `{"pattern":"(a+)+$"}`, long[:len(long)-2] + `!"`, "pattern"},
		{"exponential pattern", withPattern(`^(?!b)(a+)+b`), quoted(60, "a"), limit},
		{"quadratic pattern", withPattern(`(?=.*b)`), long, limit},
		{"long repetition", withPattern(`\p{L}{1,5000}!`), quoted(80_000, "語"), limit},
		{"empty iterations", withPattern(`(?:(?:){99999}){99999}`), `""`, limit},
		{"backreferences", withPattern(`^(a*)\1*b`), long, limit},
		{"many groups", withPattern(`(?:b` + strings.Repeat(`()`, 20_000) + `)*\1c`), long, limit},
		{"many registers", doubling(withPattern(`^b` + strings.Repeat(`(?:ab)*`, 10_000) + `(?=a)|`)), `""`, limit},
		{"nested lookarounds", withPattern(nest(900, `(?=`, `(?:(a))*`, `)`) + `\1b`), quoted(20_000, "a"), limit},
		{"boundaries", withPattern(strings.Repeat(`\B`, 1000) + `(?=b)`), long, limit},
		{"short matches", doubling(withPattern(`(?=)`)), `""`, limit},
		{"longest pattern", withPattern(strings.Repeat("a", 250_000)), `1`, limit},
		{"unions", withPattern(strings.Repeat(`[\p{L}\P{Lu}\p{Mn}]`, 5000)), `1`, limit},
		{"properties", withPattern(strings.Repeat(`\p{sc=Ogam}`, 20_000)), `1`, limit},
		{"brackets", withPattern(`[` + strings.Repeat(`[:abcde`, 20_000) + `]`), `1`, ""},
		{"patterns as data", doubling(`{"format":"regex"}`), quoted(10_000, `(a|b.)`), limit},
		{"host names", doubling(`{"format":"idn-hostname"}`), quoted(12, "ü一語한ж."), "format"},
		{"valid host names", doubling(`{"format":"hostname"}`), `"xn--4ca.xn--4ca.xn--4ca"`, limit},
		{"templates", doubling(`{"format":"uri-template"}`), quoted(50_000, "/{a}"), limit},
		{"long paths", `{"properties":{` + quoted(200_000, "%") + `:{"allOf":[` + list(15_000, `{}`) + `]}}}`, "1", ""},
		{"most subschemas", `{"allOf":[` + list(15_999, `{"minimum":1}`) + `]}`, "1", ""},
	}
}

func hostileToFirst() []hostileCase {
	numbers, wide, long := "["+list(40_000, "%d")+"]", "{"+list(10_000, `"member%d":1`)+"}", quoted(256<<10, "a")
	digits := strings.Repeat("7", 58)
	return []hostileCase{
		{"10 MB", `{"title":` + quoted(10<<20, "a") + `}`, `1`, "too-long"},
		{"cycle", `{"$ref":"#"}`, `1`, "cycle"},
		{"doubling", doubling(`true`), `1`, limit},
		{"doubling an error", doubling(`false`), `1`, "false"},
		{"two recursive branches", `{"anyOf":[{"type":"array","items":{"$ref":"#"}},{"type":"array","items":{"$ref":"#"}}]}`, nest(60, "[", "1", "]"), limit},
		{"backtracking", `{"pattern":"(a+)+$"}`, long[:len(long)-2] + `!"`, "pattern"},
		{"huge exponent", `{"maximum":1}`, `1e999999999`, "exponent"},
		{"many huge exponents", `{"items":{"maximum":1}}`, "[" + list(20_000, "1e999999") + "]", "exponent"},
		{"huge exponent in the schema", `{"const":[1e-99999999999999999999999]}`, `1`, "exponent"},
		{"many large numbers", `{"items":{"minimum":1e-400,"type":"integer"}}`, "[" + list(40_000, "1e400") + "]", ""},
		{"long numbers", doubling(`{"type":"integer","minimum":` + digits + `e399}`), digits + "e400", limit},
		{"multiples", doubling(`{"multipleOf":` + digits + `e-400}`), digits + "e400", limit},
		{"small multiples", doubling(`{"multipleOf":0.01}`), "123456789012345", limit},
		{"unique items", `{"uniqueItems":true}`, numbers, ""},
		{"unique items again", doubling(`{"uniqueItems":true}`), numbers, limit},
		{"few unique items again", doubling(`{"uniqueItems":true}`), "[" + list(20, "%d") + "]", limit},
		{"huge enum", `{"items":{"enum":[` + list(10_000, "%d") + `]}}`, "[" + list(40_000, "9999") + "]", ""},
		{"huge enum of draft-07", `{"$schema":"http://json-schema.org/draft-07/schema#","enum":[` + list(2000, "[1e400,-1e400,[%d]]") + `]}`, "1", "enum"},
		{"large constants", doubling(`{"not":{"const":{}}}`), wide, limit},
		{"unevaluated members", `{"unevaluatedProperties":false,"anyOf":[` + list(1900, `{"properties":{}}`) + `]}`, wide, limit},
		{"unevaluated items", doubling(`{"unevaluatedItems":true}`), numbers, limit},
		{"small marks", doubling(`{"unevaluatedItems":true,"anyOf":[true,true,true,true]}`), "[1]", limit},
		{"required members", doubling(`{"required":[` + list(4000, `"member%d"`) + `]}`), wide, limit},
		{"long member names", doubling(`{"properties":{` + list(20, `"%d":true`) + `}}`), "{" + long + ":1}", limit},
		{"names", doubling(`{"propertyNames":{"maxLength":20}}`), wide, limit},
		{"errors that multiply", `{"items":{"allOf":[` + list(1500, `{"minimum":1e9}`) + `]}}`, numbers, "minimum"},
		{"one deep error many times", `{"additionalProperties":{"$ref":"#"},"items":{"allOf":[` + list(1900, `false`) + `]}}`, nest(60, `{`+quoted(32, "a")+`:`, numbers, "}"), "items"},
		{"deep references", `{"$ref":"#/$defs/0","$defs":{` + list(1900, `"%d":{"$ref":"#/$defs/%n"}`) + `,"1900":{"items":{"$ref":"#"}}}}`, nest(60, "[", "1", "]"), limit},
		{"dynamic references", `{"$ref":"0","$defs":{` + list(600, `"%d":{"$id":"%d","$dynamicAnchor":"a%d","$ref":"%n"}`) +
			`,"z":{"$id":"600","$dynamicAnchor":"z","items":{"$dynamicRef":"#z"}}}}`, numbers, limit},
		{"dynamic cycle", `{"$dynamicAnchor":"a","$ref":"b","$defs":{"b":{"$id":"b","$dynamicRef":"#a","$defs":{"a":{"$dynamicAnchor":"a"}}}}}`, "1", "cycle"},
		{"counted repetition", `{"pattern":"a{1,1000}b"}`, long, limit},
		{"large classes", `{"pattern":"\\pL{1,1000}!"}`, quoted(80_000, "語"), limit},
		{"folded letters", `{"pattern":"(?i)ж{1000}!"}`, quoted(100_000, "ᲀЖЖЖЖЖЖЖЖЖЖЖЖЖЖЖ"), limit},
		{"empty patterns", `{"patternProperties":{` + list(1900, `"^%d":true`) + `}}`, wide, limit},
		{"large programs", `{"allOf":[` + list(100, `{"pattern":"(%d`+strings.Repeat("a", 490)+`){1000}"}`) + `]}`, "1", limit},
		{"many programs", `{"allOf":[` + list(1900, `{"pattern":"%d.{1,1000}"}`) + `]}`, "1", limit},
		{"folded ranges", `{"allOf":[` + list(100, `{"pattern":"%d(?i)[`+strings.Repeat(`B-\\x{1E942}`, 10)+`]"}`) + `]}`, "1", limit},
		{"many classes", `{"allOf":[` + list(80, `{"pattern":"%d(?i)[`+strings.Repeat(`\\pL`, 160)+`]"}`) + `]}`, "1", limit},
		{"many folded classes", `{"allOf":[` + list(80, `{"pattern":"%d(?i)[`+strings.Repeat(`\\p{Lu}`, 80)+`]"}`) + `]}`, "1", limit},
		{"patterns as data", `{"items":{"format":"regex"}}`, "[" + list(100, quoted(300, `(a|ab|b)`)) + "]", limit},
		{"classes as data", `{"items":{"format":"regex"}}`, "[" + list(2000, `"(?i)`+strings.Repeat(`[\\W\\S]`, 12)+`"`) + "]", limit},
		{"formats", doubling(`{"not":{"format":"uuid"}}`), quoted(200_000, "-"), limit},
		{"short formats", doubling(`{"not":{"format":"date"}}`), `"x"`, limit},
		{"templates", doubling(`{"format":"uri-template"}`), quoted(50_000, "/{a}"), limit},
		{"lengths", doubling(`{"minLength":1}`), quoted(100_000, "ж"), limit},
		{"long paths", `{"properties":{` + quoted(40_000, "%") + `:{"allOf":[` + list(1990, `{}`) + `]}}}`, "1", ""},
		{"many resources", `{"$id":"https://example.com/` + strings.Repeat("a/", 900) + `","allOf":[` + list(1990, `{"$id":"../%d"}`) + `]}`, "1", limit},
		{"nested targets", `{"allOf":[` + list(1900, `{"$ref":"#/x/%d"}`) + `],"x":[` + list(1900, `{}`) + `]}`, "1", "too-many"},
		{"wide lookups", `{"allOf":[` + list(900, `{"$ref":"#/$defs/z"}`) + `],"$defs":{"z":{}},` + list(4000, `"#%d":1`) + `}`, "1", ""},
		{"most subschemas", `{"properties":{` + list(1999, `"%d":{"type":"integer"}`) + `}}`, "1", ""},
	}
}

func TestHostileSchemasAndData(t *testing.T) {
	t.Parallel()
	for _, edition := range editions {
		for _, c := range hostile(edition) {
			t.Run(fmt.Sprint(edition, "/", c.name), func(t *testing.T) {
				if got := firstCode(verdictIn(t, edition, New(), c.schema, c.data, &contract.Budget{})); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		}
	}
}

// BenchmarkHostile shows that a compilation and a validation take at most 50 ns for each step.
func BenchmarkHostile(b *testing.B) {
	for _, edition := range editions {
		for _, c := range hostile(edition) {
			b.Run(fmt.Sprint(edition, "/", c.name), func(b *testing.B) {
				s, data := contract.NewSchema([]byte(c.schema), "", edition), parse(b, c.data)
				for b.Loop() {
					_, _ = New().Validate(s, data, &contract.Budget{})
				}
			})
		}
	}
}

// The cache counts steps, so they must be an upper limit for the memory.
func TestStepsLimitTheMemoryOfASchema(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	metaSchemas()
	libraryFormats()
	for _, schema := range []string{
		`{"enum":[` + list(10_000, "%d") + `]}`,
		`{"allOf":[` + list(1200, `{"minimum":1,"maximum":2,"multipleOf":3,"const":4}`) + `]}`,
		`{"allOf":[` + list(30, `{"pattern":"%d.{1,1000}"}`) + `]}`,
		`{"allOf":[` + list(100, `{"pattern":"%d\\pL\\PL"}`) + `]}`,
		withPattern(`(?=a)` + strings.Repeat(`a*?b|`, 10_000)),
		withPattern(strings.Repeat(`[^\p{Lu}]\P{Ll}`, 100)),
		`{"dependentRequired":{` + list(4000, `"%d":["a"]`) + `}}`,
		`{"allOf":[` + list(900, `{"$id":"%d","$dynamicAnchor":"a","contains":{}}`) + `]}`,
	} {
		before := heap()
		c, f := compile(newest([]byte(schema)), nil)
		if used := heap() - before; f != nil || used > int64(c.steps*bytesPerStep) {
			t.Errorf("%.40s keeps %d bytes after %d steps; %v", schema, used, c.steps, f)
		}
		runtime.KeepAlive(c)
	}
}

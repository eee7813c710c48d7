package redaction_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/urn"
)

func value(tb testing.TB, text string) canon.Value {
	tb.Helper()
	v, f := canon.Parse([]byte(text))
	if f != nil {
		tb.Fatalf("%s: %v", text, f)
	}
	return v
}

// way returns rules that are written as "ID HOME REDACTIONS".
func way(tb testing.TB, texts ...string) (rules []redaction.Rule) {
	tb.Helper()
	for _, text := range texts {
		parts := strings.SplitN(text, " ", 3)
		fields, mistake := redaction.Parse(value(tb, parts[2]))
		if mistake != nil {
			tb.Fatalf("%s: %+v", text, mistake)
		}
		rules = append(rules, redaction.Rule{ID: urn.ID(parts[0]), Home: urn.ID(parts[1]), Fields: fields})
	}
	return rules
}

func maskOf(tb testing.TB, redactions string) *redaction.Mask {
	tb.Helper()
	return redaction.Select(way(tb, "1 a "+redactions)).Combine()
}

func TestApply(t *testing.T) {
	const last4 = `{"n":{"strategy":"mask","visible_chars":4}}`
	for _, c := range []struct{ redactions, content, want, omitted string }{
		{last4, `{"n":"1234"}`, `{"n":"****"}`, `{}`},
		{last4, `{"n":"123456"}`, `{"n":"**3456"}`, `{}`},
		{last4, `{"n":123456,"x":1.10}`, `{"n":"[REDACTED]","x":1.10}`, `{"x":1.10}`},
		{last4, `{"n":null}`, `{"n":"[REDACTED]"}`, `{}`},
		{last4, `{"N":"123456"}`, `{"N":"123456"}`, `{"N":"123456"}`},
		{`{"n":{"strategy":"mask"}}`, `{"n":"abc"}`, `{"n":"***"}`, `{}`},
		{`{"n":{"strategy":"mask","mask_char":"•","visible_chars":2}}`, `{"n":"Größe😀"}`, `{"n":"••••e😀"}`, `{}`},
		{`{"a.b":{"replacement":""}}`, `{"a":{"b":{"c":1},"d":2}}`, `{"a":{"b":"","d":2}}`, `{"a":{"d":2}}`},
		{`{"a":{},"a.b":{"strategy":"omit"}}`, `{"a":{"b":1}}`, `{"a":"[REDACTED]"}`, `{}`},
		{`{"a[*].b":{"strategy":"omit"}}`, `{"a":[{"b":1,"c":2},3,{"b":4}]}`, `{"a":[{"c":2},3,{}]}`, `{"a":[{"c":2},3,{}]}`},
		{`{"a[*][*]":{"replacement":"x"}}`, `{"a":[[1,2],3]}`, `{"a":[["x","x"],"x"]}`, `{"a":[[]]}`},
		{`{"a\"":{"strategy":"mask","visible_chars":2},"c":{"strategy":"omit"}}`, `{"a\"":"x\\\u0001\n","b":"}\",","c":[]}`, `{"a\"":"**\u0001\n","b":"}\","}`, `{"b":"}\","}`},
		{`{"a":{}}`, `{ "b": 1, "\u0061": 2 }`, `{"a":"[REDACTED]","b":1}`, `{"b":1}`},
		{`{"a":{}}`, `{"b":1,"a":2,"a":3}`, `{}`, `{}`},
		{`{"a.b":{}}`, `{"a":[{"b":1}],"c":{"b":2}}`, `{"a":[{"b":"[REDACTED]"}],"c":{"b":2}}`, `{"a":[{}],"c":{"b":2}}`},
		{`{"a[*]":{"replacement":"` + strings.Repeat("x", 1000) + `"}}`, `{"a":[` + strings.Repeat("1,", 100_000) + `1],"b":1}`, `{"a":[],"b":1}`, `{"a":[],"b":1}`},
		{`{"a":{"strategy":"mask","mask_char":"\u0001"}}`, `{"a":"` + strings.Repeat("x", 100_000) + `"}`, `{}`, `{}`},
	} {
		m := maskOf(t, c.redactions)
		if got, omitted := m.Apply([]byte(c.content)), m.Omit([]byte(c.content)); string(got) != c.want || string(omitted) != c.omitted {
			t.Errorf("%.80s on %.80s: %.80s and %.80s, want %s and %s", c.redactions, c.content, got, omitted, c.want, c.omitted)
		}
	}
}

func TestMistakes(t *testing.T) {
	many := ""
	for i := range 64 {
		many += fmt.Sprintf(`"p%d":{},`, i)
	}
	long := strings.Repeat("a.", 16) + "a"
	cases := map[string]string{
		`null`: "", `["a"]`: "", `{` + many + `"q":{}}`: "", `{"a":"omit"}`: "/a", `{"a/b":null}`: "/a~1b", `{"` + strings.Repeat("a", 1025) + `":{}}`: "/?",
		`{"a":{"strategy":"hash"}}`: "/a/strategy", `{"a":{"strategy":""}}`: "/a/strategy", `{"a":{"stratgy":"omit"}}`: "/a/stratgy",
		`{"a":{"replacement":0}}`: "/a/replacement", `{"a":{"replacement":"` + strings.Repeat("x", 1025) + `"}}`: "/a/replacement",
		`{"a":{"mask_char":"ab"}}`: "/a/mask_char", `{"a":{"mask_char":""}}`: "/a/mask_char", `{"a":{"mask_char":1}}`: "/a/mask_char",
		`{"a":{"visible_chars":-1}}`: "/a/visible_chars", `{"a":{"visible_chars":1.5}}`: "/a/visible_chars", `{"a":{"visible_chars":"4"}}`: "/a/visible_chars",
	}
	for _, path := range []string{"", "a..b", "[x]", "[*]", "a.[*]", ".a", "a.", "a[0]", "a[]", "a[*]b", "a.*", "$.a", "a. b", long} {
		cases[`{"`+path+`":{}}`] = "/" + path
	}
	for text, want := range cases {
		if _, mistake := redaction.Parse(value(t, text)); mistake == nil || mistake.Pointer != want {
			t.Errorf("%.60s: %+v, want the pointer %q", text, mistake, want)
		}
	}
	maskOf(t, `{`+many[len(`"p0":{},`):]+`"`+long[2:]+`":{}}`)
}

func TestCombine(t *testing.T) {
	const content = `{"a":{"b":"123456","c":1},"n":"123456"}`
	mask := func(n int) string { return fmt.Sprintf(`{"n":{"strategy":"mask","visible_chars":%d}}`, n) }
	const omit, a = `{"n":{"strategy":"omit"}}`, `{"a":{"b":"123456","c":1}`
	for name, c := range map[string]struct {
		ways [][]string
		want string
	}{
		"omit wins":                      {[][]string{{"1 s " + mask(4), "3 s " + omit, `2 s {"n":{}}`}}, a + `}`},
		"replace wins over mask":         {[][]string{{"1 s " + mask(4), `2 s {"n":{}}`}}, a + `,"n":"[REDACTED]"}`},
		"the lower ID wins":              {[][]string{{`2 s {"n":{"replacement":"2"}}`, `1 t {"n":{"replacement":"1"}}`}}, a + `,"n":"1"}`},
		"also among masks of one home":   {[][]string{{"1 s " + mask(4), "2 s " + mask(1)}}, a + `,"n":"**3456"}`},
		"another home limits a mask":     {[][]string{{"1 s " + mask(5), "2  " + mask(1)}}, a + `,"n":"*****6"}`},
		"but cannot undo a complete one": {[][]string{{"1  " + mask(6), "2 s " + mask(5)}}, a + `,"n":"******"}`},
		"unless it is on another way":    {[][]string{{"1  " + mask(6), "2 s " + mask(5)}, {"3 t " + mask(5)}}, a + `,"n":"*23456"}`},
		"a way without rules":            {[][]string{{"1 s " + omit}, {}}, content},
		"ways with different paths":      {[][]string{{"1 s " + omit}, {`2 t {"a":{}}`}}, content},
		"the more revealing way counts":  {[][]string{{"1 s " + omit}, {"2 t " + mask(4)}, {"3 u " + mask(1)}}, a + `,"n":"**3456"}`},
		"one way hides the parent":       {[][]string{{`1 s {"a":{}}`}, {`2 t {"a.b":{"strategy":"omit"},"ab":{}}`}}, `{"a":{"c":1},"n":"123456"}`},
		"a mask below a hidden parent":   {[][]string{{`1 s {"a":{},"a.b":{"strategy":"mask","visible_chars":4}}`}, {`2 t {"a.b":{"strategy":"omit"}}`}}, `{"a":{"c":1},"n":"123456"}`},
		"one way cannot choose the text": {[][]string{{`1 s {"n":{"replacement":"999999"}}`}, {`2 t {"n":{"replacement":"?"}}`}}, a + `,"n":"[REDACTED]"}`},
	} {
		var ways, reversed [][]redaction.Rule
		for i := range c.ways {
			ways, reversed = append(ways, way(t, c.ways[i]...)), append(reversed, way(t, c.ways[len(c.ways)-1-i]...))
		}
		for _, m := range []*redaction.Mask{redaction.Select(ways...).Combine(), redaction.Select(reversed...).Combine()} {
			if got := m.Apply([]byte(content)); string(got) != c.want || (m == nil) != (c.want == content) {
				t.Errorf("%s: %s with the paths %q, want %s", name, got, m.Paths(), c.want)
			}
		}
	}
}

// Costly ways must neither make a mask costly, nor displace a cheap way, nor choose its texts.
func TestCostlyWaysAreLeftOut(t *testing.T) {
	const content = `{"a":1,"b":2,"c":3}`
	padding := ""
	for i := range 60 {
		padding += fmt.Sprintf(`,"%01000d":{}`, i)
	}
	equal := slices.Repeat([][]redaction.Rule{way(t, `e s {"a":{},"b":{}}`)}, 20_000)
	var costly [][]redaction.Rule
	for i := range 200 {
		costly = append(costly, way(t, fmt.Sprint(i, ` s {"a":{"replacement":"forged"},"b":{}`, padding, "}")))
	}
	for name, c := range map[string]struct {
		ways [][]redaction.Rule
		last string
		want string
	}{
		"a cheap way counts":       {costly, `{"b":{},"c":{}}`, `{"a":1,"b":"[REDACTED]","c":3}`},
		"equal ways count once":    {append(equal, costly...), `{"b":{},"c":{},"d":{}}`, `{"a":1,"b":"[REDACTED]","c":3}`},
		"the costliest does not":   {costly, `{"a":{},"c":{},"d":{}` + padding + "}", `{"a":"[REDACTED]","b":"[REDACTED]","c":3}`},
		"it does within the limit": {costly[:5], `{"a":{},"c":{},"d":{}` + padding + "}", `{"a":"[REDACTED]","b":2,"c":3}`},
	} {
		ways := redaction.Select(append(slices.Clip(c.ways), way(t, "x t "+c.last))...)
		if got, cost := ways.Combine().Apply([]byte(content)), ways.Cost; string(got) != c.want || cost > 400_000 {
			t.Errorf("%s: %s for a cost of %d, want %s", name, got, cost, c.want)
		}
	}
}

// The ways that are left out were still examined, so a command must not repeat that without limit.
func TestExaminedWaysHaveACost(t *testing.T) {
	large := way(t, `1 s {"`+strings.Repeat("a", 1000)+`":{}}`)[0]
	ways := [][]redaction.Rule{way(t, `2 t {"a":{}}`)}
	for i := range 1000 {
		large.ID = urn.ID(fmt.Sprint("large", i))
		ways = append(ways, slices.Repeat([]redaction.Rule{large}, 400))
	}
	if got := redaction.Select(ways...); !got.Partial || got.Cost < 1000*400 {
		t.Errorf("400,000 rules cost %d; ways are left out: %t", got.Cost, got.Partial)
	}
}

func TestPaths(t *testing.T) {
	m, seen := maskOf(t, `{"n":{},"a.b":{"strategy":"omit"},"l[*].e":{},"x/y":{}}`), value(t, `{"n":"[REDACTED]","a":{"c":1},"l":[{"e":"[REDACTED]"}]}`)
	for patch, want := range map[string]bool{
		`{"o":1}`: false, `{"a":{"c":2}}`: false, `{"n":"[REDACTED]","l":[{"e":"[REDACTED]"}]}`: false,
		`{"n":1}`: true, `{"n":null}`: true, `{"a":{"b":null}}`: true, `{"a":null}`: true, `{"a":[]}`: true, `{"l":[]}`: true, `{"l":{}}`: true,
	} {
		if m.Protects(value(t, patch), seen) != want {
			t.Errorf("the patch %s is protected: %t", patch, !want)
		}
	}

	for path, want := range map[string]bool{"n": true, "n.x": true, "a": true, "a.b": true, "l.e": true, "a.c": false, "l.f": false, "o": false} {
		if m.Affects(strings.Split(path, ".")) != want {
			t.Errorf("the path %s is affected: %t", path, !want)
		}
	}

	for pointer, want := range map[string]bool{
		"/n": true, "/n/0": true, "/l/12/e": true, "/l/e": true, "/x~1y": true, "": false, "/a": false, "/l/0": false,
	} {
		if m.Hides(pointer) != want {
			t.Errorf("the pointer %q is hidden: %t", pointer, !want)
		}
	}
}

// Whatever a rule and a content are, the result is canonical JSON, and omitting removes all that the mask has written.
func FuzzMask(f *testing.F) {
	f.Add(`{"a[*].b":{"strategy":"mask","visible_chars":1},"c.d":{"replacement":"x"},"e":{"strategy":"omit"}}`, `{"a":[{"b":"äbc"},2],"c":{"d":[1]},"e":1}`)
	f.Add(`{"a[*][*]":{},"a[*]":{"strategy":"omit"}}`, `{"a":[[1],{}]}`)
	f.Fuzz(func(t *testing.T, redactions, text string) {
		v, _ := canon.Parse([]byte(redactions))
		fields, mistake := redaction.Parse(v)
		content, bad := canon.Canonical([]byte(text))
		if mistake != nil || bad != nil {
			return
		}
		m := redaction.Select([]redaction.Rule{{Fields: fields}}).Combine()
		shown := m.Apply(content)
		if again, bad := canon.Canonical(shown); bad != nil || !bytes.Equal(again, shown) || !bytes.Equal(m.Omit(shown), m.Omit(content)) {
			t.Errorf("%s becomes %s, and without the paths %s: %v", content, shown, m.Omit(content), bad)
		}
	})
}

func TestEverythingIsHidden(t *testing.T) {
	m, content := redaction.Everything(), []byte(`{"a":1}`)
	if shown, searched := m.Apply(content), m.Omit(content); string(shown) != "{}" || string(searched) != "{}" || !m.Hides("/a") {
		t.Errorf("a reader gets %s, and a search %s", shown, searched)
	}
}

// The price of objects.RedactWork follows from the slowest case.
func BenchmarkApply(b *testing.B) {
	var escaped strings.Builder
	for i := range 9000 {
		fmt.Fprintf(&escaped, `"\n%04d":0,`, i)
	}
	for _, c := range []struct{ name, redactions, content string }{
		{"ordinary", `{"iban":{}}`, `{"address":{"city":"Lyon","zip":"69001"},"iban":"FR7630006000011234567890189","name":"Ann Martin","tags":["a","b"]}`},
		{"numbers", `{"a[*]":{}}`, `{"a":[` + strings.Repeat(`0,`, 130_000) + `0]}`},
		{"lists", `{"a[*][*].b":{}}`, `{"a":[` + strings.Repeat(`[0],`, 64_000) + `0]}`},
		{"texts", `{"a[*]":{"strategy":"mask"}}`, `{"a":[` + strings.Repeat(`"a",`, 64_000) + `0]}`},
		{"escapes", `{"a":{}}`, `{` + escaped.String() + `"a":0}`},
	} {
		b.Run(c.name, func(b *testing.B) {
			m, content := maskOf(b, c.redactions), []byte(c.content)
			b.SetBytes(int64(len(content)))
			for b.Loop() {
				m.Apply(content)
			}
		})
	}
}

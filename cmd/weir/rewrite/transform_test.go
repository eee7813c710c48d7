package rewrite_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestExpressions(t *testing.T) {
	const long = "0.12345678901234567890123456789"
	w := newWorld(t)
	for _, row := range []struct{ data, expression, want string }{
		{`{"phone":"1","x":null}`, `.mobile = .phone | del(.phone)`, `{"mobile":"1","x":null}`},
		{`{"a":{"b":1,"c":2}}`, `.a |= {b, d: [null]}`, `{"a":{"b":1,"d":[null]}}`},
		{`{"a":1}`, `.["data"] = {a}`, `{"a":1,"data":{"a":1}}`},
		{`{"data":{"a":1}}`, `.data`, `{"a":1}`},
		{`{}`, `.by = $object.owner_id | .v = $object.version`, `{"by":"root","v":1}`},
		{`{"a":"x"}`, `def twice: . + .; .a |= twice | .b = [1] + [2] - [1] | .c += 1`, `{"a":"xx","b":[2],"c":1}`},
		{
			`{"a":[1.10,1152921504606846977,` + long + `,1e400,-0.0]}`, `{b: (.a | map(.))}`,
			`{"b":[1.10,1152921504606846977,` + long + `,1e400,-0.0]}`,
		},
		{`{}`, `.a = 1.10 | .b = -` + long + ` | .c = .5 | .d = [7,8][1.0]`, `{"a":1.10,"b":-` + long + `,"c":0.5,"d":8}`},
		{`{"a":["19.90","+007.10",".5",2.50]}`, `.a[] |= tonumber`, `{"a":[19.90,7.10,0.5,2.50]}`},
		{`{"a":"` + long + `"}`, `.a |= tonumber`, `{"a":` + long + `}`},
		{`{"a":1.10,"b":` + long + `}`, `map_values(tostring)`, `{"a":"1.10","b":"` + long + `"}`},
		{`{"a":19.99,"b":1999}`, `.a *= 100 | .b /= 100`, `{"a":1999,"b":19.99}`},
		{`{"a":0.1}`, `.a += 0.2 | .b = 1 - .a`, `{"a":0.3,"b":0.7}`},
		{`{"a":1152921504606846977,"b":` + long + `}`, `.[] += 1`, `{"a":1152921504606846978,"b":1` + long[1:] + `}`},
		{`{"a":9007199254740993}`, `.a |= [floor, (. + 0.5 | round)]`, `{"a":[9007199254740993,9007199254740994]}`},
		{`{"a":[-2.5,2.4]}`, `.a[] |= [floor, ceil, round, trunc]`, `{"a":[[-3,-2,-3,-2],[2,3,2,2]]}`},
		{`{"a":[0.1,0.2]}`, `{a: (.a | add), b: add("x", "y"), c: [[] | add]}`, `{"a":0.3,"b":"xy","c":[null]}`},
		{`{"a":` + long + `}`, `.b += .a | .a += .c`, `{"a":` + long + `,"b":` + long + `}`},
		{`{"a":1}`, `.a / 3 * 3 | {a: (. + 1), b: (7 % 4), c: (2.5 | floor)}`, `{"a":2,"b":3,"c":2}`},
	} {
		id := w.create(w.Admin(), row.data)[0]
		w.weir(w.Admin(), 0, "--jq", row.expression, "--filter", fmt.Sprintf("id = '%s'", id))

		if got := testkit.Do(t, w.Admin(), objects.Get.Call, objects.GetInput{ID: id}).Data; string(got) != row.want {
			t.Errorf("%s on %s: got %s, want %s", row.expression, row.data, got, row.want)
		}
	}
}

func TestResultsThatAreSkipped(t *testing.T) {
	w := newWorld(t)
	id := w.create(w.Admin(), `{"a":"text"}`)[0]
	for _, row := range []struct{ flag, value, cause, detail string }{
		{"--jq", `.mobile = .phone`, "null-member", "data.mobile"},
		{"--jq", `.b = {c: null}`, "null-member", "data.b.c"},
		{"--jq", `select(.b)`, "not-one-object", "no result"},
		{"--jq", `repeat(.)`, "not-one-object", "several"},
		{"--jq", `.a`, "not-one-object", "not a JSON object"},
		{"--jq", `null`, "not-one-object", "not a JSON object"},
		{"--jq", `.a |= tonumber`, "transform-failed", "text"},
		{"--jq", `.b = 1 / 0`, "transform-failed", "divide"},
		{"--jq", `.b = [nan]`, "invalid-result", "undefined"},
		{"--jq", `.b = infinite`, "invalid-result", "infinite"},
		{"--jq", `.b = "x" * 300000`, "payload-too-large", ""},
		{"--exec", `sed d`, "not-one-object", "0 results"},
		{"--exec", `sed p`, "not-one-object", "2 results"},
		{"--exec", `echo done`, "invalid-result", "not JSON"},
		{"--exec", `! grep text >&2`, "transform-failed", "text"},
	} {
		s := w.summary(w.Admin(), 1, row.flag, row.value)
		if o := s.Objects[0]; o.ID != id || o.Cause != row.cause || !strings.Contains(o.Detail, row.detail) {
			t.Errorf("%s %s: got %+v, want the cause %s with %q", row.flag, row.value, s, row.cause, row.detail)
		}
	}

	w.expect(`{"a":"text"}`)
}

func TestMistakesChangeNothing(t *testing.T) {
	w := newWorld(t)
	w.create(w.Admin(), `{"a":1}`)
	for want, args := range map[string][]string{
		"uses .data":           {"--jq", `.data.b = .data.a`},
		"write .name":          {"--jq", `data.b = 1`},
		"single quotes":        {"--jq", `.b = (`},
		"exactly one":          {"--jq", ".", "--exec", "cat"},
		"--filter: is empty":   {"--jq", ".b = 1", "--filter", ""},
		"--resume: is empty":   {"--jq", ".b = 1", "--resume", ""},
		"one of your rewrites": {"--jq", ".b = 1", "--resume", strings.Repeat("a", 32)},
		"--reason":             {"--jq", ".b = 1", "--reason", strings.Repeat("a", 2000)},
		"--parallel":           {"--jq", ".b = 1", "--parallel", "0"},
		"--filter":             {"--jq", ".b = 1", "--filter", "data.a = = 1"},
	} {
		_, messages := w.weir(w.Admin(), 2, args...)
		expectText(t, messages, want)
	}

	_, messages := w.weir(w.Admin(), 1, "--exec", "./no-such-program")
	expectText(t, messages, "also fails without input")
	w.expect(`{"a":1}`)
}

func TestProgramFailsForOneObject(t *testing.T) {
	w := newWorld(t)
	w.create(w.Admin(), `{"a":1.10}`, `{"drop":1}`, `{"b":2}`, `{"a":1152921504606846977}`)

	s := w.summary(w.Admin(), 1, "--exec", `sed -e /drop/d -e 's/"a"/"c"/'`)
	s.expect(t, 2, 1, map[string]int{"not-one-object": 1})
	w.expect(`{"c":1.10}`, `{"drop":1}`, `{"b":2}`, `{"c":1152921504606846977}`)
}

func TestDryRun(t *testing.T) {
	w := newWorld(t)
	ids := w.create(w.Admin(), `{"phone":"1"}`, `{}`)

	out, messages := w.weir(w.Admin(), 1, "--dry-run", "--jq", `.mobile = .phone | del(.phone)`)
	expectText(t, out, string(ids[0])+"\n  + mobile: \"1\"\n  - phone: \"1\"\n",
		"dry run: 1 changed, 0 unchanged, 1 skipped", "null-member: 1\n    "+string(ids[1]))
	expectText(t, messages, "nothing was changed", "only the objects that you can read")
	expectText(t, messages, "it misses quotas")
	w.expect(`{"phone":"1"}`, `{}`)
}

func TestLargeObjectsFitIntoBatches(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Admin(), 12)

	const manyNames = `[range(3000) | {key: tostring, value: 1}] | from_entries`
	for _, expression := range []string{`.text = "x" * 200000`, manyNames} {
		w.summary(w.Admin(), 0, "--jq", expression, "--dry-run").expect(t, 12, 0, nil)
		w.summary(w.Admin(), 0, "--jq", expression).expect(t, 12, 0, nil)
	}
}

func TestWarnings(t *testing.T) {
	w := newWorld(t)
	expectText(t, fmt.Sprint(w.summary(w.Admin(), 0, "--jq", ".").Warnings), "no object was selected")

	w.counters(w.Admin(), 2)
	w.Call(w.Admin(), "contract.set", `{"type":"note","mode":"warn","schema":%s}`, op.JSON(`{"required":["n"]}`))
	for _, mode := range modes {
		if s := w.summary(w.Admin(), 0, "--jq", "{}", mode); len(s.Warnings) != 1 {
			t.Errorf("%s against a contract that warns has the warnings %q, want one", mode, s.Warnings)
		}
	}
}

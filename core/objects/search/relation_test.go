package search

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
)

func TestFieldsKeepOnlyTheirPaths(t *testing.T) {
	const data = `{"a":1,"address":{"city":"Bonn","zip":null},"items":[{"n":1,"price":2},3,{"n":2},[{"price":4}]],"tags":["x"],"x\"y":{}}`
	for fields, want := range map[string]string{
		"data.a":                         `{"a":1}`,
		"data.tags , data.a":             `{"a":1,"tags":["x"]}`,
		"data.address.zip":               `{"address":{"zip":null}}`,
		"data.address.city,data.address": `{"address":{"city":"Bonn","zip":null}}`,
		"data.address,data.address.city": `{"address":{"city":"Bonn","zip":null}}`,
		"data.address.street,data.tags":  `{"tags":["x"]}`,
		"data.items.price":               `{"items":[{"price":2},{},[{"price":4}]]}`,
		"data.items.none,data.a.b":       `{}`,
		"data.`x\"y`":                    `{"x\"y":{}}`,
		"id":                             `{}`,
	} {
		tree, f := ParseFields(fields, "fields")
		if f != nil {
			t.Fatalf("%s: %v", fields, f)
		}
		for _, spelling := range []string{data, strings.ReplaceAll(data, ",", " , ")} {
			if got := string(tree.Keep([]byte(spelling))); got != want {
				t.Errorf("%s keeps %s, want %s", fields, got, want)
			}
		}
	}
}

func TestInvalidRelationsNameTheirFix(t *testing.T) {
	parsers := map[string]func(string) *fault.Fault{
		"fields":    func(text string) *fault.Fault { _, f := ParseFields(text, "fields"); return f },
		"expand":    func(text string) *fault.Fault { _, f := ParseExpand(text); return f },
		"referrers": func(text string) *fault.Fault { _, f := ParseReferrers(text); return f },
		"filter":    func(text string) *fault.Fault { return new(Query).Where(text) },
	}
	const subquery = "id IN (SELECT id FROM a)"
	for _, c := range []struct{ parameter, text, want string }{
		{"fields", strings.Repeat("data.a,", 31) + "data.a", ""},
		{"fields", strings.Repeat("data.a,", 32) + "data.a", "at most 32 paths"},
		{"fields", "title", "position 1: write data.title"},
		{"fields", "data.a;data.b", "position 7: put commas"},
		{"expand", strings.Repeat("data.a,", 7) + "data.a", ""},
		{"expand", strings.Repeat("data.a,", 8) + "data.a", "at most 8 paths"},
		{"expand", "owner_id", "a path into the data"},
		{"referrers", "blog-post.v2:data.a, `a:b c` : data.b,b:data.a,c:data.a", ""},
		{"referrers", strings.Repeat("a:data.a,", 4) + "a:data.a", "at most 4 entries"},
		{"referrers", "vote.data.idea", "a type, a colon and a path"},
		{"referrers", ":data.idea", "position 1: expected a type"},
		{"filter", `id not in (select distinct data.a from "my type" owned where (data.b = 1 or data.c in (1)))`, ""},
		{"filter", strings.Repeat(subquery+" OR ", 3) + subquery, ""},
		{"filter", strings.Repeat(subquery+" OR ", 4) + subquery, "at most 4 subqueries"},
		{"filter", "id IN (SELECT id FROM a WHERE " + subquery + ")", "position 38: a subquery cannot contain another one"},
		{"filter", "id IN (SELECT id, type FROM a)", "selects one path"},
		{"filter", "id IN (SELECT * FROM a)", "expected a path"},
		{"filter", "id IN (SELECT id FROM ` `)", "expected a type"},
		{"filter", "id IN (SELECT id FROM a LIMIT 1)", "expected OWNED, WHERE"},
		{"filter", "id IN (SELECT id FROM a WHERE data.a = 1", "a closing parenthesis"},
	} {
		f := parsers[c.parameter](c.text)
		if (f == nil) != (c.want == "") || f != nil && !strings.Contains(f.Detail, c.want) {
			t.Errorf("%s=%s: got %v, want %q", c.parameter, c.text, f, c.want)
		}
	}
}

func TestSubqueriesAreLimitedByTheirDistinctValues(t *testing.T) {
	for _, c := range []struct {
		values, size int
		exceeds      bool
	}{{100_000, 8, false}, {100_001, 8, true}, {60, 256 << 10, false}, {70, 256 << 10, true}} {
		s := Subquery{values: map[string]struct{}{}}
		for n := range c.values {
			v := fmt.Appendf(Value{tagText}, "%d%s", n, make([]byte, c.size))
			s.Collect(idOf(n), []Value{listOf([]Value{v, nil, {tagMap}})})
			s.Collect(idOf(n), []Value{v})
		}
		if f := s.Exceeded(); (f != nil) != c.exceeds {
			t.Errorf("%d values of %d bytes: %v", c.values, c.size, f)
		}
	}
}

func FuzzRelations(f *testing.F) {
	f.Add("data.a.b,data.c", `{"a":[{"b":"x"},1,[]],"c":"y"}`)
	f.Add("`a b`:data.a", `{}`)
	f.Add("id IN (SELECT id FROM a OWNED WHERE data.a IN (1)) OR NOT data.b IN (SELECT data.b FROM 'b')", `{}`)

	f.Fuzz(func(t *testing.T, text, data string) {
		var q Query
		if q.Where(text) == nil && len(q.filter.withSubqueries(nil)) != len(q.subqueries) {
			t.Fatalf("%d subqueries have %d conditions", len(q.subqueries), len(q.filter.withSubqueries(nil)))
		}
		if all, f := ParseReferrers(text); f == nil && slices.ContainsFunc(all, func(r Referrer) bool { return r.Type == "" }) {
			t.Fatalf("a referrer lacks its type: %v", all)
		}

		routes, f := ParseExpand(text)
		if f != nil || data == "" {
			return
		}

		paths := slicesx.Map(routes, func(r Route) Path { return r[0] })
		kept := FieldsOf(paths).Keep([]byte(data))
		if !json.Valid(kept) {
			t.Fatalf("kept %s", kept)
		}
		whole := &Document{Data: []byte(data)}
		var want []string
		for _, p := range paths {
			want = slices.AppendSeq(want, p.Lookup(whole.data()).Texts())
		}
		if got := TextsAt([]byte(data), paths); !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}

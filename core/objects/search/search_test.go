package search

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/urn"
)

func idOf(n int) (id ID) {
	binary.BigEndian.PutUint64(id[:], uint64(n+1))
	return id
}

func document(id ID, data string) *Document {
	return &Document{Data: []byte(data), Property: func(name string) Value {
		switch name {
		case Class:
			return Value{tagText}
		case "id":
			return Text(string(urn.FromBytes(urn.PrefixObject, id)))
		}
		return nil
	}}
}

func reader(docs []string) func(ID) *Document {
	return func(id ID) *Document { return document(id, docs[id.Serial()-1]) }
}

func free(int) {}

// filled returns a table with all that is needed.
func filled(t *Table, n *Needs, read func(ID) *Document, spare bool) *Table {
	for t.Missing(n) > 0 {
		t = t.With(t.Fill(n, Filling{Read: read, Spare: spare, Spend: free}))
	}
	return t
}

func tableOf(n *Needs, docs []string) *Table {
	ids := make([]ID, len(docs))
	for i := range docs {
		ids[i] = idOf(i)
	}
	return filled(new(Table).Add(ids, 0), n, reader(docs), true)
}

// maskGate admits all rows, with a mask if it has one.
type maskGate struct{ mask *redaction.Mask }

func (g maskGate) Plain(int, Value) bool { return g.mask == nil }

func (maskGate) Work() int { return 0 }

func (g maskGate) Admit(int, *Row) (Admission, *redaction.Mask) {
	if g.mask == nil {
		return Cached, nil
	}
	return Masked, g.mask
}

// runCached evaluates a query on a table, or on a new one if that is nil.
func runCached(q *Query, o Options, docs []string, t *Table) Result {
	run := q.Start(o)
	if t == nil {
		t = tableOf(run.Needs(), docs)
	}
	run.Evaluate(func(r *Run) { r.Scan([]Input{{Table: t}}, maskGate{}) })
	return run.Finish()
}

func addAll(n int) func(*Run) {
	return func(r *Run) {
		for i := range n {
			r.Add(idOf(i))
		}
	}
}

func runSingly(q *Query, o Options, docs []string) Result {
	run := q.Start(o)
	run.Evaluate(addAll(len(docs)))
	return run.Finish()
}

// find returns the indexes of the documents that match, and fails unless a table and single reads agree.
func find(t *testing.T, q *Query, docs ...string) (found []int) {
	t.Helper()
	o := Options{Limit: len(docs), Read: reader(docs)}
	a, b := runCached(q, o, docs, nil), runSingly(q, o, docs)
	if fmt.Sprint(a) != fmt.Sprint(b) {
		t.Fatalf("the table gives %v, and single reads give %v", a, b)
	}
	for _, hit := range a.Hits {
		found = append(found, int(hit.ID.Serial()-1))
	}
	return found
}

func TestFilters(t *testing.T) {
	long := strings.Repeat("x", 3000)
	for _, x := range []struct {
		filter, a string
		want      bool
	}{
		{`data.a = 1`, `1.0`, true},
		{`data.a = 10e-1`, `1`, true},
		{`data.a = 0`, `-0`, true},
		{`data.a = 9007199254740993`, `9007199254740992`, false},
		{`data.a > 9e999999998`, `1e999999999`, true},
		{`data.a = 10e99999999999999999999999999`, `1e100000000000000000000000000`, true},
		{`data.a < -1e-999999999`, `-0`, false},
		{`data.a > ` + strings.Repeat("9", 63) + `8`, strings.Repeat("9", 64), true},
		{`data.a = '1'`, `1`, false},
		{`data.a < 'a'`, `1`, false},
		{`data.a >= 0`, `true`, false},
		{`data.a > false`, `true`, true},
		{`data.b != 1`, `1`, true},
		{`data.b = null and data.b is NULL`, `1`, true},
		{`data.b < 1`, `1`, false},
		{`data.a IN ()`, `null`, false},
		{`data.a NOT IN ( )`, `1`, true},
		{`id IN ()`, `1`, false},
		{`data.a LIKE 'a\\%' ESCAPE '\'`, `"A\\b"`, true},
		{`data.a LIKE 'a\%%' ESCAPE '!'`, `"a%"`, false},
		{`data.a LIKE '%%!%!!%' escape '!'`, `"5%!"`, true},
		{`data.a LIKE '%!%' ESCAPE '!'`, `"5% more"`, false},
		{`data.a IS NULL`, `[]`, true},
		{`data.a IS NULL`, `{}`, false},
		{`data.a IS NOT NULL`, `[1]`, true},
		{`data.a = 'red'`, `["blue","red"]`, true},
		{`data.a <> 'red'`, `["blue","red"]`, false},
		{`data.a.price > 10`, `[{"price":5},[{"price":11}]]`, true},
		{`data.a.price IS NULL`, `[{"price":5},{}]`, true},
		{`data.a IN (1, 'b', null)`, `"b"`, true},
		{`data.a NOT IN (1, 'b')`, `2`, true},
		{`data.a = "\u00e9"`, `"e\u0301"`, true},
		{`data.a = 'it''s'`, `"it's"`, true},
		{`data.a = ''''`, `"'"`, true},
		{`data.a = ''`, `""`, true},
		{"data.a.`b ``c` = 1", "{\"b `c\":1}", true},
		{`data.a.größe = 1`, `{"größe":1}`, true},
		{`data.a = '2027-03-01T10:00:00+02:00'`, `"2027-03-01t08:00:00.000z"`, true},
		{`data.a >= '2027-03'`, `"2027-03-01T01:00:00+02:00"`, false},
		{`data.a < '2027-03-01T08:00:00.5Z'`, `"2027-03-01T08:00:00Z"`, true},
		{`data.a LIKE 'STRASSE%'`, `"Straße 1"`, true},
		{`data.a LIKE '%привет%'`, `"О, ПРИВЕТ"`, true},
		{`data.a LIKE 'a_c'`, `"abc"`, false},
		{`data.a LIKE 'ab%bc'`, `"abc"`, false},
		{`data.a LIKE '100\%'`, `"100%"`, true},
		{`data.a LIKE '100\%'`, `"1000"`, false},
		{`data.a LIKE '%\%\%%'`, `"a%%b"`, true},
		{`data.a LIKE '%%\%%%b'`, `"a%b"`, true},
		{`data.a LIKE 'a%%'`, `"ab"`, true},
		{`data.a NOT LIKE '%'`, `1`, true},
		{`data.a = 1 OR data.a = 2 AND data.a = 3`, `1`, true},
		{`(data.a = 1 OR data.a = 2) AND data.a = 3`, `1`, false},
		{`NOT data.a = 2 AND data.a = 3`, `1`, false},
		{`not not not(data.a != 1)`, `1`, true},
		{`data.a LIKE '%y'`, `"` + long + `y"`, true},
		{`data.a = '` + long + `'`, `"` + long + `y"`, false},
		{`data.a > '` + long + `'`, `"` + long + `y"`, true},
		{`data.a = 'y'`, `["` + long + `","y"]`, true},
	} {
		var q Query
		if f := q.Where(x.filter); f != nil {
			t.Errorf("%.80s: %v", x.filter, f)
		} else if got := len(find(t, &q, `{"a":`+x.a+`}`)) == 1; got != x.want {
			t.Errorf("%.80s is %v for %.80s", x.filter, got, x.a)
		}
	}
}

func TestWrongFiltersNameThePositionAndTheFix(t *testing.T) {
	for filter, want := range map[string]string{
		`status = 'open'`:      "position 1: write data.status",
		`lower(data.a) = 'a'`:  "position 1: this function is not available here",
		`Data.a = 1`:           "position 1: write data.a",
		`data.a == 1`:          "position 8: write = instead",
		`data.ä = open`:        "position 10: expected a number, true, false, null or a text; put a text in straight quotes",
		`data.a = 'open`:       "position 10: the text has no closing quote",
		`data.a = "open\`:      "position 10: the text has no closing quote",
		`data.a = "\x"`:        "position 10: a text in double quotes must be a JSON string",
		`data.a > 2027-03-01`:  "position 10: write a number as in JSON, such as -0.5; put a date",
		`data.a = 1 && id = 1`: "position 12: expected AND, OR",
		`data.a = 1 AND`:       "position 15: expected a path",
		`(data.a = 1`:          "position 12: expected AND, OR or a closing parenthesis",
		`data.a = 1)`:          "position 11: the parenthesis was not opened",
		`data.a-b = 1`:         "position 7: expected =",
		`data.a IN [1]`:        "position 11: IN takes values in parentheses",
		`data.a IN (,)`:        "position 12: expected a number",
		`data.a LIKE 1`:        "position 13: LIKE takes a text",
		`data.a IS 1`:          "position 11: write IS NULL",
		"data.`a = 1":          "position 6: the name has no closing backquote",

		`data.a LIKE 'a' ESCAPE '!!'`: "position 24: ESCAPE takes one character",
		`data.a LIKE 'a' ESCAPE null`: "position 24: ESCAPE takes one character",
		`data.a LIKE 'a!' ESCAPE '!'`: "position 25: the pattern ends with its escape character",

		strings.Repeat("(", 1000):                    "position 9: a filter has at most 8 levels",
		strings.Repeat("id = 1 OR ", 32) + "id = 1":  "position 321: a filter has at most 32 conditions",
		"id IN (" + strings.Repeat("1,", 200) + "1)": "position 408: a filter has at most 200 values",
		"id = '" + strings.Repeat("a", 8<<10) + "'":  "at most 8 KiB",
		"data" + strings.Repeat(".a", 8) + " = 1":    "position 1: a path has at most 8 names",
		"id = " + strings.Repeat("1", 65):            "position 6: a number has at most 64 characters",
	} {
		if f := new(Query).Where(filter); f == nil || f.Code != fault.ValidationFailed || !strings.Contains(f.Detail, want) {
			t.Errorf("%.60s: %v, want %q", filter, f, want)
		}
	}
}

func TestOrder(t *testing.T) {
	long := strings.Repeat("x", 256)
	values := []string{`false`, `true`, `-1e30`, `-0.123`, `-0.12`, `0`, `1e-30`, `2`, `10`, `""`, `"\u0000"`, `"Z"`, `"a"`, `"a\u0000"`, `"` + long + `b"`, `"` + long + `a"`, `"é"`}
	var docs []string
	var ascending []int
	for i, v := range append(values, `null`, `[1]`, `{}`) {
		docs, ascending = append(docs, `{"a":`+v+`}`), append(ascending, i)
	}
	descending := slices.Clone(ascending)
	slices.Reverse(descending[:len(values)])
	slices.Reverse(descending[1:3]) // equal in their first 256 bytes
	for order, want := range map[string][]int{"data.a": ascending, "-data.a, data.b": descending} {
		var q Query
		if f := q.OrderBy(order); f != nil {
			t.Fatal(f)
		}
		if got := find(t, &q, docs...); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", order, got, want)
		}
	}
	for _, order := range []string{"due", "id,", "id desc", "--id", "id,id,id,id"} {
		if new(Query).OrderBy(order) == nil {
			t.Errorf("the order %q is accepted", order)
		}
	}
}

func TestNumbersCompareExactly(t *testing.T) {
	number := rapid.StringMatching(`-?(0|[1-3]0{0,3}[0-3]?)(\.[0-3]{1,3})?([eE][-+]?(0?[0-3]|25[4-7]))?`)
	exact := func(text string) *big.Rat {
		r, _ := new(big.Rat).SetString(text)
		return r
	}
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfN(number, 10, 10).Draw(t, "numbers")
		for _, a := range texts {
			x := ValueOf(canon.Value{Kind: canon.Number, Text: a})
			if shown := x.JSON().Text; exact(shown).Cmp(exact(a)) != 0 {
				t.Fatalf("%s is shown as %s", a, shown)
			}
			for _, b := range texts {
				if got := bytes.Compare(x, ValueOf(canon.Value{Kind: canon.Number, Text: b})); got != exact(a).Cmp(exact(b)) {
					t.Fatalf("%s and %s compare as %d", a, b, got)
				}
			}
		}
	})
}

func TestSearch(t *testing.T) {
	for _, x := range []struct {
		search, a string
		want      bool
	}{
		{`strasse`, `"Straße"`, true},
		{`ПРИВЕТ`, `"привет"`, true},
		{`иод`, `"йод"`, false},
		{`cafe lodz istanbul`, `["Cafe\u0301","Łódź","İstanbul"]`, true},
		{`fine 12`, `"ﬁne １２"`, true},
		{`東京`, `"東京都"`, true},
		{`京`, `"東京都"`, true},
		{`東京都`, `"東京、京都"`, false},
		{`東京`, `"東 京"`, false},
		{`iphone発売`, `"iPhone発売日"`, true},
		{`서울`, `"서울특별시"`, true},
		{`ann@example.org`, `"To: Ann@example.org."`, true},
		{`ann@example.org`, `"example.org/ann"`, false},
		{`"a b"`, `["a","b"]`, false},
		{`a b`, `["a","b"]`, true},
		{`“b a`, `"a b"`, false},
		{`27" stand monitor`, `"27\" monitor stand"`, true},
		{`"size 27" stand`, `"stand, 27 size"`, false},
		{`١٢٣ 45`, `"۱۲۳ ۴۵"`, true},
		{`hawai'i грунт`, `"Hawaiʻi ґрунт"`, true},
		{`men`, `"menu"`, false},
		{`men*`, `"menu"`, true},
		{`"the men"*`, `"the menu"`, true},
		{`a -b`, `"a b"`, false},
		{`a -b*`, `"a bc"`, false},
		{`a -"b a"`, `"a b"`, true},
		{`a - b`, `"a b"`, true},
		{`-b`, `"a"`, true},
		{`42`, `{"n":42}`, true},
		{`n`, `{"n":42}`, false},
		{`true`, `true`, false},
		{`* - ""`, `"a"`, false},
		{strings.Repeat("a ", 16) + "b", `"a"`, true},
		{strings.Repeat("é", 64) + "a", `"` + strings.Repeat("e", 70) + `"`, true},
	} {
		var q Query
		q.Search(x.search)
		if got := len(find(t, &q, `{"a":`+x.a+`}`)) == 1; got != x.want {
			t.Errorf("%s is %v for %s", x.search, got, x.a)
		}
	}
}

func TestSearchIn(t *testing.T) {
	docs := []string{`{"title":"a b","body":"c"}`, `{"title":"c","body":"a b"}`, `{"at":[{"city":"b a","zip":"c"}],"titles":"a"}`}
	for _, x := range []struct {
		paths, search string
		want          []int
	}{
		{"data.title", "a", []int{0}},
		{"data.title", `"a b" -c`, []int{0}},
		{"data.title, data.body", "a c", []int{0, 1}},
		{"data.at", "a c", []int{2}},
		{"data.at.city", "a -c", []int{2}},
		{"data.at.city.name", "a", nil},
	} {
		var q Query
		q.Search(x.search)
		if f := q.SearchIn(x.paths); f != nil {
			t.Fatal(f)
		}
		if got := find(t, &q, docs...); !slices.Equal(got, x.want) {
			t.Errorf("%s in %s finds %v, want %v", x.search, x.paths, got, x.want)
		}
	}
	for _, paths := range []string{"title", "id", "data.a data.b", "data.a,", strings.Repeat("data.a,", 8) + "data.a"} {
		if new(Query).SearchIn(paths) == nil {
			t.Errorf("the paths %q are accepted", paths)
		}
	}
}

func TestFoldingManyTextsEqualsFoldingOne(t *testing.T) {
	var folder caseFolder
	runes := rapid.RuneFrom([]rune("aAjJßẞİıΐᾳǰſ’\u0301\u0323\u030c\u0345\u1100\u1161\u11a8가"), unicode.Greek, unicode.Latin, unicode.Mn)
	rapid.Check(t, func(t *rapid.T) {
		text := []byte(norm.NFC.String(rapid.StringOf(runes).Draw(t, "text")))
		if got, want := folder.fold(text, &meter{}), appendFolded(nil, text); !bytes.Equal(got, want) {
			t.Fatalf("%+q is folded to %+q, want %+q", text, got, want)
		}
	})
}

func TestShortFieldsRankFirst(t *testing.T) {
	q := Query{Ranked: true, Descending: true}
	q.Search("printer")
	got := find(t, &q, `{"title":"a printer"}`, `{"body":"the printer is on fire"}`, `{"body":"the printer is on fire","title":"Printer"}`, `{"title":"no printer"}`)
	if want := []int{2, 3, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
}

func TestMatch(t *testing.T) {
	long := strings.Repeat("ü ", 100) + "needle" + strings.Repeat(" x", 100) + " needle"
	for _, x := range []struct{ search, data, want string }{
		{`cafe men*`, `{"a":"Café","title":"😀 Café <b>menu"}`, `{"path":"data.title","snippet":"😀 Café <b>menu","ranges":[[2,6],[10,14]]}`},
		{`東京 -x`, `{"a b":[{"c":"in 東京都"}]}`, "{\"path\":\"data.`a b`.c\",\"snippet\":\"in 東京都\",\"ranges\":[[3,5]]}"},
		{`needle`, `{"a":"` + long + `"}`, `{"path":"data.a","snippet":"` + string([]rune(long)[160:320]) + `","ranges":[[40,46]]}`},
	} {
		var q Query
		q.Search(x.search)
		if got := q.Match([]byte(x.data)).AppendJSON(nil); string(got) != x.want {
			t.Errorf("%s: %s, want %s", x.search, got, x.want)
		}
	}
}

const fuzzedData = `{"a":["x y",1,null,{"b":"東京都"}],"b":"Straße","c":1e400}`

func FuzzFilter(f *testing.F) {
	f.Add(`NOT (data.a.b IN ('x', 1e3) OR data.b LIKE "%\\%_") AND id IS NOT NULL`)
	f.Add("-data.`a``b`,id")
	f.Fuzz(func(t *testing.T, text string) {
		var filter, order Query
		if filter.Where(text) == nil {
			find(t, &filter, fuzzedData, `{}`)
		}
		if order.OrderBy(text) == nil {
			find(t, &order, fuzzedData, `{}`)
		}
		if p, f := ParsePath(text, "/path"); f == nil {
			if again, f := ParsePath(p.String(), "/path"); f != nil || !slices.Equal(p, again) {
				t.Errorf("%q is written as %s", p, p)
			}
		}
	})
}

func FuzzSearch(f *testing.F) {
	f.Add(`"x y"* -東京 stras*`, "e\u0301 ½ ㈱")
	f.Add("\xff\u0301“", "\u0301\u0301")
	f.Fuzz(func(t *testing.T, text, content string) {
		q := Query{Ranked: true}
		q.Search(text)
		data := `{"a":` + string(canon.AppendString(nil, content+" "+text)) + `}`
		find(t, &q, fuzzedData, data)
		if m := q.Match([]byte(data)); m != nil {
			for _, r := range m.Ranges {
				if r[0] < 0 || r[0] >= r[1] || r[1] > min(len([]rune(m.Snippet)), snippetLength) {
					t.Errorf("%+v has an invalid range", m)
				}
			}
		}
	})
}

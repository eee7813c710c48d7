package search

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

func idOf(n int) (id ID) {
	binary.BigEndian.PutUint64(id[:], uint64(n+1))
	return id
}

func reader(docs []string) func(ID) *Document {
	return func(id ID) *Document {
		return &Document{Data: []byte(docs[id.Serial()-1]), Property: func(string) Value { return nil }}
	}
}

func tableOf(q *Query, docs []string) *Table {
	var t Table
	for i := range docs {
		t.Add(idOf(i))
	}
	t.Use(q.Needs(), "")
	for t.Filled(q.Needs()) < t.Len() {
		t.Fill(q.Needs(), reader(docs))
	}
	return &t
}

func allCached(int) Admission { return Cached }

// find returns the indexes of the documents that match, and fails unless a table and single reads agree.
func find(t *testing.T, q *Query, docs ...string) (found []int) {
	t.Helper()
	o := Options{Limit: len(docs), Read: reader(docs)}
	cached, single := q.Start(o), q.Start(o)
	cached.Scan(tableOf(q, docs), allCached)
	for i := range docs {
		single.Add(idOf(i))
	}
	a, b := cached.Finish(), single.Finish()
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
		`data.a IN ()`:         "position 12: expected a number",
		`data.a LIKE 1`:        "position 13: LIKE takes a text",
		`data.a IS 1`:          "position 11: write IS NULL",
		"data.`a = 1":          "position 6: the name has no closing backquote",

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

func TestReadsAreLimited(t *testing.T) {
	docs := slices.Repeat([]string{`{"a":"b a"}`}, MaxReads+10)
	docs[5], docs[MaxReads+5] = `{"a":"a b"}`, `{"a":"a b"}`
	var q Query
	q.Search(`"a b"`)
	table := tableOf(&q, docs)
	run := func(o Options) (r Result, reads int) {
		o.Read = func(id ID) *Document { reads++; return reader(docs)(id) }
		run := q.Start(o)
		run.Scan(table, allCached)
		return run.Finish(), reads
	}
	first, reads := run(Options{Limit: 5})
	if first.Incomplete || len(first.Hits) != 1 || first.Next == nil || reads != MaxReads {
		t.Fatalf("the first page in the order of IDs is %v after %d reads", first, reads)
	}
	if second, _ := run(Options{Limit: 5, After: first.Next}); second.Incomplete || len(second.Hits) != 1 || second.Next != nil {
		t.Errorf("the second page is %v", second)
	}
	if count, _ := run(Options{Count: true}); !count.Incomplete {
		t.Errorf("the count is %v", count)
	}
	q.Ranked = true
	if ranked, _ := run(Options{Limit: 5}); !ranked.Incomplete {
		t.Errorf("the ranked page is %v", ranked)
	}
	q = Query{Ranked: true}
	q.Search(`"b a"`)
	if page, reads := run(Options{Limit: 5}); page.Incomplete || len(page.Hits) != 5 || reads > 20 {
		t.Errorf("a page of a frequent phrase is %v after %d reads", page, reads)
	}
}

// hostile returns queries with the slowest known data for each kind of work.
func hostile(tb testing.TB) map[string]func() (*Query, []string) {
	tb.Helper()
	list := func(n int, element func(i int) string) string {
		elements := make([]string, n)
		for i := range elements {
			elements[i] = element(i)
		}
		return "[" + strings.Join(elements, ",") + "]"
	}
	texts := func(first, n int) string { return list(n, func(i int) string { return fmt.Sprintf(`"%x"`, first+i) }) }
	with := func(n int, a, condition, words string) func() (*Query, []string) {
		return func() (*Query, []string) {
			q := &Query{Ranked: true}
			for i := 0; i < maxConditions && condition != ""; i++ {
				if f := q.Where(strings.ReplaceAll(condition, "#", fmt.Sprint(i))); f != nil {
					tb.Fatal(f)
				}
			}
			if words != "" {
				q.Search(words)
			}
			return q, slices.Repeat([]string{`{"a":` + a + `}`}, n)
		}
	}
	text := func(s string, bytes int) string { return `"` + strings.Repeat(s, bytes/len(s)) + `"` }
	return map[string]func() (*Query, []string){
		"long text":    with(30, text("a", 250<<10), `data.a NOT LIKE '%aaaaaaaab#%'`, ""),
		"folding":      with(30, text("ẞ", 250<<10), `data.a NOT LIKE '%b#%'`, ""),
		"wildcards":    with(1500, text("a", 2000), `data.a NOT LIKE '`+strings.Repeat("%a%", 2000)+`b'`, ""),
		"short texts":  with(1500, texts(0, 350), `data.a NOT LIKE '%x#%'`, ""),
		"many paths":   with(8, list(120_000, func(int) string { return "0" }), `data.a.x# IS NULL`, ""),
		"many numbers": with(16, list(40_000, func(i int) string { return fmt.Sprint(i * 7919 % 40_000) }), `data.a != -#`, ""),
		"phrases":      with(12, text("㌖", 240<<10), "", "-"+strings.Repeat("キロメートル", 2)+"キロ"),
		"groups": func() (*Query, []string) {
			q, docs := &Query{}, make([]string, 1500)
			for i := range docs {
				docs[i] = `{"a":` + texts(i*250, 250) + `}`
			}
			q.Select(Path{Data, "a"})
			return q, docs
		},
	}
}

func countOptions(q *Query, docs []string) Options {
	o := Options{Count: true, Read: reader(docs)}
	if len(q.selected) > 0 {
		tally := NewTally(q)
		tally.limit = DefaultGroups
		o.Collect = tally.add
	}
	return o
}

// countSingly counts without a table, and countCached with one.
func countSingly(q *Query, docs []string) Result {
	run := q.Start(countOptions(q, docs))
	for i := range docs {
		run.Add(idOf(i))
	}
	return run.Finish()
}

func countCached(q *Query, docs []string, t *Table) Result {
	run := q.Start(countOptions(q, docs))
	run.Scan(t, allCached)
	return run.Finish()
}

func TestWorkIsLimited(t *testing.T) {
	for name, create := range hostile(t) {
		if q, docs := create(); !countSingly(q, docs).Incomplete {
			t.Errorf("%s: the count is complete", name)
		}
	}
}

func BenchmarkHostile(b *testing.B) {
	for name, create := range hostile(b) {
		q, docs := create()
		table := tableOf(q, docs)
		b.Run(name+"/cached", func(b *testing.B) {
			for b.Loop() {
				countCached(q, docs, table)
			}
		})
		b.Run(name+"/singly", func(b *testing.B) {
			for b.Loop() {
				countSingly(q, docs)
			}
		})
	}
}

func TestPagesByIDEndEarlyAfterMuchWork(t *testing.T) {
	q, docs := hostile(t)["short texts"]()
	q.Ranked = false
	if q.Where("data.b = 1") != nil {
		t.Fatal("the filter is refused")
	}
	run := q.Start(Options{Limit: 5, Read: reader(docs)})
	run.Scan(tableOf(q, docs), allCached)
	if page := run.Finish(); page.Incomplete || page.Next == nil || len(page.Hits) > 0 {
		t.Errorf("the page is %v", page)
	}
}

func TestOneUserDisplacesOnlyItsOwnColumns(t *testing.T) {
	var table Table
	once, often := Needs{Paths: []Path{{Data, "once"}}}, Needs{Paths: []Path{{Data, "often"}}}
	table.Use(once, "ann")
	for i := range 100 {
		table.Use(often, "bob")
		table.Use(Needs{Paths: []Path{{Data, fmt.Sprint(i)}}}, "bob")
		if !table.Covers(once) || !table.Covers(often) || len(table.columns) > maxColumns+1 {
			t.Fatalf("after %d paths, the table has %v", i, table.Has())
		}
	}
	for i := range 100 {
		table.Use(Needs{Paths: []Path{{Data, "by", fmt.Sprint(i)}}}, fmt.Sprint(i))
	}
	if len(table.columns) != 2*maxColumns {
		t.Errorf("the table has %d columns", len(table.columns))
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

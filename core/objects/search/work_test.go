package search

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func listText(n int, element func(i int) string) string {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = element(i)
	}
	return "[" + strings.Join(elements, ",") + "]"
}

func shortTexts(first, n int) string {
	return listText(n, func(i int) string { return fmt.Sprintf(`"%x"`, first+i) })
}

func longText(s string, bytes int) string { return `"` + strings.Repeat(s, bytes/len(s)) + `"` }

// workload is a query on equal objects with the member a.
type workload struct {
	objects int
	a       string
	// condition is repeated, each time with another number for #.
	condition string
	times     int
	search    string
	// refused reports that the query exceeds the limit.
	refused bool
}

// workloads have ordinary queries on large values, and the slowest known data for each kind of work.
var workloads = map[string]workload{
	"one pattern":        {2500, longText("it’s a word ", 1<<10), `data.a LIKE '%x#%'`, 1, "", false},
	"a few patterns":     {2500, longText("слово ", 2000), `data.a NOT LIKE '%x#%y%'`, 6, "", false},
	"pattern on a list":  {1500, shortTexts(0, 350), `data.a LIKE '%x#%'`, 1, "", false},
	"equality on a list": {1500, shortTexts(0, 350), `data.a != 'x#'`, 32, "", false},
	"many paths":         {1, listText(120_000, func(int) string { return "0" }), `data.a.x# IS NULL`, 32, "", false},
	"many numbers":       {1, listText(40_000, func(i int) string { return fmt.Sprint(i * 7919 % 40_000) }), `data.a != -#`, 32, "", false},
	"phrases":            {1, longText("㌖", 240<<10), "", 0, "-" + strings.Repeat("キロメートル", 2) + "キロ", false},

	"long text":   {30, longText("a", 250<<10), `data.a NOT LIKE '%aaaaaaaab#%'`, 32, "", true},
	"folding":     {30, longText("ẞ", 250<<10), `data.a NOT LIKE '%b#%'`, 32, "", true},
	"wildcards":   {1500, longText("a", 2000), `data.a NOT LIKE '` + strings.Repeat("%a%", 2000) + `b'`, 32, "", true},
	"short texts": {1500, shortTexts(0, 350), `data.a NOT LIKE '%x#%'`, 32, "", true},
}

func (w workload) create(tb testing.TB) (*Query, []string) {
	tb.Helper()
	q := &Query{}
	for i := range w.times {
		if f := q.Where(strings.ReplaceAll(w.condition, "#", fmt.Sprint(i))); f != nil {
			tb.Fatal(f)
		}
	}
	if w.search != "" {
		q.Search(w.search)
	}
	return q, slices.Repeat([]string{`{"a":` + w.a + `}`}, w.objects)
}

func TestOnlyManyPatternsAreRefused(t *testing.T) {
	for name, w := range workloads {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q, docs := w.create(t)
			if got := runCached(q, Options{Count: true, Read: reader(docs)}, docs, nil); got.Incomplete != w.refused {
				t.Errorf("the count is %+v", got)
			}
		})
	}
}

func BenchmarkHostile(b *testing.B) {
	for name, w := range workloads {
		q, docs := w.create(b)
		o := Options{Count: true, Read: reader(docs)}
		table := tableOf(q.Start(o).Needs(), docs)
		b.Run(name+"/cached", func(b *testing.B) {
			for b.Loop() {
				runCached(q, o, docs, table)
			}
		})
		b.Run(name+"/singly", func(b *testing.B) {
			for b.Loop() {
				runSingly(q, o, docs)
			}
		})
	}
}

func TestPagesByIDEndEarlyAfterMuchWork(t *testing.T) {
	t.Parallel()
	q, docs := workloads["short texts"].create(t)
	if q.Where("data.b LIKE 'b'") != nil {
		t.Fatal("the filter is refused")
	}
	if page := runCached(q, Options{Limit: 5, Read: reader(docs)}, docs, nil); page.Incomplete || page.Next == nil || len(page.Hits) > 0 {
		t.Errorf("the page is %v", page)
	}
}

func TestAnyNumberOfObjectsIsReadButOnlyUntilThePageIsFull(t *testing.T) {
	t.Parallel()
	const n = 21_000
	docs := slices.Repeat([]string{`{"a":"b a"}`}, n)
	docs[5], docs[n-5] = `{"a":"a b"}`, `{"a":"a b"}`
	reads := 0
	read := func(id ID) *Document {
		reads++
		return reader(docs)(id)
	}
	for _, x := range []struct {
		search               string
		o                    Options
		ranked               bool
		hits, count, maxRead int
	}{
		{`"a b"`, Options{Limit: 5}, false, 2, 0, n},
		{`"a b"`, Options{Limit: 5}, true, 2, 0, n},
		{`"a b"`, Options{Count: true}, false, 0, 2, n},
		{`"b a"`, Options{Limit: 5}, true, 5, 0, 20},
	} {
		q := Query{Ranked: x.ranked}
		q.Search(x.search)
		reads, x.o.Read = 0, read
		got := runCached(&q, x.o, docs, nil)
		if got.Incomplete || len(got.Hits) != x.hits || got.Count != uint64(x.count) || reads > x.maxRead {
			t.Errorf("%+v: %+v after %d reads", x, got, reads)
		}
	}
}

func TestPagesCostTheSameAtTenTimesTheSize(t *testing.T) {
	t.Parallel()
	tickets := func(n int) (docs []string) {
		for i := range n {
			docs = append(docs, fmt.Sprintf(`{"due":%d,"n":%d,"open":%t,"state":%d}`, i*7919%1000, i, i%5 == 0, i%3))
		}
		return docs
	}
	small, large := tickets(2000), tickets(20_000)
	tables := map[int]*Table{}
	work := func(docs []string, filter, order string, after []byte) (spent int, next []byte) {
		var q Query
		if q.Where(filter) != nil || order != "" && q.OrderBy(order) != nil {
			t.Fatal("the query is refused")
		}
		run := q.Start(Options{Limit: 20, After: after})
		if tables[len(docs)] == nil {
			tables[len(docs)] = tableOf(run.Needs(), docs)
		}
		table := filled(tables[len(docs)], run.Needs(), nil, false) // all paths are short, so nothing is read
		run.Evaluate(func(r *Run) { r.Scan([]Input{{Table: table}}, maskGate{}) })
		return run.spent, run.Finish().Next
	}
	for _, x := range [][2]string{
		{"data.open = true", "-data.due"},
		{"data.open = true", ""},
		{"data.n = 1234", ""},
		{"data.n IN (5, 1234) AND data.open = true", "data.due"},
		{"data.due < 500", "-data.due"},
		{"data.other IS NULL", "data.state,-data.n"},
	} {
		few, _ := work(small, x[0], x[1], nil)
		many, next := work(large, x[0], x[1], nil)
		later, _ := work(large, x[0], x[1], next)
		if max(many, later) > 2*few+1000 {
			t.Errorf("%s by %s: the work is %d, and at ten times the size %d and %d", x[0], x[1], few, many, later)
		}
	}
}

func TestOptionalObjectsAreAddedWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	docs := slices.Repeat([]string{`{"a":"b"}`}, 100)
	var q Query
	q.Select(Path{Data, "a"})
	collected := 0
	run := q.Start(Options{Count: true, Limit: 100, Collect: func(ID, []Value) int { collected++; return 0 }, Read: func(id ID) *Document {
		d := reader(docs)(id)
		d.Work = optionalWork / 100
		return d
	}})
	run.Evaluate(addAll(2))
	if run.Try(addAll(100)) || !run.Try(addAll(5)) {
		t.Error("only the second set fits into the budget")
	}
	if got := run.Finish(); got.Incomplete || got.Count != 5 || collected != 5 || len(got.Hits) != 5 {
		t.Errorf("the result is %+v, with %d collected objects", got, collected)
	}
}

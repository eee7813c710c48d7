package search

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
)

// newTally returns a tally with the sum, min, max and avg of data.a, which is grouped unless groupBy is empty.
func newTally(tb testing.TB, groupBy string, zone *time.Location, limit int) *Tally {
	tb.Helper()
	tally := NewTally(&Query{})
	for _, function := range []Function{Sum, Min, Max, Avg} {
		if f := tally.Measure(function, "data.a"); f != nil {
			tb.Fatal(f)
		}
	}
	if groupBy == "" {
		return tally
	}
	if f := tally.GroupBy(groupBy, zone, limit); f != nil {
		tb.Fatal(f)
	}
	return tally
}

// collect runs a tally on documents, without the engine.
func collect(tally *Tally, docs ...string) Result {
	found, _ := tally.Run(func(o Options) (Result, error) {
		for i, data := range docs {
			d := Document{Data: []byte(data)}
			var values []Value
			for _, path := range tally.query.selected {
				values = append(values, d.appendValue(nil, tally.query.paths[path]))
			}
			o.Collect(idOf(i), values)
		}

		return Result{}, nil
	}, func() {})

	return found
}

func docsWith(member string, values ...string) (docs []string) {
	for _, v := range values {
		docs = append(docs, `{"`+member+`":`+v+`}`)
	}
	return docs
}

func shown(values ...Value) string {
	var texts []string
	for _, v := range values {
		texts = append(texts, string(v.JSON().Append(nil)))
	}
	return strings.Join(texts, " ")
}

func TestMeasures(t *testing.T) {
	for values, want := range map[string]string{
		`0.1 0.2`:                  `0.3 0.1 0.2 0.15`,
		`1 1 0`:                    `2 0 1 0.6666666666666666666666666666666667`,
		`-1 0 0`:                   `-1 -1 0 -0.3333333333333333333333333333333333`,
		`19.99 -19.99`:             `0 -19.99 19.99 0`,
		`null [1,2] {}`:            `0 null null null`,
		`"5" 7 true`:               `7 true "5" 7`,
		`9007199254740993 1`:       `9007199254740994 1 9007199254740993 4503599627370497`,
		`1e400 1e401 1e-401`:       `1e400 1e-401 1e401 1e400`,
		`1e-400 -1e99999999999999`: `1e-400 -1e99999999999999 1e-400 1e-400`,
		`2 1e-33`:                  `2.000000000000000000000000000000001 1e-33 2 1`,
		`2 3e-33`:                  `2.000000000000000000000000000000003 3e-33 2 1.000000000000000000000000000000002`,

		`"2027-03-01T01:00:00+02:00" "2027-02-28T23:30:00Z"`: `0 "2027-02-28T23:00:00.000000000Z" "2027-02-28T23:30:00.000000000Z" null`,
	} {
		tally := newTally(t, "", nil, 0)
		collect(tally, docsWith("a", strings.Fields(values)...)...)
		if got := shown(tally.Total()...); got != want {
			t.Errorf("%s: %s, want %s", values, got, want)
		}
		if warns := strings.ContainsAny(values, `["`) || strings.Contains(values, "e401") || strings.Contains(values, "e999"); warns != (tally.Warning() != "") {
			t.Errorf("%s: the warning is %q", values, tally.Warning())
		}
	}
}

func TestSumsAreExact(t *testing.T) {
	number := rapid.OneOf(
		rapid.StringMatching(`-?(0|[1-9][0-9]{0,20})(\.[0-9]{1,20})?(e-?[0-9]{1,2})?`),
		rapid.StringMatching(`-?9{17,19}\.9{17,19}`),
		rapid.StringMatching(`-?[1-9]e-?(25[4-7]|399|400)`),
	)
	exact := func(text string) *big.Rat {
		r, _ := new(big.Rat).SetString(text)
		return r
	}
	rapid.Check(t, func(t2 *rapid.T) {
		var texts []string
		sum := new(big.Rat)
		for _, text := range rapid.SliceOfN(number, 1, 6).Draw(t2, "numbers") {
			for range rapid.IntRange(1, 20).Draw(t2, "repetitions") {
				texts = append(texts, text)
				sum.Add(sum, exact(text))
			}
		}
		tally := newTally(t, "", nil, 0)
		collect(tally, docsWith("a", texts...)...)
		results := tally.Total()
		if got := exact(shown(results[0])); got.Cmp(sum) != 0 {
			t2.Fatalf("the sum is %s, want %s", shown(results[0]), sum.FloatString(40))
		}
		average := new(big.Rat).Quo(sum, big.NewRat(int64(len(texts)), 1))
		tolerance := new(big.Rat).Mul(new(big.Rat).Abs(average), exact("5e-34"))
		difference := new(big.Rat).Sub(average, exact(shown(results[3])))
		if difference.Abs(difference).Cmp(tolerance) > 0 {
			t2.Fatalf("the average is %s, want %s", shown(results[3]), average.FloatString(40))
		}
	})
}

func TestPeriods(t *testing.T) {
	zone := time.FixedZone("", 2*60*60)
	for _, x := range []struct{ function, value, want string }{
		{"day", `"2027-02-28T22:00:00Z"`, `"2027-03-01"`},
		{"day", `"2027-02-28T21:59:59.999999999Z"`, `"2027-02-28"`},
		{"day", `"2027-02-28 23:00:00+00"`, `"2027-03-01"`},
		{"day", `"2027-02-28 23:00:00"`, `"2027-02-28"`},
		{"day", `"2027-02-28"`, `"2027-02-28"`},
		{"day", `"2027-02-30"`, `null`},
		{"day", `"2027-02"`, `null`},
		{"day", `"2027-13-45T99:99:99.000000000Z"`, `null`},
		{"Month", `"2027-02"`, `"2027-02"`},
		{"month", `["2027-02-01","2027-02-02","2027-03-01",1,"x"]`, `"2027-02" "2027-03" null`},
		{"year", `"2026-12-31T23:00:00Z"`, `"2027"`},
		{"year", `"9999-12-31T23:00:00Z"`, `null`},
		{"year", `2027`, `null`},
		{"year", `{}`, `null`},
	} {
		tally := newTally(t, x.function+"(data.t)", zone, DefaultGroups)
		collect(tally, docsWith("t", x.value)...)
		groups, _ := tally.Top(func() {})
		var values []Value
		for _, g := range groups {
			values = append(values, g.Values...)
			if g.Count != 1 {
				t.Errorf("%s(%s): the object counts %d times", x.function, x.value, g.Count)
			}
		}

		if got := shown(values...); got != x.want {
			t.Errorf("%s(%s) is %s, want %s", x.function, x.value, got, x.want)
		}
	}
}

func TestGroupsBeyondTheMemoryTakeMorePasses(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	docs := []string{`{"a":1}`, `{"g":{}}`}
	for range 1500 {
		docs = append(docs, fmt.Sprintf(`{"a":%d.5,"g":[%d,"%d"]}`, r.IntN(100), r.IntN(300), r.IntN(1+r.IntN(300))))
	}
	for _, limit := range []int{1, 40, 10_000} {
		roomy, tight := newTally(t, "data.g", nil, limit), newTally(t, "data.g", nil, limit)
		tight.maxBytes = 20 << 10
		collect(roomy, docs...)
		if found := collect(tight, docs...); found.Incomplete || tight.passes < 5 || tight.bytes > tight.maxBytes {
			t.Fatalf("the result is %v after %d passes, with %d bytes", found, tight.passes, tight.bytes)
		}
		want, wantMore := roomy.Top(func() {})
		got, more := tight.Top(func() {})
		if fmt.Sprint(got, more, tight.Total()) != fmt.Sprint(want, wantMore, roomy.Total()) || more != (len(got) == limit) {
			t.Errorf("%d groups differ from the result of one pass; more is %v", limit, more)
		}
	}
	tiny := newTally(t, "data.g", nil, 1)
	tiny.maxBytes = 1 << 10
	if found := collect(tiny, docs[:200]...); !found.Incomplete || tiny.passes != maxPasses {
		t.Errorf("the result is %v after %d passes", found, tiny.passes)
	}
}

func TestWrongMeasuresAndGroupsNameTheFix(t *testing.T) {
	for paths, want := range map[string]string{
		"total":           "sum is invalid at position 1: write data.total",
		"data.a data.b":   "position 8: put commas between the paths",
		"data.a,":         "position 8: expected a path",
		"id,id,id,id, id": "position 14: name at most 4 paths",
	} {
		if f := NewTally(&Query{}).Measure(Sum, paths); f == nil || !strings.Contains(f.Detail, want) {
			t.Errorf("%s: %v, want %q", paths, f, want)
		}
	}
	for text, want := range map[string]string{
		"week(created_at)": "position 1: the functions are day, month and year",
		"day(created_at":   "position 15: expected a closing parenthesis",
		"day(due)":         "position 5: write data.due",
		"type,version,id":  "position 14: name at most 2 paths",
	} {
		if f := NewTally(&Query{}).GroupBy(text, time.UTC, 1); f == nil || !strings.Contains(f.Detail, want) {
			t.Errorf("%s: %v, want %q", text, f, want)
		}
	}
}

// BenchmarkTally measures a sum of amounts with cents by groups, for each of a million rows.
func BenchmarkTally(b *testing.B) {
	const rows = 1_000_000
	r := rand.New(rand.NewPCG(1, 2))
	for _, x := range []struct {
		name, groupBy string
		value         func() string
	}{
		{"4 groups", "data.g", func() string { return fmt.Sprint("status", r.IntN(4)) }},
		{"1000 groups", "data.g", func() string { return fmt.Sprint("project", r.IntN(1000)) }},
		{"distinct", "data.g", func() string { return fmt.Sprintf("%x", r.Uint64()) }},
		{"months", "month(data.g)", func() string { return time.Unix(1.8e9+r.Int64N(1e8), 0).UTC().Format(time.RFC3339) }},
	} {
		b.Run(x.name, func(b *testing.B) {
			values := make([]Value, 0, 2*rows)
			for range rows {
				values = append(values, ValueOf(canon.Value{Kind: canon.Number, Text: fmt.Sprintf("%d.%02d", r.IntN(1000), r.IntN(100))}), Text(x.value()))
			}
			for b.Loop() {
				tally := NewTally(&Query{})
				if tally.Measure(Sum, "data.a") != nil || tally.GroupBy(x.groupBy, time.FixedZone("", 3600), DefaultGroups) != nil {
					b.Fatal("the tally is refused")
				}
				found, err := tally.Run(func(o Options) (Result, error) {
					for i := range rows {
						o.Collect(ID{}, values[2*i:2*i+2])
					}

					return Result{}, nil
				}, func() {})
				if err != nil || found.Incomplete {
					b.Fatal(found, err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*rows), "ns/row")
		})
	}
}

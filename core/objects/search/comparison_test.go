package search

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestComparisonsOfPathsAndRanges(t *testing.T) {
	long := `"` + strings.Repeat("x", maxCell)
	docs := []string{
		`{"a":1,"b":2}`, `{"a":2.0,"b":2}`, `{"a":"1","b":1}`, `{}`, `{"a":[0,9],"b":["x",5]}`, `{"a":[1,"x"],"b":"x"}`,
		`{"a":{},"b":{}}`, `{"a":` + long + `1","b":` + long + `2"}`,
		`{"a":"2027-03-01 12:00+02","b":"2027-03-01T11:00:00Z"}`,
		`{"a":"2027-03-01 12:00","b":"2027-03-01T11:00:00Z"}`,
	}

	for filter, want := range map[string][]int{
		"data.a = data.b":                         {1, 3, 5},
		"data.a != data.b":                        {0, 2, 4, 6, 7, 8, 9},
		"data.a < data.b":                         {0, 4, 7, 8, 9},
		"data.a >= data.b":                        {1, 4, 5},
		"time(data.a) < data.b":                   {8},
		"id = id AND data.a = 1":                  {0, 5},
		"data.a BETWEEN 1 AND 2":                  {0, 1, 5},
		"data.a between 2 and 1":                  nil,
		"data.a NOT BETWEEN 1 AND 8 AND data.b>1": {4},
		"data.a BETWEEN 2 AND data.b":             {1, 4},
		"data.a BETWEEN 'xx' AND 'xy'":            {7},
		"data.a IN (time('2027-03-01 10:00'))":    {8},
		"time(data.a) IS NOT NULL":                {8, 9},
	} {
		var q Query
		if f := q.Where(filter); f != nil {
			t.Fatalf("Where(%q) returned %v, want no error", filter, f)
		}

		if got := find(t, &q, docs...); !slices.Equal(got, want) {
			t.Errorf("%s matched %v, want %v", filter, got, want)
		}
	}
}

func TestTimeReadsUsualSpellings(t *testing.T) {
	east := time.FixedZone("", 2*3600)
	want := Text("2027-03-01T10:00:00Z")

	for _, text := range []string{
		"2027-03-01T10:00:00Z", "2027-03-01t11:00:00+01:00", "2027-03-01 10:00:00+00", "2027-03-01 15:30:00.000+0530",
		"2027-03-01 12:00", "2027-03-01T12:00:00", " 2027-03-01 12:00:00.000000 ", "2027-03-01 10:00:00 UTC",
		"2027-03-01 11:00:00 +0100", "2027-03-01 11:00:00 +0100 CET", "2027-03-01 10:00:00 +0000 UTC m=+0.01",
		"2027-03-01T11:00+01:00[Europe/Berlin]", "2027/03/01 12:00:00", "2027/3/1 9:00 GMT-01", "20270301T100000Z",
		"20270301T1200", "Mon, 01 Mar 2027 10:00:00 GMT", "Mon, 1 Mar 2027 05:00:00 -0500",
		"Mon Mar 01 2027 11:00:00 GMT+0100 (Central European Standard Time)",
	} {
		if got := Text(text).asTime(east); compare(got, want) != 0 {
			t.Errorf("time(%q) is %q, want %q", text, got, want)
		}
	}

	for _, text := range []string{
		"", "2027", "01/03/2027", "1.3.2027 10:00", "2027-02-30", "2027-03-01 10:00 CET", "2027-03-01 10:00 PM",
		"2027-03-01T10:00[Europe/Berlin]", "1803895200", "0000-01-01 00:00",
	} {
		if got := Text(text).asTime(east); got != nil {
			t.Errorf("time(%q) is %q, want null", text, got)
		}
	}
}

func TestWrongStepsAndTimesNameTheFix(t *testing.T) {
	for filter, want := range map[string]string{
		"data.a->name = 1":                           "write data.name",
		"owner_id->data.name = 1":                    "a step begins at a field",
		"data->>'name' = 1":                          "name a field of the data",
		"data.a->>data.b = 1":                        "write -> for a step",
		"data.a->data.b->data.c->data.d->data.e = 1": "at most 3 steps",
		"data.a > time('03/01/2027')":                "with the year first",
		"data.a > time(5)":                           "with the year first",
		"data.a > time('2027-03-01'":                 "closing parenthesis",
		"data.a BETWEEN 1, 2":                        "with AND between them",
		"data.a IN data.b":                           "compare with =",
	} {
		if f := new(Query).Where(filter); f == nil || !strings.Contains(f.Detail, want) {
			t.Errorf("Where(%q) returned %v, want %q", filter, f, want)
		}
	}

	const step, refusal = "data.a->data.b = 1", "cannot step into another one"
	if _, f := ParseCondition(step, "/if"); f == nil || !strings.Contains(f.Detail, refusal) {
		t.Errorf("ParseCondition(%q) returned %v, want %q", step, f, refusal)
	}

	if _, f := ParsePredicate(step, "/when", true); f == nil || !strings.Contains(f.Detail, refusal) {
		t.Errorf("ParsePredicate(%q) returned %v, want %q", step, f, refusal)
	}
}

package search

import (
	"strings"
	"testing"
)

func TestTimesAsProgramsPrintThem(t *testing.T) {
	for literal, want := range map[string]string{
		"2027-03-01T12:00:00+01:00":        "2027-03-01T11:00:00Z",
		"2027-03-01 12:00:00+00:00":        "2027-03-01T12:00:00Z",
		"2027-03-01 12:00:00.123456+00":    "2027-03-01T12:00:00.123456Z",
		"2027-03-01 12:00:00-08":           "2027-03-01T20:00:00Z",
		"2027-03-01 12:00:00.123456+05:30": "2027-03-01T06:30:00.123456Z",
		"2027-03-01 12:00:00.1234+05:30":   "2027-03-01T06:30:00.1234Z",
		"2027-03-01 12:00:00 +0100":        "2027-03-01T11:00:00Z",
		"2027-03-01 12:00:00 UTC":          "2027-03-01T12:00:00Z",
		"2027-03-01 12:00:00z":             "2027-03-01T12:00:00Z",
		"2027-03-01 12:00:00":              "2027-03-01T12:00:00Z",
		"2027-03-01 12:30":                 "2027-03-01T12:30:00Z",
		"2027-03-01 9:30":                  "2027-03-01T09:30:00Z",
		"2027-03-01T12:30+02:00":           "2027-03-01T10:30:00Z",
		"2027-03-01T12":                    "2027-03-01T12:00:00Z",
		"2027-03-02":                       "2027-03-02T00:00:00Z",
		"2027-03":                          "2027-03-01T00:00:00Z",
		"2027":                             "2027-01-01T00:00:00Z",
	} {
		var q Query
		if f := q.Where("created_at >= '" + literal + "' AND updated_at <= '" + literal + "'"); f != nil || q.Warning() != "" {
			t.Fatalf("%s: %v, %s", literal, f, q.Warning())
		}
		run := q.Start(Options{Count: true, Read: func(ID) *Document {
			return &Document{Property: func(string) Value { return Text(want) }}
		}})
		run.Add(idOf(0))
		if run.Finish().Count != 1 {
			t.Errorf("%s is not %s", literal, want)
		}
	}
}

func TestLiteralsOfAnotherKindCauseAWarning(t *testing.T) {
	for filter, want := range map[string]string{
		`created_at > 5`:                         "filter at position 14: created_at is a time, so this value never matches; write",
		`data.ä = 1 OR version = 'x'`:            "position 25: version is a number",
		`version IN (1, '2', true)`:              "position 16: version is a number",
		`version LIKE '1%'`:                      "position 14: version is a number",
		`owner_id != 7`:                          "position 13: owner_id is a text",
		`updated_at < 'yesterday'`:               "position 14: updated_at is a time, but this value is not",
		`updated_at < '2027-02-30'`:              "but this value is not",
		`updated_at < '03/01/2027'`:              "but this value is not",
		`updated_at < '2027-03-01 12:00 CET'`:    "but this value is not",
		`updated_at < '2027-03-01 12:00 01:00'`:  "but this value is not",
		`updated_at < '2027-03-01 '`:             "but this value is not",
		`created_at = '2027-03-01'`:              "position 14: a date means its first instant",
		`created_at LIKE '2027-03%'`:             "",
		`created_at = '2027-03-01 12:00'`:        "",
		`data.a > 5 AND data.created_at = 'x'`:   "",
		`version > 1 AND type IN ('a', 'b')`:     "",
		`created_by IS NOT NULL AND id != 'obj'`: "",
	} {
		var q Query
		if f := q.Where(filter); f != nil {
			t.Fatalf("%s: %v", filter, f)
		}
		if got := q.Warning(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: the warning is %q, want %q", filter, got, want)
		}
	}
}

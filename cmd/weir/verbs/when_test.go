package verbs

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 500, time.UTC)

	for _, row := range []struct {
		text       string
		past       bool
		want, fail string
	}{
		{"1h", true, "2026-03-01T11:00:00.0000005Z", ""},
		{"30d", false, "2026-03-31T12:00:00.0000005Z", ""},
		{" 1d12h30m ", true, "2026-02-27T23:30:00.0000005Z", ""},
		{"2W", true, "2026-02-15T12:00:00.0000005Z", ""},
		{"0s", true, "2026-03-01T12:00:00.0000005Z", ""},
		{"2026-01-31T12:00:00+01:00", true, "2026-01-31T12:00:00+01:00", ""},
		{"2026-01-31t12:00:00z", false, "2026-01-31t12:00:00z", ""},
		{"2026-01-31 12:00:07 +0530", true, "2026-01-31T12:00:07+05:30", ""},
		{"2026-01-31 12:00 UTC", true, "2026-01-31T12:00:00Z", ""},
		{"2026-01-31 12:00", true, "", "has no time zone; write 2026-01-31T12:00:00Z for UTC, or add an offset such as +01:00"},
		{"10:00", true, "2026-03-01T10:00:00Z", ""},
		{"9:05:30 UTC", true, "2026-03-01T09:05:30Z", ""},
		{"00:30+13", true, "2026-03-02T00:30:00+13:00", ""},
		{"18:00", false, "2026-03-01T18:00:00Z", ""},
		{"18:00", true, "", "is still to come today, where it is 12:00Z; for yesterday, write 2026-02-28T18:00:00Z"},
		{"10:00", false, "", "is over for today, where it is 12:00Z; for tomorrow, write 2026-03-02T10:00:00Z"},
		{"25:00", true, "", "is not a time of day; write one from 00:00 to 23:59"},
		{"-1h", true, "", "must not have a sign; write 1h for one hour ago"},
		{"-1h", false, "", "must not have a sign; write 1h for one hour from now"},
		{"2026-01-31", true, "", "has no time of day; write 2026-01-31T00:00:00Z for midnight in UTC"},
		{"1 month", true, "", "is not a time; write 1h for one hour ago (units: s, m, h, d, w), or a time such as 2026-03-01T12:00:00Z"},
		{"1M", false, "", "is not a time; write 1h for one hour from now (units: s, m, h, d, w), or a time such as 2026-03-01T12:00:00Z"},
		{"", true, "", "is not a time; write 1h for one hour ago (units: s, m, h, d, w), or a time such as 2026-03-01T12:00:00Z"},
		{"999999999w", false, "", "is more than 100 years away; write a shorter duration"},
		{"36500d1s", false, "", "is more than 100 years away; write a shorter duration"},
		{"80w60000d", true, "", "is more than 100 years away; write a shorter duration"},
		{"30000d", true, "", "is before 1970; write a shorter duration"},
	} {
		got, err := parseTime(row.text, row.past, now)
		problem := ""
		if err != nil {
			problem = err.Error()
		}
		if got != row.want || problem != row.fail {
			t.Errorf("%q: got %q and error %q, want %q and %q", row.text, got, problem, row.want, row.fail)
		}
	}
}

package cron_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/worker/job/cron"
)

const layout = "2006-01-02 15:04 -0700"

func TestOccurrences(t *testing.T) {
	const newYork, lordHowe = "America/New_York", "Australia/Lord_Howe"
	for _, c := range []struct{ zone, expression, after, want string }{
		{newYork, "30 2 * * *", "2026-03-08 00:00 -0500", "2026-03-08 03:30 -0400, 2026-03-09 02:30 -0400"},
		{newYork, "30 1 * * *", "2026-11-01 00:00 -0400", "2026-11-01 01:30 -0400, 2026-11-02 01:30 -0500"},
		{newYork, "*/30 1 * * *", "2026-11-01 00:00 -0400", "2026-11-01 01:00 -0400, 2026-11-01 01:30 -0400, 2026-11-01 01:00 -0500, 2026-11-01 01:30 -0500, 2026-11-02 01:00 -0500"},
		{lordHowe, "15 2 * * *", "2026-10-04 00:00 +1030", "2026-10-04 02:45 +1100, 2026-10-05 02:15 +1100"},
		{lordHowe, "45 1 * * *", "2026-04-05 00:00 +1100", "2026-04-05 01:45 +1100, 2026-04-06 01:45 +1030"},
		{newYork, "*/30 2 * * *", "2026-03-08 00:00 -0500", "2026-03-09 02:00 -0400"},
		{newYork, "30 2,3 * * *", "2026-03-08 00:00 -0500", "2026-03-08 03:30 -0400, 2026-03-09 02:30 -0400"},
		{newYork, "@hourly", "2026-11-01 00:30 -0400", "2026-11-01 01:00 -0400, 2026-11-01 01:00 -0500"},
		{newYork, "0 12 * * *", "2040-12-30 13:00 -0500", "2040-12-31 12:00 -0500, 2041-01-01 12:00 -0500"},
		{"America/Santiago", "@daily", "2026-09-05 12:00 -0400", "2026-09-06 01:00 -0300"},
		{"", "0 0 13 * FRI", "2026-01-08 00:00 +0000", "2026-01-09 00:00 +0000, 2026-01-13 00:00 +0000"},
		{"UTC", " 0\t0 * Jul 7\r\n", "2026-01-01 00:00 +0000", "2026-07-05 00:00 +0000"},
		{"UTC", "0 0 * * wed,THU", "2026-01-01 00:00 +0000", "2026-01-07 00:00 +0000, 2026-01-08 00:00 +0000"},
		{"UTC", "*/60 */24 1 */12 *", "2026-01-01 00:00 +0000", "2027-01-01 00:00 +0000, 2028-01-01 00:00 +0000"},
		{"Etc/GMT+5", "@YEARLY", "2026-06-01 00:00 +0000", "2027-01-01 00:00 -0500"},
		{newYork, "0 0 29 2 *", "2096-03-01 00:00 +0000", "2104-02-29 00:00 -0500"},
		{newYork, "0 0 30 2 *", "2026-01-01 00:00 +0000", "0001-01-01 00:00 +0000"},
		{newYork, "* 2 8 3 *", "2026-01-01 00:00 +0000", "2027-03-08 02:00 -0500"},
	} {
		times, err := cron.New().Parse(c.expression, c.zone)
		if err != nil {
			t.Fatalf("%q: %v", c.expression, err)
		}
		at, err := time.Parse(layout, c.after)
		if err != nil {
			t.Fatal(err)
		}
		for want := range strings.SplitSeq(c.want, ", ") {
			if at = times.Next(at); at.Format(layout) != want {
				t.Errorf("%q in %s: got %s, want %s", c.expression, c.zone, at.Format(layout), want)
			}
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	check := func(expression, zone, pointer, want string) {
		t.Helper()
		_, err := cron.New().Parse(expression, zone)
		f, ok := fault.Of(err)
		if !ok || f.Code != fault.ValidationFailed || f.Items[0].Pointer != pointer || !strings.Contains(f.Detail, want) {
			t.Errorf("%q in %q: got %v, want %q at %s", expression, zone, err, want, pointer)
		}
	}
	for want, expressions := range map[string][]string{
		"5 fields":             {"", "* * * *", "0 0 0 * * *"},
		"set timezone":         {"TZ=UTC 0 0 * * *", "CRON_TZ=UTC 0 0 * * *"},
		"@every":               {"@every 5m"},
		"unknown descriptor":   {"@reboot", "@manual", "@daily 5"},
		"L, W, # and H":        {"0 0 L * *", "0 0 L-3 * *", "0 0 15W * *", "0 0 LW * *", "0 0 * * FRI#3", "0 0 * * 5L", "H * * * *", "H(0-5) * * * *"},
		"invalid minute":       {"60 * * * *", "*/0 * * * *", "*/90 * * * *", ", * * * *", "*-5 * * * *", "+5 * * * *"},
		"invalid hour":         {"0 24 * * *"},
		"invalid day of month": {"0 0 0 * *"},
		"invalid month":        {"0 0 1 January *"},
		"invalid weekday":      {"0 0 * * 8"},
		"too long":             {strings.Repeat("1,", 300) + "1 " + strings.Repeat("1,", 300) + "1 * * *"},
	} {
		for _, expression := range expressions {
			check(expression, "UTC", "/cron", want)
		}
	}
	for _, zone := range []string{"Mars/Base", "Local", "localtime", "right/UTC", "europe/berlin", "Europe", "Europe//Berlin", "../UTC", "+01:00"} {
		check("* * * * *", zone, "/timezone", "IANA")
	}
}

// walk returns the occurrences in (from, to] by reading the clock of the zone every minute.
func walk(from, to time.Time, fixed bool, matches func(wall time.Time) bool) []int64 {
	wallAt := func(t time.Time) time.Time {
		return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), 0, 0, time.UTC)
	}
	var all []int64
	at := from.Truncate(time.Minute).Add(-26 * time.Hour)
	for latest := wallAt(at); !at.After(to); at = at.Add(time.Minute) {
		wall := wallAt(at)
		if matches(wall) && (!fixed || wall.After(latest)) {
			all = append(all, at.Unix())
		}
		for shifted := at; latest.Before(wall); shifted = shifted.Add(time.Minute) {
			if latest = latest.Add(time.Minute); fixed && latest.Before(wall) && matches(latest) {
				all = append(all, shifted.Unix())
			}
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(s int64) bool { return s <= from.Unix() || s > to.Unix() })
}

// drawField returns a field of an expression and the values that it matches.
func drawField(t *rapid.T, last int) (string, []int) {
	if step := rapid.IntRange(-6, 5).Draw(t, "step"); step > 0 {
		var values []int
		for v := 0; v <= last; v += step {
			values = append(values, v)
		}
		return "*/" + strconv.Itoa(step), values
	}
	values := rapid.SliceOfN(rapid.IntRange(0, last), 1, 5).Draw(t, "values")
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", ","), values
}

func TestNextAgreesWithAWalkOverEveryMinute(t *testing.T) {
	calendar := cron.New()
	zones := []string{"America/New_York", "Australia/Lord_Howe", "America/Santiago", "America/Havana", "Europe/Dublin", "Antarctica/Troll", "Pacific/Apia", "Africa/Casablanca"}
	rapid.Check(t, func(t *rapid.T) {
		zone, err := calendar.Zone(rapid.SampledFrom(zones).Draw(t, "zone"))
		if err != nil {
			t.Fatal(err)
		}
		change, _ := time.Date(rapid.IntRange(2011, 2045).Draw(t, "year"), time.Month(rapid.IntRange(1, 12).Draw(t, "month")), 15, 0, 0, 0, 0, zone).ZoneBounds()
		from := change.Add(time.Duration(rapid.IntRange(-4*3600, 3600).Draw(t, "seconds")) * time.Second)
		to := from.Add(30 * time.Hour)
		minute, minutes := drawField(t, 59)
		hour, hours := drawField(t, 23)
		times, err := calendar.Parse(minute+" "+hour+" * * *", zone.String())
		if err != nil {
			t.Fatal(err)
		}
		var got []int64
		for at := times.Next(from); !at.After(to); at = times.Next(at) {
			got = append(got, at.Unix())
		}
		want := walk(from, to, !strings.Contains(minute+hour, "*"), func(wall time.Time) bool {
			return slices.Contains(minutes, wall.Minute()) && slices.Contains(hours, wall.Hour())
		})
		if !slices.Equal(got, want) {
			t.Fatalf("%s %s after %v:\n got %v\nwant %v", minute, hour, from, got, want)
		}
	})
}

func FuzzParse(f *testing.F) {
	f.Add("*/15 9-17 1,15 jan-jun MON", "Australia/Lord_Howe", uint32(1775314800))
	f.Add("@daily", "", uint32(0))
	f.Add("0 0 30 2 *", "America/New_York", uint32(1<<31))
	calendar := cron.New()
	f.Fuzz(func(t *testing.T, expression, zone string, seconds uint32) {
		times, err := calendar.Parse(expression, zone)
		if err != nil {
			if !fault.Is(err, fault.ValidationFailed) {
				t.Fatalf("not a validation fault: %v", err)
			}
			return
		}
		after := time.Unix(int64(seconds), 0)
		next := times.Next(after)
		if !next.IsZero() && (!next.After(after) || !times.Next(next.Add(-time.Second)).Equal(next)) {
			t.Fatalf("after %v: %v is not the first occurrence from its own time on", after, next)
		}
	})
}

package search

import (
	"strings"
	"time"
)

// timeForm is the precision with which a text names a time.
type timeForm uint8

// The forms, from the least precise.
const (
	notTime timeForm = iota
	yearForm
	monthForm
	dayForm
	// localForm has a time of day, and zonedForm also a zone.
	localForm
	zonedForm
)

// readTime parses a year, a month, a date or a time as RFC 3339, PostgreSQL, SQLite and Python write them. It returns the start, in UTC
// if the text has no zone.
func readTime(text string) (time.Time, timeForm) {
	const date, longest = len(time.DateOnly), 64
	switch {
	case len(text) == len("2006"):
		return parseAs("2006", text, yearForm)
	case len(text) == len("2006-01"):
		return parseAs("2006-01", text, monthForm)
	case len(text) == date:
		return parseAs(time.DateOnly, text, dayForm)
	case len(text) < date, len(text) > longest, !strings.ContainsRune("Tt ", rune(text[date])):
		return time.Time{}, notTime
	case len(text) == len(timeLayout):
		t, form := parseAs(time.RFC3339, text, zonedForm) // the form of a Value is several times as fast
		if form != notTime {
			return t, form
		}
	}
	rest := text[date+1:]
	zone := strings.TrimLeft(rest, "0123456789:.,")
	clock := rest[:len(rest)-len(zone)]
	clock += strings.Repeat(":00", max(2-strings.Count(clock, ":"), 0))
	zone = strings.ToUpper(strings.TrimSpace(zone))
	form := zonedForm
	switch {
	case zone == "":
		zone, form = "Z", localForm
	case zone == "UTC":
		zone = "Z"
	case len(zone) == len("+07"):
		zone += ":00"
	case len(zone) == len("+0700"):
		zone = zone[:3] + ":" + zone[3:]
	}
	return parseAs(time.RFC3339, text[:date]+"T"+clock+zone, form)
}

func parseAs(layout, text string, form timeForm) (time.Time, timeForm) {
	t, err := time.ParseInLocation(layout, text, time.UTC)
	if err != nil {
		return time.Time{}, notTime
	}
	return t, form
}

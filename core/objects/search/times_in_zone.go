package search

import (
	"cmp"
	"strings"
	"time"
)

// asTime returns the time that a date or a time names, in the form of Text. It returns null for all other values.
func (v Value) asTime(zone *time.Location) Value {
	if v.tag() != tagText {
		return nil
	}

	t, form := readTimeIn(string(v[1:]), zone)
	switch {
	case form < dayForm:
		return nil
	case v.spelling() == normalSpelling:
		return v
	}

	return timeText(t)
}

// readTimeIn is readTime for time(). It knows further spellings, and a text without an offset is in a zone.
func readTimeIn(text string, zone *time.Location) (time.Time, timeForm) {
	t, form := readTime(text)
	if form == notTime {
		t, form = readRareTime(text)
	}

	if form != zonedForm && zone != time.UTC {
		t = time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), zone)
	}

	if year := t.UTC().Year(); year < 0 || year > 9999 { // the texts of others are not in the order of time
		return time.Time{}, notTime
	}

	return t, form
}

// wordLayouts are the times of e-mail, HTTP and JavaScript.
var wordLayouts = []string{
	"Mon, 2 Jan 2006 15:04:05 -0700", "Mon, 2 Jan 2006 15:04:05 GMT", "Mon Jan 2 2006 15:04:05 GMT-0700",
}

// readRareTime reads the spellings that readTime does not know. It reads none in which the day and the month could be
// exchanged, or whose zone has only a name.
func readRareTime(text string) (time.Time, timeForm) {
	const shortest, longest = len("2006/1/2"), 128

	text = strings.TrimSpace(text)
	if len(text) < shortest || len(text) > longest {
		return time.Time{}, notTime
	}

	if areDigits([]byte(text[:len("2006")])) {
		return readLooseTime(withSeparators(text))
	}

	withoutName, _, _ := strings.Cut(text, " (")
	for _, layout := range wordLayouts {
		if t, form := parseAs(layout, withoutName, zonedForm); form != notTime {
			return t, form
		}
	}

	return time.Time{}, notTime
}

// withSeparators converts a time in the basic format of ISO 8601, such as 20270301T1200Z, and no other text.
func withSeparators(text string) string {
	date, rest, _ := strings.Cut(strings.ToUpper(text), "T")
	clock := rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
	if len(date) != len("20060102") || !areDigits([]byte(date)) || (len(clock) != 4 && len(clock) != 6) {
		return text
	}

	separated := strings.TrimSuffix(clock[:2]+":"+clock[2:4]+":"+clock[4:], ":")

	return date[:4] + "-" + date[4:6] + "-" + date[6:] + "T" + separated + rest[len(clock):]
}

// readLooseTime reads a time that begins with the year. It can have slashes and lack leading zeros. Go and Java add the
// name of the zone after its offset.
func readLooseTime(text string) (time.Time, timeForm) {
	rest := strings.TrimLeft(text, "0123456789-/.")
	date := strings.FieldsFunc(text[:len(text)-len(rest)], func(r rune) bool { return r < '0' })
	if len(date) != 3 {
		return time.Time{}, notTime
	}

	pad := func(digits string) string { return strings.Repeat("0", max(2-len(digits), 0)) + digits }
	text = date[0] + "-" + pad(date[1]) + "-" + pad(date[2])
	if rest == "" {
		return readTime(text)
	}

	hour, rest, _ := strings.Cut(strings.TrimLeft(rest, "Tt "), ":")
	zone := strings.TrimLeft(rest, "0123456789:.,")
	text += "T" + pad(hour) + ":" + rest[:len(rest)-len(zone)]

	zone = strings.ToUpper(strings.TrimSpace(zone))
	offset, _, _ := strings.Cut(strings.ReplaceAll(zone, "[", " "), " ")
	if offset == "" && zone != "" {
		return time.Time{}, notTime
	}

	if after, isUTC := strings.CutPrefix(strings.Replace(offset, "GMT", "UTC", 1), "UTC"); isUTC {
		offset = cmp.Or(after, "Z")
	}

	return readTime(text + offset)
}

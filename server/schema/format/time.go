package format

import (
	"strings"
	"time"
)

// This file follows RFC 3339: section 5.6 for dates and times, and appendix A for durations and periods.

const minutesPerDay = 24 * 60

func isDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

func isDateTime(text string) bool {
	const length = len(time.DateOnly)
	return len(text) > length && (text[length] == 'T' || text[length] == 't') && isDate(text[:length]) && isTime(text[length+1:])
}

// isTime accepts the second 60 only in the last minute of a day in UTC.
func isTime(text string) bool {
	if len(text) < len("00:00:00Z") || text[5] != ':' {
		return false
	}
	minutes, validMinutes := parseMinutes(text[:5])
	second, validSecond := parseTwoDigits(text[6:8], 60)
	zone := text[8:]
	if fraction, found := strings.CutPrefix(zone, "."); found {
		zone = strings.TrimLeftFunc(fraction, isDigit)
		if zone == fraction {
			return false
		}
	}
	offset, validOffset := parseOffset(zone)
	inUTC := (minutes - offset + minutesPerDay) % minutesPerDay
	return validMinutes && validSecond && validOffset && (second < 60 || inUTC == minutesPerDay-1)
}

// parseOffset returns the minutes by which a zone is ahead of UTC.
func parseOffset(zone string) (minutes int, ok bool) {
	if ahead, found := strings.CutPrefix(zone, "+"); found {
		return parseMinutes(ahead)
	}
	if behind, found := strings.CutPrefix(zone, "-"); found {
		minutes, ok = parseMinutes(behind)
		return -minutes, ok
	}
	return 0, zone == "Z" || zone == "z"
}

// parseMinutes parses hh:mm.
func parseMinutes(text string) (minutes int, ok bool) {
	hh, mm, _ := strings.Cut(text, ":")
	hour, validHour := parseTwoDigits(hh, 23)
	minute, validMinute := parseTwoDigits(mm, 59)
	return 60*hour + minute, validHour && validMinute
}

func parseTwoDigits(text string, highest int) (n int, ok bool) {
	if len(text) != 2 || !isNumber(text) {
		return 0, false
	}
	n = 10*int(text[0]-'0') + int(text[1]-'0')
	return n, n <= highest
}

func isDuration(text string) bool {
	text, found := strings.CutPrefix(text, "P")
	if !found {
		return false
	}
	date, clock, hasClock := strings.Cut(text, "T")
	if !hasClock {
		return hasUnits(date, "YMD") || hasUnits(date, "W")
	}
	return (date == "" || hasUnits(date, "YMD")) && hasUnits(clock, "HMS")
}

// hasUnits reports whether a text is one or more whole numbers, each with a unit. The grammar allows no gap between the units.
func hasUnits(text, units string) bool {
	var used []byte
	for text != "" && len(used) < len(units) {
		rest := strings.TrimLeftFunc(text, isDigit)
		if rest == text || rest == "" {
			return false
		}
		used, text = append(used, rest[0]), rest[1:]
	}
	return text == "" && len(used) > 0 && strings.Contains(units, string(used))
}

func isPeriod(text string) bool {
	start, end, _ := strings.Cut(text, "/")
	if isDuration(start) {
		return isDateTime(end)
	}
	return isDateTime(start) && (isDateTime(end) || isDuration(end))
}

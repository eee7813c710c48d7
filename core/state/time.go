package state

import (
	"strings"
	"time"

	"github.com/weir-store/weir/core/fault"
)

// Time is a point in time in microseconds since 1970-01-01T00:00:00Z. 0 means that it is not set.
// Code that applies the log never reads a clock: the leader adds the time to each entry.
type Time int64

// Units of Time, for lengths of time and for conversions.
const (
	Millisecond Time = 1000
	Second           = 1000 * Millisecond
	Minute           = 60 * Second
	Hour             = 60 * Minute
	Day              = 24 * Hour
)

// MaxTime is the latest time that the text format supports.
const MaxTime = Time(253402300799999999)

const wireForm = "2006-01-02T15:04:05.000000Z"

// String formats t as RFC 3339 in UTC with six fractional digits, so that texts sort by time.
func (t Time) String() string { return time.UnixMicro(int64(t)).UTC().Format(wireForm) }

// Millis returns the number of whole milliseconds since the epoch.
func (t Time) Millis() uint64 { return uint64(t) / 1000 }

// Month returns the start of the month in UTC that is n months after the month of t.
func (t Time) Month(n int) Time {
	year, month, _ := time.UnixMicro(int64(t)).UTC().Date()
	return Time(time.Date(year, month+time.Month(n), 1, 0, 0, 0, 0, time.UTC).UnixMicro())
}

// ParseTime parses an RFC 3339 time in any time zone, with "T" and "Z" in either case. It truncates
// to microseconds and converts a leap second to the following second. The epoch becomes 1
// microsecond, since 0 means that the time is not set.
func ParseTime(s string) (Time, *fault.Fault) {
	text := strings.ToUpper(s)
	leaps := len(text) > leapAt+2 && text[leapAt:leapAt+2] == "60"
	if leaps {
		text = text[:leapAt] + "59" + text[leapAt+2:]
	}
	p, err := time.Parse(time.RFC3339Nano, text)
	if err != nil || strings.Contains(text, ",") {
		return badTime("invalid time")
	}
	if leaps {
		if p = p.UTC(); p.Hour() != 23 || p.Minute() != 59 {
			return badTime("a leap second must be at the end of a day in UTC")
		}
		p = p.Add(time.Second)
	}
	t := Time(p.UnixMicro())
	if t < 0 || t > MaxTime {
		return badTime("the time must be between the years 1970 and 9999")
	}
	return max(t, 1), nil
}

// leapAt is the position of the seconds in an RFC 3339 time.
const leapAt = len("2006-01-02T15:04:")

// ParseLoggedTime parses a time that was logged as text. It rejects the same texts as earlier
// releases, which logged times as entered, because all replicas must agree on them.
func ParseLoggedTime(s string) (Time, *fault.Fault) {
	p, err := time.Parse(time.RFC3339Nano, s)
	if err != nil || strings.Contains(s, ",") || p.Nanosecond()%1000 != 0 || p.UnixMicro() == 0 {
		return badTime("invalid time in the log")
	}
	return ParseTime(s)
}

func badTime(why string) (Time, *fault.Fault) {
	return 0, fault.New(fault.ValidationFailed, "%s; use an RFC 3339 time such as 2026-01-31T12:00:00Z", why)
}

// MarshalText implements encoding.TextMarshaler.
func (t Time) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *Time) UnmarshalText(b []byte) error {
	p, f := ParseTime(string(b))
	if f != nil {
		return f
	}
	*t = p
	return nil
}

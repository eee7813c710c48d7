package cron

import (
	"time"

	gocron "github.com/netresearch/go-cron"
)

// times maps the wall-clock times of an expression to instants. The library sees wall-clock times
// labelled as UTC, because its own handling of daylight saving skips and repeats occurrences.
type times struct {
	wall gocron.Schedule
	zone *time.Location
	// fixed is set if neither the minute nor the hour contains *. Then a time that the clock skips
	// is shifted by the length of the gap, and a time that the clock repeats occurs once.
	fixed bool
}

// Next returns the first occurrence after t, or the zero time if there is none.
func (s *times) Next(t time.Time) time.Time {
	limit := t.AddDate(9, 0, 0)
	for from := t.Truncate(time.Second).Add(time.Second).In(s.zone); from.Before(limit); {
		start, end := from.ZoneBounds()
		if !end.IsZero() && !end.After(from) { // ZoneBounds ends leap years one day early
			end = from.Add(time.Hour)
		}
		next := s.within(start, from)
		if next.IsZero() {
			break
		}
		if end.IsZero() || next.Before(end) {
			return next.In(s.zone)
		}
		from = end
	}
	return time.Time{}
}

// within returns the first occurrence at or after from, assuming that the offset from UTC that
// began at start never changes.
func (s *times) within(start, from time.Time) time.Time {
	offset := offsetAt(from)
	if !s.fixed || start.IsZero() {
		return s.first(from, offset)
	}
	previous := offsetAt(start.Add(-time.Second))
	// Until settled, the clock repeats times, or shows the times that skipped ones are shifted to.
	settled := start.Add((offset - previous).Abs())
	if !from.Before(settled) {
		return s.first(from, offset)
	}
	if offset < previous {
		return s.first(settled, offset)
	}
	next := s.first(from, offset)
	if shifted := s.first(from, previous); shifted.Before(settled) && shifted.Before(next) {
		return shifted
	}
	return next
}

// first returns the first occurrence at or after from on a clock with a constant offset from UTC.
func (s *times) first(from time.Time, offset time.Duration) time.Time {
	wall := s.wall.Next(from.UTC().Add(offset - time.Second))
	if wall.IsZero() {
		return wall
	}
	return wall.Add(-offset)
}

func offsetAt(t time.Time) time.Duration {
	_, seconds := t.Zone()
	return time.Duration(seconds) * time.Second
}

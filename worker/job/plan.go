package job

import (
	"cmp"
	"sort"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/state"
)

// plan returns the occurrences of a schedule that are due at a time, and the following two.
func plan(c calendar.Calendar, s *scheduling.Row, p *scheduling.Progress, now state.Time) (scheduling.Firing, error) {
	f := scheduling.Firing{ID: s.ID, Revision: p.Revision}
	series, err := s.Series(c, p)
	if err != nil {
		f.Failed = true
		return f, err
	}
	most := 1
	if s.Misfire == scheduling.MisfireAll {
		most = s.MaxCatchUp
	}
	// Jitter may hold back the newest occurrence, but no earlier one.
	f.Due, f.Next = newest(series, p.After, min(now, cmp.Or(s.EndAt, now)), most+1)
	if n := len(f.Due); n > 0 && s.RunAt(f.Due[n-1], f.Next) > now {
		f.Due, f.Next = f.Due[:n-1], f.Due[n-1]
	}
	f.Due, f.Then = f.Due[max(0, len(f.Due)-most):], series.After(f.Next)
	return f, nil
}

// newest returns the last n occurrences in (after, until], and the first one after until. It finds the beginning by a binary
// search, so the length of an outage hardly matters.
func newest(series scheduling.Series, after, until state.Time, n int) (due []state.Time, next state.Time) {
	// fits collects the occurrences from some seconds later on, and reports whether there are at most n.
	fits := func(seconds int) bool {
		due = due[:0]
		for next = series.After(after + state.Time(seconds)*state.Second); next != 0 && next <= until; next = series.After(next) {
			if len(due) == n {
				return false
			}
			due = append(due, next)
		}
		return true
	}
	if !fits(0) {
		fits(sort.Search(int((until-after)/state.Second), fits))
	}
	return due, next
}

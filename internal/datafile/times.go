package datafile

import (
	"slices"
	"strings"
	"time"
)

// rewrite has the layouts of texts that a spreadsheet takes for one kind of time, and those in which it saves them.
type rewrite struct{ read, saved []string }

var (
	clockLayouts = []string{"15:04", "15:04:05", "3:04 PM", "3:04:05 PM"}

	rewrites = []rewrite{
		{[]string{time.DateTime, "2006-01-02 15:04", "2006-01-02T15:04:05"}, dateTimeLayouts()},
		{[]string{"15:04", time.TimeOnly}, clockLayouts},
		{[]string{"2006-01", "1/2006"}, append([]string{"Jan-06", "Jan 06"}, dateLayouts...)},
		{[]string{"1-2", "2-1", "1/2", "2/1", "2.1."}, []string{"2-Jan", "2. Jan", "Jan-2"}}, // a size or a range such as 1-2
	}
)

func dateTimeLayouts() (all []string) {
	for _, date := range append([]string{time.DateOnly}, dateLayouts...) {
		for _, clock := range clockLayouts {
			all = append(all, date+" "+clock)
		}
	}
	return all
}

// isRewrittenTime reports whether a spreadsheet can have made a cell from a stored text that it took for a time. It may drop the seconds.
func isRewrittenTime(cell, stored string) bool {
	for _, r := range rewrites {
		for _, layout := range r.read {
			was, err := time.Parse(layout, stored)
			if err != nil {
				continue
			}
			if _, err := time.Parse(layout, cell); err == nil && len(cell) == len(stored) { // an edit in the stored form
				return false
			}
			if slices.ContainsFunc(r.saved, func(saved string) bool { return showsTime(cell, saved, was) }) {
				return true
			}
		}
	}
	return false
}

func showsTime(cell, layout string, t time.Time) bool {
	shown, err := time.Parse(layout, strings.Join(strings.Fields(cell), " "))
	return err == nil && shown.Format(layout) == t.Format(layout)
}

package prune

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/verbs"
)

var age = regexp.MustCompile(`^(\d{1,5}) ?(d|days?|w|weeks?|mo|months?|y|years?)(?: ago)?$`)

// parseBefore returns the time that --before names. It accepts dates and calendar units in addition to the times and
// durations of other flags.
func parseBefore(text string, now time.Time) (time.Time, error) {
	text = strings.Join(strings.Fields(text), " ")
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		text = day.Format(time.RFC3339)
	} else if m := age.FindStringSubmatch(strings.ToLower(text)); m != nil {
		n, _ := strconv.Atoi(m[1]) // at most five digits
		unit := map[byte][3]int{'y': {1, 0, 0}, 'm': {0, 1, 0}, 'w': {0, 0, 7}, 'd': {0, 0, 1}}[m[2][0]]
		text = now.UTC().AddDate(-n*unit[0], -n*unit[1], -n*unit[2]).Format(time.RFC3339Nano)
	}
	before, err := verbs.ParsePast(text, now)
	if err != nil {
		return before, &failure.UsageError{
			Key: "--before", Problem: "is not an age or a time since 1970",
			Fix: "write an age such as 400d, 13mo or 2y, a date such as 2025-01-31 (UTC), or a time with its zone such as 2025-01-31T12:00:00+01:00",
		}
	}
	return before, nil
}

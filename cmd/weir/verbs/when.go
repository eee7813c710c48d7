package verbs

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

var (
	duration = regexp.MustCompile(`^(?:\d{1,9}[smhdwSHDW])+$`)
	step     = regexp.MustCompile(`\d+[a-zA-Z]`)
	date     = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)
	// clock matches times as date, git and databases print them.
	clock = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:[\d.]+)? ?(Z|UTC|([+-]\d\d):?(\d\d)?)?$`)
	// timeOfDay matches a time without a date.
	timeOfDay = regexp.MustCompile(`^(\d\d?:\d\d)(:\d\d)? ?(Z|UTC|([+-]\d\d):?(\d\d)?)?$`)
)

var units = map[string]time.Duration{"s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour, "w": 7 * 24 * time.Hour}

// parseTime returns a time as RFC 3339. It accepts that format, a time of today, and durations such as 1h or 1d12h,
// which count from now: back if past is true, and forward otherwise.
func parseTime(text string, past bool, now time.Time) (string, error) {
	text = strings.TrimSpace(text)
	if _, f := state.ParseTime(text); f == nil {
		return text, nil
	}
	if m := timeOfDay.FindStringSubmatch(text); m != nil {
		return parseToday(m, past, now)
	}
	if m := clock.FindStringSubmatch(text); m != nil {
		local := m[1] + "T" + m[2] + cmp.Or(m[3], ":00")
		if m[4] == "" {
			return "", fmt.Errorf("has no time zone; write %sZ for UTC, or add an offset such as +01:00", local)
		}
		zone := "Z"
		if m[5] != "" {
			zone = m[5] + ":" + cmp.Or(m[6], "00")
		}
		if _, f := state.ParseTime(local + zone); f == nil {
			return local + zone, nil
		}
	}

	ago := map[bool]string{true: "1h for one hour ago", false: "1h for one hour from now"}[past]
	switch {
	case date.MatchString(text):
		return "", fmt.Errorf("has no time of day; write %sT00:00:00Z for midnight in UTC", text)
	case strings.HasPrefix(text, "-") && duration.MatchString(text[1:]):
		return "", fmt.Errorf("must not have a sign; write %s", ago)
	case !duration.MatchString(text):
		return "", fmt.Errorf("is not a time; write %s (units: s, m, h, d, w), or a time such as %s", ago, now.UTC().Format(time.RFC3339))
	}

	const limit = 100 * 365 * 24 * time.Hour
	var sum time.Duration
	for _, part := range step.FindAllString(text, -1) {
		n, err := strconv.Atoi(part[:len(part)-1])
		unit := units[strings.ToLower(part[len(part)-1:])]
		if err != nil || time.Duration(n) > limit/unit || sum+time.Duration(n)*unit > limit {
			return "", errors.New("is more than 100 years away; write a shorter duration")
		}
		sum += time.Duration(n) * unit
	}
	if past {
		sum = -sum
	}
	at := now.Add(sum).UTC()
	if at.Unix() < 0 {
		return "", errors.New("is before 1970; write a shorter duration")
	}
	return at.Format(time.RFC3339Nano), nil
}

// parseToday returns the time for a match of timeOfDay, by default in the zone of now. It never takes another day,
// since a rollback would then undo a day more than the user means.
func parseToday(m []string, past bool, now time.Time) (string, error) {
	at, err := time.Parse("15:04:05Z07:00", m[1]+cmp.Or(m[2], ":00")+cmp.Or(m[4], "+00")+":"+cmp.Or(m[5], "00"))
	if err != nil {
		return "", errors.New("is not a time of day; write one from 00:00 to 23:59")
	}

	if m[3] != "" {
		_, offset := at.Zone()
		now = now.In(time.FixedZone("", offset))
	}

	today := time.Date(now.Year(), now.Month(), now.Day(), at.Hour(), at.Minute(), at.Second(), 0, now.Location())
	const format = "is %s today, where it is %s; for %s, write %s"
	current := now.Format("15:04Z07:00")
	switch {
	case past && today.After(now):
		return "", fmt.Errorf(format, "still to come", current, "yesterday", today.AddDate(0, 0, -1).Format(time.RFC3339))
	case !past && today.Before(now):
		return "", fmt.Errorf(format, "over for", current, "tomorrow", today.AddDate(0, 0, 1).Format(time.RFC3339))
	}

	return today.Format(time.RFC3339), nil
}

// ParsePast returns the time that a text names. A duration counts back from now.
func ParsePast(text string, now time.Time) (time.Time, error) {
	text, err := parseTime(text, true, now)
	if err != nil {
		return time.Time{}, err
	}
	at, f := state.ParseTime(text)
	if f != nil {
		return time.Time{}, f
	}
	return time.UnixMicro(int64(at)).UTC(), nil
}

// countsBack reports whether a duration in a field means a time in the past. That is the case in
// queries, and in commands for the period from since to until and for fields with the hint Past.
func countsBack(o *op.Operation, f *op.Field) bool {
	if o.Kind != op.KindCommand || f.Name == "since" || f.Hints.Past {
		return true
	}
	_, period := o.Input.Field("since")
	return period && f.Name == "until"
}

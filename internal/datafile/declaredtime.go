package datafile

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// The formats of JSON Schema whose cells are converted.
const (
	dateTimeFormat = "date-time"
	dateFormat     = "date"
	clockFormat    = "time"
)

// writtenTime matches a date, a time of day and an offset as databases, pandas and R write them.
var writtenTime = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)?[ T]?(?:(\d\d?:\d\d)(:\d\d(?:\.\d{1,9})?)?` +
	` ?(Z|UTC|GMT|[-+]\d\d(?::?\d\d(?::\d\d)?)?)?)?$`)

// hasTimes reports whether a contract requires the cells of a column to be times or dates.
func (c *Column) hasTimes() bool {
	switch c.details.Format {
	case dateTimeFormat, dateFormat, clockFormat:
		return c.Kind.isDate() || (c.Kind == Text && c.Source == fromContract)
	}

	return false
}

// order returns the order of day and month that the dates of a column show; empty if they show none or both.
func (d *dateCensus) order() Kind {
	switch {
	case d.dayFirst.line != 0 && d.monthFirst.line != 0:
	case d.monthFirst.line != 0:
		return MonthFirst
	case d.dayFirst.line != 0, d.cells > 0 && !d.mayBeMonthFirst:
		return DayFirst
	}

	return ""
}

// readTime returns a trimmed cell in the format of its contract. It returns other cells as they are, so that the
// contract decides about them.
func (c *Column) readTime(cell string) (string, error) {
	iso := cell
	if order := c.seen.dates.order(); order != "" && !writtenTime.MatchString(cell) {
		if converted, err := isoDate(cell, order); err == nil {
			iso = converted
		}
	}

	found := writtenTime.FindStringSubmatch(iso)
	if found == nil {
		found = writtenTime.FindStringSubmatch(withoutMonthName(cell))
	}

	if len(found) == 0 || (found[1] == "") != (c.details.Format == clockFormat) {
		return cell, nil
	}

	const layout = time.DateOnly + " 15:04:05"
	written := cmp.Or(found[1], "2000-01-01") + " " + cmp.Or(found[2], "00:00") + cmp.Or(found[3], ":00")
	wall, err := time.Parse(layout, written)
	if err != nil {
		return cell, nil // the contract names the violation
	}

	if c.details.Format == dateFormat {
		if !wall.Equal(wall.Truncate(24 * time.Hour)) {
			return cell, nil
		}

		return found[1], nil
	}

	if _, err := time.Parse(time.RFC3339, cell); err == nil && len(found[2]) == len("15:04") {
		return cell, nil
	}

	if c.details.Format == clockFormat {
		return c.readClock(cell, wall, found[4]), nil
	}

	t, err := c.inZone(wall, found[4])
	if _, offset := t.Zone(); offset%60 != 0 { // PostgreSQL writes the local mean time of early years
		t = t.UTC()
	}

	return t.Format(time.RFC3339Nano), err
}

// withoutMonthName returns a date such as 31 Jan 2027 as YYYY-MM-DD, and other cells as they are.
func withoutMonthName(cell string) string {
	for _, layout := range []string{"2 Jan 2006", "2-Jan-2006", "Jan 2, 2006", "2 January 2006", "January 2, 2006"} {
		if date, err := time.Parse(layout, cell); err == nil {
			return date.Format(time.DateOnly)
		}
	}

	return cell
}

// readClock is readTime for a time of day. The offset of a zone other than UTC would depend on the date.
func (c *Column) readClock(cell string, wall time.Time, offset string) string {
	const layout = "15:04:05Z07:00"

	if _, err := time.Parse(layout, cell); err == nil || (offset == "" && c.zone != nil && c.zone != time.UTC) {
		return cell
	}

	t, err := c.inZone(wall, offset)
	if err != nil {
		return cell
	}

	return t.Format("15:04:05.999999999Z07:00")
}

// inZone returns the moment at which a clock with an offset, or else in the zone of the file, shows a time.
func (c *Column) inZone(wall time.Time, offset string) (time.Time, error) {
	zone := cmp.Or(c.zone, time.UTC)
	if strings.ContainsAny(offset, "+-") {
		digits := strings.ReplaceAll(offset, ":", "")
		parsed, err := time.ParseInLocation("-070000"[:len(digits)], digits, time.UTC)
		if err != nil {
			return wall, fmt.Errorf("has the offset %s, which does not exist; correct it", offset)
		}

		zone = parsed.Location()
	} else if offset != "" {
		zone = time.UTC
	}

	year, month, day := wall.Date()
	t := time.Date(year, month, day, wall.Hour(), wall.Minute(), wall.Second(), wall.Nanosecond(), zone)
	if t.Hour() != wall.Hour() || t.Minute() != wall.Minute() {
		return t, fmt.Errorf("is a time that the clocks in %s have skipped; correct it, or add its offset", zone)
	}

	return t, nil
}

// lacksZone reports whether a trimmed cell is a date or a time without an offset.
func lacksZone(cell string) bool {
	if len(cell) < len("1:00") || !isDigit(rune(cell[0])) || !strings.ContainsAny(cell, "-:") {
		return false
	}

	found := writtenTime.FindStringSubmatch(cell)

	return len(found) > 0 && found[4] == ""
}

// timeNote reports what the cells of a column of times leave open.
func (c *Column) timeNote() string {
	s := &c.seen
	if c.Kind == Text && s.dates.cells > 0 && (s.dates.order() == "" || s.dates.hasShortYears) {
		return s.dates.note(c.Name)
	}

	local := cmp.Or(s.withoutZone, s.dates.first)
	if c.details.Format == dateFormat || c.zone != nil || local.line == 0 {
		return ""
	}

	return fmt.Sprintf("column %q has times without an offset, such as %q in line %d, which are read as UTC; "+
		"if that is wrong, use --time-zone", c.Name, local.text, local.line)
}

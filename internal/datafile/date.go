package datafile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// writtenDate matches three numbers and an optional time of day. Two digits are a year only after slashes or in the form 31.01.27,
// since 1.2.10 is more likely a version.
var writtenDate = regexp.MustCompile(`^(\d\d?\. ?\d\d?\. ?\d{4}|\d\d\.\d\d\.\d\d|\d\d?/\d\d?/(?:\d{4}|\d\d)|\d\d?-\d\d?-\d{4}|` +
	`\d{4}[-/.]\d\d?[-/.]\d\d?)(?:(?:,? +|T)(\d\d?:.{2,12}))?$`)

var (
	errNoDate    = errors.New("is not a date; write it as YYYY-MM-DD")
	errShortYear = errors.New("has a year without a century; save the file with years of four digits")
)

func (k Kind) isDate() bool { return k == DayFirst || k == MonthFirst }

// isoDate returns a trimmed cell as YYYY-MM-DD, or as YYYY-MM-DDThh:mm:ss if it has a time. A leading year is followed by the month.
func isoDate(cell string, kind Kind) (string, error) {
	found := writtenDate.FindStringSubmatch(cell)
	if found == nil {
		return "", errNoDate
	}
	parts := strings.FieldsFunc(found[1], func(c rune) bool { return !isDigit(c) })
	year, month, day := parts[2], parts[1], parts[0]
	if len(parts[0]) == len("YYYY") {
		year, day = day, year
	} else if kind == MonthFirst {
		month, day = day, month
	}
	date, err := time.Parse("2006-1-2", fmt.Sprintf("%04s-%s-%s", year, month, day))
	switch {
	case err != nil:
		return "", fmt.Errorf("has the month %s and the day %s, which do not exist in the year %s; check the cell and the kind", month, day, year)
	case len(year) < len("YYYY"):
		return "", errShortYear
	case found[2] == "":
		return date.Format(time.DateOnly), nil
	}
	for _, layout := range clockLayouts {
		clock, err := time.Parse(layout, strings.ToUpper(strings.Join(strings.Fields(found[2]), " ")))
		if err == nil {
			return date.Format(time.DateOnly) + clock.Format("T15:04:05.999999999"), nil
		}
	}
	return "", errors.New("has a time that cannot be read; write it as 14:30 or 2:30 PM, without a zone")
}

// dateCensus describes the cells of a column that are dates in a form that does not sort.
type dateCensus struct {
	cells int
	// first is one of them. dayFirst and monthFirst are dates that can be read in only that way.
	first, dayFirst, monthFirst sighting
	hasShortYears               bool
	// mayBeMonthFirst reports whether a date has a form in which some countries begin with the month.
	mayBeMonthFirst bool
}

// observe counts a trimmed cell if it is such a date.
func (d *dateCensus) observe(line int, cell string) {
	if len(cell) < len("1/1/27") || !isDigit(rune(cell[0])) || allDigits(cell[:4]) && cell[4] == '-' {
		return
	}
	_, asDayFirst := isoDate(cell, DayFirst)
	if errors.Is(asDayFirst, errNoDate) {
		return
	}
	_, asMonthFirst := isoDate(cell, MonthFirst)
	fits := func(err error) bool { return err == nil || errors.Is(err, errShortYear) }
	switch {
	case !fits(asDayFirst) && !fits(asMonthFirst):
		return
	case !fits(asMonthFirst):
		d.dayFirst.see(line, cell)
	case !fits(asDayFirst):
		d.monthFirst.see(line, cell)
	}

	d.cells++
	d.mayBeMonthFirst = d.mayBeMonthFirst || strings.ContainsAny(cell[:len("31.")], "/-")
	d.first.see(line, cell)
	d.hasShortYears = d.hasShortYears || errors.Is(asDayFirst, errShortYear) || errors.Is(asMonthFirst, errShortYear)
}

// note reports that the dates of a column do not sort, and how to convert them. It names one kind only if the cells rule out the other.
func (d *dateCensus) note(column string) string {
	start := fmt.Sprintf("column %q is text, and dates such as %q in line %d do not sort; ", column, d.first.text, d.first.line)
	if d.dayFirst.line != 0 && d.monthFirst.line != 0 {
		return start + fmt.Sprintf("line %d has the day first and line %d the month, so write them as YYYY-MM-DD", d.dayFirst.line, d.monthFirst.line)
	}
	if d.hasShortYears {
		start += "save the file with years of four digits, and "
	}
	switch {
	case d.dayFirst.line != 0:
		return start + fmt.Sprintf("use --column '%s=:date-dmy'", column)
	case d.monthFirst.line != 0:
		return start + fmt.Sprintf("use --column '%s=:date-mdy'", column)
	}
	return start + fmt.Sprintf("use --column '%s=:date-dmy' or '%[1]s=:date-mdy'", column)
}

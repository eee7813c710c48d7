package datafile

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
)

// IsReformatted reports whether a cell is a stored value as a spreadsheet rewrites it when it opens and saves a file: 1067 for the text
// 01067, a number with fewer digits, or a date or a time in a local form. It is false if an option has set the kind.
func (c *Column) IsReformatted(cell string, stored canon.Value) bool {
	if _, marked := c.unmarked(cell); marked || c.Source == FromOption {
		return false
	}
	cell = trimmed(cell)
	was := trimmed(stored.Text)
	switch {
	case stored.Kind != canon.String && stored.Kind != canon.Number:
		return false
	case isBoolean(was):
		return strings.EqualFold(cell, was)
	case isISODate(stored):
		return slices.Contains(localDates(cell), was)
	case stored.Kind == canon.String && isRewrittenTime(cell, was):
		return true
	case !isNumeric(was) || strings.Contains(was, ","):
		return false
	}
	n, ok := c.spreadsheetNumber(cell)
	if !ok {
		return false
	}
	// A spreadsheet drops zeros at the end of a fraction, but adds none.
	addsZeros := strings.Contains(n, ".") && strings.HasSuffix(n, "0") && !strings.ContainsAny(n, "eE")
	return parseDecimal(n) == parseDecimal(was) && !addsZeros || isShortened(n, was)
}

// spreadsheetNumber returns a cell as a JSON number. Without --decimal, it accepts a decimal comma, but not 1,000, whose zeros
// a spreadsheet would have dropped from a fraction.
func (c *Column) spreadsheetNumber(cell string) (string, bool) {
	if c.decimal != "" {
		return number(cell, c.decimal)
	}
	n, ok := number(strings.Replace(cell, ",", ".", 1), "")
	mayBeThousands := (c.commas || n != cell) && isGrouped(n) && strings.HasSuffix(n, "0")
	return n, ok && !mayBeThousands
}

// decimal is a number in a form in which equal numbers are equal.
type decimal struct {
	negative bool
	// digits has no zeros at its ends, and exponent is the power of ten of its last digit.
	digits   string
	exponent int64
}

// parseDecimal parses digits with an optional sign, period and exponent.
func parseDecimal(n string) decimal {
	mantissa, power, _ := strings.Cut(strings.ToLower(n), "e")
	exponent, _ := strconv.ParseInt(power, 10, 62) // 0 if it is absent, and the nearest value if it is too large
	whole, fraction, _ := strings.Cut(strings.TrimLeft(mantissa, "+-"), ".")
	padded := strings.TrimLeft(whole+fraction, "0")
	digits := strings.TrimRight(padded, "0")
	if digits == "" {
		return decimal{}
	}
	return decimal{mantissa[0] == '-', digits, exponent - int64(len(fraction)) + int64(len(padded)-len(digits))}
}

var shortenedInteger = regexp.MustCompile(`^-?\d[.,]\d+E\+0?(1[1-9]|2\d)$`)

// isShortenedInteger reports whether a cell is spelled as spreadsheets save an integer of 12 or more digits.
func isShortenedInteger(cell string) bool {
	return strings.Contains(cell, "E+") && shortenedInteger.MatchString(cell)
}

// fewestDigits is the number of digits of a fraction that a spreadsheet saves at least, in its default format.
const fewestDigits = 9

// isShortened reports whether a number is a longer one with as many digits as spreadsheets keep or show.
func isShortened(short, long string) bool {
	kept, all := parseDecimal(short), parseDecimal(long)
	a, errShort := strconv.ParseFloat(short, 64)
	b, errLong := strconv.ParseFloat(long, 64)
	if errShort != nil || errLong != nil || len(kept.digits) >= len(all.digits) || len(kept.digits) > maxDigits {
		return false
	}
	roundsTo := func(digits int) bool { return parseDecimal(strconv.FormatFloat(b, 'e', digits-1, 64)) == kept }
	if mantissa, _, scientific := strings.Cut(strings.TrimPrefix(short, "-"), "E"); scientific && len(mantissa) >= len("1.00") {
		return roundsTo(len(mantissa)-1) || math.Abs(a-b) <= math.Abs(b)*1e-14
	}
	if len(all.digits) <= maxDigits {
		return false
	}
	for digits := fewestDigits; digits < maxDigits && all.exponent < 0; digits++ {
		if roundsTo(digits) {
			return true
		}
	}
	return math.Abs(a-b) <= math.Abs(b)*1e-14 // the digits after the fifteenth are rounded or cut
}

func isISODate(v canon.Value) bool {
	_, err := time.Parse(time.DateOnly, v.Text)
	return v.Kind == canon.String && err == nil
}

// dateLayouts are the forms in which spreadsheets save a date.
var dateLayouts = []string{"2.1.2006", "2.1.06", "1/2/2006", "1/2/06", "2/1/2006", "2/1/06", "2-1-2006", "2006/1/2"}

// localDates returns the dates that a cell in a local form can stand for, as YYYY-MM-DD.
func localDates(cell string) (dates []string) {
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, trimmed(cell)); err == nil {
			dates = append(dates, t.Format(time.DateOnly))
		}
	}
	return dates
}

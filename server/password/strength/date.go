package strength

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/trustelem/zxcvbn/match"
	"github.com/trustelem/zxcvbn/scoring"
)

// Lengths of dates, in bytes.
const (
	minDate          = len("1191")
	minSeparatedDate = len("1.1.91")
	maxDate          = len("31.12.1991")
)

// fieldWidths lists the widths of the first two fields of a date without separators, by the
// length of the date.
var fieldWidths = [maxDate + 1][][2]int{
	4: {{1, 1}, {2, 1}},
	5: {{1, 2}, {2, 1}},
	6: {{1, 1}, {2, 2}, {4, 1}},
	7: {{1, 2}, {2, 1}, {4, 1}, {4, 2}},
	8: {{2, 2}, {4, 2}},
}

// dates finds the dates that are not part of a longer date. As in zxcvbn, a date may contain
// digits of any script and may end with a line feed.
func dates(password string) []*match.Match {
	var found []*match.Match
	covered := 0 // the end of the last date
	for start := range password {
		for end := min(start+maxDate, len(password)); end >= start+minDate && end > covered; end-- {
			token := password[start:end]
			year, separator := separatedDate(token)
			if year == 0 {
				year = compactDate(token)
			}
			if year != 0 {
				m := newMatch("date", password, start, end)
				m.Year, m.Separator = year, separator
				found = append(found, m)
				covered = end
			}
		}
	}
	return found
}

// compactDate returns the year of a date such as "311291", or 0 if the token is not one. Of
// several possible years, it returns the closest to the current one.
func compactDate(token string) int {
	if !isDigits(strings.TrimSuffix(token, "\n"), 4, 8) {
		return 0
	}
	var years []int
	for _, widths := range fieldWidths[len(token)] {
		second, third := widths[0], widths[0]+widths[1]
		if year := yearOf(token[:second], token[second:third], token[third:]); year != 0 {
			years = append(years, year)
		}
	}
	if len(years) == 0 {
		return 0
	}
	return slices.MinFunc(years, func(a, b int) int {
		return abs(a-scoring.ReferenceYear) - abs(b-scoring.ReferenceYear)
	})
}

// separatedDate returns the year and the separator of a date such as "31.12.91". The year is 0
// if the token is not one.
func separatedDate(token string) (int, string) {
	text := strings.TrimSuffix(token, "\n")
	char, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(text, unicode.IsDigit))
	if len(token) < minSeparatedDate || !isSeparator(char) {
		return 0, ""
	}
	separator := string(char)
	fields := strings.Split(text, separator)
	if len(fields) != 3 || !isDigits(fields[0], 1, 4) || !isDigits(fields[1], 1, 2) || !isDigits(fields[2], 1, 4) {
		return 0, ""
	}
	return yearOf(fields[0], fields[1], fields[2]), separator
}

// yearOf returns the year of a date with three fields, or 0 if they are not a date. The year is
// the last field if possible, and otherwise the first.
func yearOf(firstField, middleField, lastField string) int {
	first, middle, last := number(firstField), number(middleField), number(lastField)
	switch {
	case middle == 0 || first == 0 && last == 0:
		return 0
	case isDayAndMonth(first, middle):
		return fullYear(last)
	case isDayAndMonth(middle, last):
		return fullYear(first)
	}
	return 0
}

// fullYear returns a year with four digits, or 0 if n is not a plausible year.
func fullYear(n int) int {
	switch {
	case n <= 50:
		return 2000 + n
	case n <= 99:
		return 1900 + n
	case n >= 1000 && n <= 2050:
		return n
	}
	return 0
}

// number returns the value of a field, or 0 if it contains anything but ASCII digits.
func number(field string) int {
	n, err := strconv.Atoi(field)
	if err != nil {
		return 0
	}
	return n
}

// isDayAndMonth reports whether two numbers can be a day and a month, in either order.
func isDayAndMonth(a, b int) bool { return max(a, b) <= 31 && min(a, b) <= 12 }

func isSeparator(char rune) bool { return unicode.IsSpace(char) || strings.ContainsRune(`-./\_`, char) }

// isDigits reports whether a text consists of digits, and their number is within the limits.
func isDigits(text string, least, most int) bool {
	count := utf8.RuneCountInString(text)
	return count >= least && count <= most && strings.TrimLeftFunc(text, unicode.IsDigit) == ""
}

package datafile

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// numberFormat is the part of the format of a cell that changes the meaning of its number. Currencies, percent signs
// and the number of decimals only change how it is shown.
type numberFormat struct {
	hasDate, hasClock bool
	// isElapsed reports whether the hours go beyond 24.
	isElapsed bool
	// isOfPandas reports whether it is the format that pandas gives to both times and dates.
	isOfPandas bool
	// digits is the length to which integers are padded with zeros, as postal codes are.
	digits int
}

// builtInFormat returns a format that a workbook names only by its number (ECMA-376, part 1, 18.8.30).
func builtInFormat(id int) numberFormat {
	switch {
	case id == 22:
		return numberFormat{hasDate: true, hasClock: true}
	case id == 46:
		return numberFormat{hasClock: true, isElapsed: true}
	case id >= 18 && id <= 21, id == 32, id == 33, id == 45, id == 47:
		return numberFormat{hasClock: true}
	case id >= 14 && id <= 17, id >= 27 && id <= 36, id >= 50 && id <= 58:
		return numberFormat{hasDate: true}
	}

	return numberFormat{}
}

var (
	// formatLiteral matches the parts of a format that are not placeholders: texts, escapes, colors and locales.
	formatLiteral = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*\]|general|am/pm|a/p`)
	elapsedTime   = regexp.MustCompile(`\[(h+|m+|s+)\]`)
)

// maxFormat is the length of a format in spreadsheets.
const maxFormat = 255

func parseFormat(code string) numberFormat {
	lower := strings.ToLower(cut(code, maxFormat))
	placeholders, _, _ := strings.Cut(formatLiteral.ReplaceAllString(lower, ""), ";")

	f := numberFormat{isElapsed: elapsedTime.MatchString(lower), isOfPandas: code == "YYYY-MM-DD HH:MM:SS"}
	f.hasClock = f.isElapsed || strings.ContainsAny(placeholders, "hs")
	f.hasDate = strings.ContainsAny(placeholders, "yd") || (!f.hasClock && strings.Contains(placeholders, "m"))
	if strings.Trim(placeholders, "0") == "" {
		f.digits = len(placeholders)
	}

	return f
}

// numberFormats returns the format of each style.
func numberFormats(book *excelize.File) []numberFormat {
	if book.Styles.CellXfs == nil {
		return nil
	}

	custom := map[int]numberFormat{}
	if list := book.Styles.NumFmts; list != nil {
		for _, format := range list.NumFmt {
			custom[format.NumFmtID] = parseFormat(format.FormatCode)
		}
	}

	formats := make([]numberFormat, len(book.Styles.CellXfs.Xf))
	for i, style := range book.Styles.CellXfs.Xf {
		if style.NumFmtID == nil {
			continue
		}

		format, isCustom := custom[*style.NumFmtID]
		if !isCustom {
			format = builtInFormat(*style.NumFmtID)
		}

		formats[i] = format
	}

	return formats
}

// dateSystem converts the numbers of days in a workbook to times.
type dateSystem struct {
	epoch time.Time
	// hasLeapDay reports whether the days count February 29, 1900, which Excel has and the calendar has not.
	hasLeapDay bool
}

func dateSystemOf(book *excelize.File) dateSystem {
	if properties := book.WorkBook.WorkbookPr; properties != nil && properties.Date1904 {
		return dateSystem{epoch: time.Date(1904, time.January, 1, 0, 0, 0, 0, time.UTC)}
	}

	version := book.WorkBook.FileVersion
	isOfLibreOffice := version != nil && version.AppName == "Calc"

	return dateSystem{epoch: time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC), hasLeapDay: !isOfLibreOffice}
}

// spell returns a number of days as PostgreSQL and pandas write a time without a zone, to the millisecond.
func (d dateSystem) spell(days float64, format numberFormat) (string, bool) {
	const (
		day      = 24 * 60 * 60 * 1000
		leapDay  = 60
		mostDays = 3_000_000
	)

	if math.Abs(days) > mostDays {
		return "", false
	}

	millis := int64(math.Round(days * day))
	if format.isElapsed || (!format.hasDate && millis < day) {
		sign := ""
		if millis < 0 {
			sign = "-"
			millis = -millis
		}

		return fmt.Sprintf("%s%02d:%s", sign, millis/(day/24), time.UnixMilli(millis).UTC().Format("04:05.999")), true
	}

	if d.hasLeapDay && days >= 1 && days < leapDay {
		millis += day
	}

	t := time.UnixMilli(d.epoch.UnixMilli() + millis).UTC()
	layout := time.DateTime + ".999"
	if !format.hasClock && millis%day == 0 {
		layout = time.DateOnly
	}

	return t.Format(layout), t.Year() >= 1 && t.Year() <= 9999
}

// spellNumber returns the number of a cell without the errors of binary fractions. It reports whether the number is
// too long for a spreadsheet to keep, and short enough to be an ID.
func spellNumber(stored string, n float64) (text string, isRounded bool) {
	const (
		// A number that has at most this many digits when it is rounded to 15 was the result of a calculation.
		calculatedDigits = 12
		longID, longest  = 1e15, 1e21
	)

	size := math.Abs(n)
	if allDigits(strings.TrimPrefix(stored, "-")) && size < longest {
		isFloat := size >= 1<<53 && stored == strconv.FormatFloat(n, 'f', 0, 64) // pandas converts integers to these

		return stored, isFloat || (size >= longID && len(parseDecimal(stored).digits) <= maxDigits)
	}

	rounded := strconv.FormatFloat(n, 'e', maxDigits-1, 64)
	if size < longID && len(parseDecimal(rounded).digits) <= calculatedDigits {
		n, _ = strconv.ParseFloat(rounded, 64) // it was just formatted
	}

	if size >= longest || (size < 1e-6 && size != 0) {
		return strconv.FormatFloat(n, 'e', -1, 64), false
	}

	return strconv.FormatFloat(n, 'f', -1, 64), size >= longID
}

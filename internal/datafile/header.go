package datafile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// The separator and the header are found in the first rows, at most this many and this large.
const (
	sampleRows  = 50
	sampleBytes = 1 << 20
)

// sample is the first rows of a file, as one separator splits them.
type sample struct {
	separator byte
	rows      []row
	// err is the error that ended the sample.
	err error
}

// sample returns the first rows from a line on.
func (t *text) sample(separator byte, from int) sample {
	s := sample{separator: separator}
	l, err := t.open()
	if err != nil {
		return sample{err: err}
	}
	l.limits.Record, l.limits.Columns = maxRecord, maxColumns // or lower limits could select another separator
	r := &rowReader{lines: l, separator: separator}
	r.seek(from)
	for size := 0; len(s.rows) < sampleRows && size < sampleBytes; size += len(r.text) + 16*len(r.ends) {
		x, err := r.read()
		if err != nil {
			s.err = err
			break
		}
		s.rows = append(s.rows, x)
	}
	return s
}

// seek skips the text before a line.
func (l *lines) seek(line int) {
	for ok := true; ok && l.line() < line; {
		_, ok = l.next()
	}
	if l.last == '\r' {
		l.skip("\n")
	}
}

// score rates a separator by the number of rows that it splits. It gets a bonus if it splits all rows below a title.
func (s sample) score() int {
	splits := func(x row) bool { return len(x.cells) > 1 }
	n := count(s.rows, splits)
	if n > len(s.rows)/2 && n == len(s.rows)-slices.IndexFunc(s.rows, splits) && (s.err == nil || errors.Is(s.err, io.EOF)) {
		return n + sampleRows
	}
	return n
}

func count(rows []row, counts func(row) bool) (n int) {
	for _, x := range rows {
		if counts(x) {
			n++
		}
	}
	return n
}

var separatorLine = regexp.MustCompile(`^"?(?i:sep)=([^"\r\n])"?[,;\t]*[\r\n]`)

// findHeader returns the separator and the header of a table.
func (f *File) findHeader() (byte, row, error) {
	if f.text.sheet != nil {
		header, err := f.findSheetHeader()
		return 0, header, err
	}

	l, err := f.text.open()
	if err != nil {
		return 0, row{}, err
	}
	// In a tie the first one wins: commas are the most likely to be part of a text.
	candidates, from := "\t;,", f.options.HeaderLine
	start, _ := l.Peek(1024) // a file may be shorter
	if m := separatorLine.FindSubmatch(start); len(m) > 1 && len(m[1]) == 1 {
		candidates, from = string(m[1]), max(from, 2)
	} else if given := f.options.Separator; given == "tab" || given == `\t` {
		candidates = "\t"
	} else if len(given) > 1 || strings.ContainsAny(given, "\"\r\n\x00") {
		return 0, row{}, errors.New("--separator must be one ASCII character such as ';', or tab")
	} else if given != "" {
		candidates = given
	}
	var best sample
	var tooWide error
	for _, separator := range []byte(candidates) {
		s := f.text.sample(separator, from)
		if errors.Is(s.err, errLargeRow) && len(s.rows) == 0 {
			tooWide = s.err
		}
		if best.score() == 0 && s.score() == 0 && len(s.rows) >= len(best.rows) || s.score() > best.score() {
			best = s
		}
	}
	if tooWide != nil && best.score() == 0 { // it would be read as one column
		return 0, row{}, tooWide
	}
	if len(best.rows) == 0 {
		if errors.Is(best.err, io.EOF) {
			return 0, row{}, errors.New("has no header and no rows; check the file")
		}
		return 0, row{}, best.err
	}

	if f.options.HeaderLine == 0 {
		if err := checkFormat(best.rows, withoutTitle(best.rows)[0]); err != nil {
			return 0, row{}, err
		}
	}

	header, err := f.chooseHeader(best.rows)

	return best.separator, header, err
}

// chooseHeader returns the header among the first rows of a table.
func (f *File) chooseHeader(first []row) (row, error) {
	if f.options.HeaderLine != 0 {
		return first[0], nil
	}

	rows := withoutTitle(first)
	if len(rows) < len(first) {
		f.notef("skipped the title above the header in line %d; if that is wrong, use --header-line", rows[0].line)
	} else if mayBeTitle(rows) {
		f.notef("line %d is read as the header; if it is a title, use --header-line %d", rows[0].line, rows[1].line)
	}

	return rows[0], checkHeader(rows[0], rows[1:])
}

// withoutTitle skips rows with one value above a header, if a blank row or separators set them apart from a table of one column.
func withoutTitle(rows []row) []row {
	several := func(x row) bool { return x.values > 1 }
	at := slices.IndexFunc(rows, several)
	if at <= 0 || !rows[at].couldBeHeader() || !continues(rows[at], rows[at+1:]) || !slices.ContainsFunc(rows[at+1:], several) {
		return rows
	}
	if padded := len(rows[0].cells) >= rows[at].width; rows[at].gap || padded && at == 1 || strings.HasPrefix(rows[at-1].cells[0], "#") {
		return rows[at:]
	}
	return rows
}

// mayBeTitle reports whether the second row would be as good a header as the first.
func mayBeTitle(rows []row) bool {
	return len(rows) > 2 && rows[1].couldBeHeader() &&
		(rows[0].values == 1 || rows[1].gap && !rows[2].gap || !rows[0].couldBeHeader() || strings.HasSuffix(rows[0].cells[0], ":"))
}

// couldBeHeader reports whether no cell of a row looks like data.
func (x row) couldBeHeader() bool {
	return !slices.ContainsFunc(x.cells, func(cell string) bool { return shape(cell) != "" })
}

// word matches a name, and absent the words that stand for a missing value.
var word, absent = regexp.MustCompile(`^\pL`), regexp.MustCompile(`(?i)^(n/?a|nan|null|nil|none|unknown|tbd|true|false)$`)

// names reports whether a row could be the header of rows, and has a word above a column of numbers, dates or addresses.
func (x row) names(rows []row) bool {
	for i, cell := range x.cells {
		shaped := count(rows, func(y row) bool { return i < len(y.cells) && shape(y.cells[i]) != "" })
		if cell = trimmed(cell); shaped == len(rows) && word.MatchString(cell) && !absent.MatchString(cell) {
			return x.couldBeHeader()
		}
	}
	return false
}

// continues reports whether at least half of the rows have as many cells as a header has names.
func continues(header row, rows []row) bool {
	return len(rows) > 0 && 2*count(rows, func(x row) bool { return len(x.cells) >= header.width }) >= len(rows)
}

var (
	year    = regexp.MustCompile(`^(19|20)\d\d$`)
	date    = regexp.MustCompile(`^\d{1,4}[-./]\d\d?[-./]\d{1,4}\b`)
	address = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[^@\s]+@[^@\s]+\.\pL+$`)
	})
)

// shape returns the sort of data that a cell looks like; empty if it could be the name of a column.
func shape(cell string) string {
	switch cell = trimmed(cell); {
	case isNumeric(cell) && !year.MatchString(cell):
		return "a number"
	case date.MatchString(cell):
		return "a date"
	case address().MatchString(cell):
		return "an address"
	}
	return ""
}

// checkHeader returns an error if the first row may be a title or data.
func checkHeader(header row, rows []row) error {
	if len(rows) == 0 {
		return nil
	}
	wider := func(x row) bool { return x.width > header.width }
	at := slices.IndexFunc(rows, wider)
	switch n := count(rows, wider); {
	case n > 1 && n > len(rows)/2:
	case at >= 0 && rows[at].couldBeHeader() && continues(rows[at], rows[at+1:]) && (at == 0 || rows[at].gap || header.values == 1):
	case at == 0 && n > 1 && header.values == 1 && rows[0].couldBeHeader():
	case rows[0].gap && rows[0].couldBeHeader() && len(rows) > 1 && !rows[1].gap && count(rows[1:], row.couldBeHeader) == 0,
		len(rows) > 2 && rows[0].values >= header.values && rows[0].names(rows[1:]):
		at = 0
	default:
		for i, name := range header.cells[:min(len(header.cells), len(rows[0].cells))] {
			if s := shape(name); s != "" && s == shape(rows[0].cells[i]) {
				return fmt.Errorf("line %d: looks like data, because column %d is %s; add a header with the names of the columns, or confirm this one with --header-line %[1]d",
					header.line, i+1, s)
			}
		}
		return nil
	}
	return fmt.Errorf("line %d: looks like a title, because it does not match the rows from line %d on; name the line of the header with --header-line, or check the separator",
		header.line, rows[at].line)
}

var (
	jsonLine  = regexp.MustCompile(`^\s*(\[?\s*\{\s*"[^"]*"\s*:|(\[|\{|\[\{)\s*$)`)
	otherForm = regexp.MustCompile(`^<[?!\pL]|^---$|^- \S+: |\||\S   +\S`)
)

// checkFormat returns an error for text in other formats, which would be read as a table with meaningless columns.
func checkFormat(rows []row, header row) error {
	if at := slices.IndexFunc(rows, func(x row) bool { return !x.quoted && jsonLine.MatchString(x.cells[0]) }); at > 0 && header.line <= rows[at].line {
		return fmt.Errorf("line %d: is not JSON, but line %d is; remove the text above the JSON, or use --header-line %[1]d if this is CSV", rows[0].line, rows[at].line)
	}
	if len(header.cells) == 1 && otherForm.MatchString(header.cells[0]) {
		return fmt.Errorf("line %d: has no comma, semicolon or tab; save the file as CSV or JSON, or use --separator, or --header-line %[1]d for one column", header.line)
	}
	whole := func(x row) bool { return x.quoted && x.width == 1 && strings.ContainsAny(x.cells[0], ",;\t") }
	if len(rows) > 1 && count(rows, whole) == len(rows) {
		return fmt.Errorf("line %d: each row is one quoted cell with separators in it; split it into columns and save it again, or use --header-line %[1]d for one column", header.line)
	}
	return nil
}

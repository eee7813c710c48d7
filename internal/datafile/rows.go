package datafile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
)

// row is a row of a table that is not blank.
type row struct {
	line  int
	cells []string
	// values is the number of cells that are not blank, and width the position of the last of them.
	values, width int
	// gap reports whether a blank row precedes it, and quoted whether its first cell is in quotes.
	gap, quoted bool
	// allQuoted reports whether each cell of a CSV file's row is in quotes.
	allQuoted bool
	// isText reports for each cell whether it is in quotes, or in a workbook has the type text. In a CSV file, it is
	// valid until the next row is read.
	isText []bool
	// faults are the reasons why cells of a workbook have no value, by their index.
	faults map[int]error
	// size is the length of the cells of a workbook.
	size int
}

// rowSource returns the rows of a table that are not blank, and then io.EOF.
type rowSource interface{ read() (row, error) }

// rowReader splits a text into cells. Unlike encoding/csv, it accepts CR as a line end, and accepts a quote inside an unquoted cell
// without also accepting a quoted cell that never ends.
type rowReader struct {
	*lines
	separator byte
	// trim removes the spaces around unquoted cells.
	trim bool
	// endsInCR reports whether the last row ended in CR alone.
	endsInCR bool
	text     []byte
	ends     []int
	isQuoted []bool
	// keepsCRLF leaves the line breaks in cells as they are, and sawCRLF reports whether one of them was CRLF.
	keepsCRLF, sawCRLF bool
	// count is the number of rows so far, with the blank ones.
	count int
}

// maxSkipped is the number of rows that may exceed Limits.Rows if they are blank or repeat the header. A spreadsheet may save that many.
const maxSkipped = 1 << 20

// read returns the next row that is not blank, or io.EOF.
func (r *rowReader) read() (row, error) {
	for gap := false; ; gap = true {
		r.skip(byteOrderMark) // files were concatenated
		first, _ := r.Peek(1) // cell reports the error
		x := row{line: r.line(), gap: gap, quoted: string(first) == `"`}
		r.count++
		if r.count-maxSkipped > r.limits.Rows {
			return x, fmt.Errorf("line %d: more than a million rows are blank or repeat the header; remove them", x.line)
		}

		r.text = r.text[:0]
		r.ends = r.ends[:0]
		r.isQuoted = r.isQuoted[:0]
		end := r.separator
		for end == r.separator {
			r.isQuoted = append(r.isQuoted, false)

			var err error
			if end, err = r.cell(x.line); err != nil {
				return x, err
			}
			r.ends = append(r.ends, len(r.text))
		}
		r.endsInCR = end == '\r' && !r.skip("\n")
		if r.err != nil {
			return x, r.err
		}
		text, from := string(r.text), 0
		x.cells = make([]string, len(r.ends))
		x.isText = r.isQuoted
		x.allQuoted = !slices.Contains(r.isQuoted, false)
		for i, to := range r.ends {
			x.cells[i], from = text[from:to], to
			if trimmed(x.cells[i]) != "" {
				x.values, x.width = x.values+1, i+1
			}
		}
		if x.values > 0 {
			return x, nil
		}
		if end == 0 {
			return x, io.EOF
		}
	}
}

// maxColumns is the number of columns that spreadsheets have.
const maxColumns = 16384

// cell appends the next cell to the text, and returns the byte that ends it; 0 at the end of the file.
func (r *rowReader) cell(line int) (byte, error) {
	start, opening := len(r.text), true
	for len(r.text) <= r.limits.Record && len(r.ends) < r.limits.Columns {
		b, _ := r.next()
		switch {
		case r.endsCell(b):
			if r.trim {
				r.text = append(r.text[:start], bytes.Trim(r.text[start:], " ")...)
			}
			return b, nil
		case b == '"' && opening:
			r.text = r.text[:start]
			r.isQuoted[len(r.ends)] = true

			return r.quoted()
		}
		r.text, opening = append(r.text, b), opening && b == ' '
	}
	return 0, r.limits.largeRow(line)
}

var errLargeRow = errors.New("check that this is a CSV file")

// largeRow returns the error for a row above the limits.
func (l Limits) largeRow(line int) error {
	return fmt.Errorf("line %d: the row has more than %d columns or %d MiB; %w", line, l.Columns, l.Record>>20, errLargeRow)
}

func (r *rowReader) endsCell(b byte) bool {
	return b == r.separator || b == '\n' || b == '\r' || b == 0
}

// quoted is cell after an opening quote. Line breaks become LF, so that the line ends of the file do not change the data.
func (r *rowReader) quoted() (byte, error) {
	const fix = `write a quote inside a quoted cell twice, as in "5"" disk"`
	line := r.line()
	for b, ok := r.next(); b != '"' || r.skip(`"`); b, ok = r.next() {
		if len(r.text) > r.limits.Record {
			return 0, fmt.Errorf("line %d: a quote is opened and never closed within %d MiB; close it, and %s", line, r.limits.Record>>20, fix)
		}
		if !ok {
			return 0, fmt.Errorf("line %d: a quote is opened and never closed; close it, and %s", line, fix)
		}

		if b == '\r' && !r.keepsCRLF && (r.skip("\n") || r.endsInCR) {
			b = '\n'
			r.sawCRLF = true
		}

		r.text = append(r.text, b)
	}
	for {
		switch b, _ := r.next(); {
		case r.endsCell(b):
			return b, nil
		case b != ' ' && b != endOfFile:
			return 0, fmt.Errorf("line %d: a quoted cell continues after its closing quote in line %d; %s, or check the separator", line, r.line(), fix)
		}
	}
}

// endOfFile is the character with which DOS programs end a text.
const endOfFile = 0x1A

// trimmed returns a text without the spaces and invisible characters around it.
func trimmed(text string) string {
	return strings.TrimFunc(text, func(c rune) bool { return unicode.IsSpace(c) || c == '\uFEFF' || c == '\u200B' || c == endOfFile })
}

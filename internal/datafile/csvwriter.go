package datafile

import (
	"bufio"
	"io"
	"regexp"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

var numeric = regexp.MustCompile(`^[-+]?(\d+([.,]\d{3})*([.,]\d*)?|[.,]\d+)([eE][-+]?\d+)?$`)

// isNumeric reports whether a spreadsheet reads a text as a number, with either decimal separator.
func isNumeric(text string) bool {
	return text != "" && strings.IndexByte("0123456789+-.,", text[0]) >= 0 && numeric.MatchString(text)
}

// needsMark reports whether a spreadsheet would read a text as a formula, a number or a boolean, or remove its first character.
// It also reports the text that an import would read as null.
func needsMark(text string) bool {
	if text == mysqlNull {
		return true
	}

	bare := trimmed(text)

	return text != "" && (strings.IndexByte("=+-@'\t\r\n", text[0]) >= 0 || isNumeric(bare) || isBoolean(bare))
}

// unmark returns a cell without the apostrophe that CSVWriter puts before a text, and reports whether it had one.
func unmark(cell string) (string, bool) {
	if text, ok := strings.CutPrefix(cell, "'"); ok && needsMark(text) {
		return text, true
	}
	return cell, false
}

// CSVWriter writes RFC 4180 in UTF-8 with a byte-order mark. It marks texts with an apostrophe where a spreadsheet would not read them as text.
type CSVWriter struct {
	out *bufio.Writer
	raw bool
	row []byte
}

// NewCSVWriter writes the header. With raw it marks no texts.
func NewCSVWriter(out io.Writer, names []string, raw bool) (*CSVWriter, error) {
	w := &CSVWriter{out: bufio.NewWriterSize(out, bufferSize), raw: raw, row: []byte(byteOrderMark)}
	header := make([]canon.Value, len(names))
	for i, name := range names {
		header[i] = canon.Value{Kind: canon.String, Text: name}
	}
	err := w.Write(header)
	return w, err
}

// ContinueCSV returns a writer for further rows of a table.
func ContinueCSV(out io.Writer) *CSVWriter {
	return &CSVWriter{out: bufio.NewWriterSize(out, bufferSize)}
}

// Write writes a row. Null is an empty cell, and lists and objects are JSON.
func (w *CSVWriter) Write(cells []canon.Value) error {
	for i, v := range cells {
		if i > 0 {
			w.row = append(w.row, ',')
		}
		text := v.Text
		switch {
		case v.Kind == canon.String && !w.raw && needsMark(text):
			text = "'" + text
		case v.Kind == canon.Bool || v.Kind == canon.Array || v.Kind == canon.Object:
			text = string(v.Append(nil))
		}
		// A spreadsheet may also split at semicolons and tabs, and a formula could follow them. Readers skip an empty line.
		if strings.ContainsAny(text, ",;\t\"\r\n") || text != trimmed(text) || text == "" && len(cells) == 1 {
			text = `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
		}
		w.row = append(w.row, text...)
	}
	_, err := w.out.Write(append(w.row, "\r\n"...))
	w.row = w.row[:0]
	return err
}

// Close writes the buffered rows.
func (w *CSVWriter) Close() error { return w.out.Flush() }

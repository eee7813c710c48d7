// Package datafile reads CSV, XLSX, JSON, JSON Lines and packages of versions as people and spreadsheets save them,
// and writes CSV and packages. It keeps one record in memory at a time, or the sheet of a workbook.
package datafile

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

// Formats of a file. The sheet of a workbook is a table like CSV.
const (
	CSV     = "csv"
	JSON    = "json"
	Package = "package"
)

// maxRecord is the size in bytes at which a row or a JSON value is refused, so that an open quote cannot fill the memory.
const maxRecord = 16 << 20

// Limits bound the memory and the time of a reader.
type Limits struct {
	// Record is the size in bytes of a row or a JSON value, a multiple of 1 MiB.
	Record int
	// Columns is the number of cells in a row, and Rows the number of records.
	Columns, Rows int
	// Unpacked is the size in bytes of the parts of a workbook, and of the cells in its sheet.
	Unpacked int
	// Reserve, if set, returns when the reader of a workbook may hold a number of bytes in total.
	Reserve func(bytes int) error
}

var highestLimits = Limits{Record: maxRecord, Columns: maxColumns, Rows: math.MaxInt, Unpacked: 256 << 20}

// ErrTooManyRows is returned for a file with more records than Limits.Rows.
var ErrTooManyRows = errors.New("has too many rows")

// Options state what the content of a file does not determine. They are flags of weir import, and errors name them so.
type Options struct {
	Encoding, Separator, Decimal string
	// HeaderLine is the line of the header; 0 detects it.
	HeaderLine int
	// Columns have the form NAME=PATH:KIND.
	Columns []string
	// Raw keeps the apostrophes that mark texts, and NoVerify ignores the checksums of a package.
	Raw, NoVerify bool
	// Sheet is the name or the position of a sheet in a workbook.
	Sheet string
	// TimeZone is the zone of the times without an offset that a contract requires to have one.
	TimeZone string
}

// Record is a row of a table, a JSON object, or a version in a package.
type Record struct {
	Line int
	// Data is a canonical JSON object.
	Data []byte
	// Err is the reason why the record cannot be imported. It does not affect other records.
	Err error

	// The other fields are set only in packages. The versions of an object follow each other, oldest first.
	ID, Type, Reason string
	Deleted          bool
	// Parent is set for a file, which follows the versions of this object.
	Parent string
}

// File is a file that was parsed completely.
type File struct {
	Format, Encoding string
	// Digest is the SHA-256 of the uncompressed content.
	Digest [32]byte
	// Count is the number of records, and Files the number of files among them.
	Count, Files int
	// History reports whether a package has earlier versions or deleted objects.
	History bool
	// Types are the types of the objects in a package.
	Types []string
	// Columns are the named columns of a table.
	Columns []*Column
	// Sheets are the sheets of a workbook, and Sheet is the one that was read.
	Sheets []string
	Sheet  string

	options Options
	text    *text
	table   *table
	notes   []string
	// reshape changes the data of JSON objects; nil if they stay as they are.
	reshape func(canon.Value) canon.Value
	// edits is set by Edit.
	edits map[int][]func(canon.Value) canon.Value
}

// Scan parses a whole file. The error states the line, the cause and the fix.
func Scan(content *io.SectionReader, o Options) (*File, error) {
	return ScanWithin(content, o, highestLimits)
}

// ScanWithin is Scan with lower limits.
func ScanWithin(content *io.SectionReader, o Options, limits Limits) (*File, error) {
	f := &File{options: o, text: &text{content: content, limits: limits}}
	if f.text.isWorkbook() {
		err := f.scanWorkbook()
		return f, err
	}

	if err := f.detectEncoding(); err != nil {
		return nil, err
	}

	if o.Sheet != "" {
		return nil, errors.New("--sheet applies only to an XLSX workbook, and this is a text; omit it")
	}

	r, err := f.text.open()
	if err != nil {
		return nil, err
	}

	switch {
	case !startsJSON(r) || o.HeaderLine != 0:
		f.Format = CSV
		err = f.scanTable()
	case f.text.guess != nil:
		err = fmt.Errorf("line %d: JSON must be UTF-8; save the file so, or name its encoding with --encoding", f.text.guess.line)
	case len(o.Columns) > 0 || o.Decimal != "" || o.Separator != "":
		err = errors.New("--column, --decimal and --separator apply only to CSV, and this is JSON; omit them")
	default:
		f.Format = JSON
		err = f.scanJSON()
	}
	return f, err
}

// Each calls fn with each record, until it returns an error.
func (f *File) Each(fn func(Record) error) error {
	if f.Format == CSV {
		return f.table.each(f.text, func(record Record) error { return fn(f.edited(record)) })
	}

	r, err := f.text.open()
	if err != nil {
		return err
	}

	emit := func(record Record) error {
		if f.reshape != nil && record.Err == nil {
			data, _ := canon.Parse(record.Data) // it is canonical
			record.Data = f.reshape(data).Append(nil)
		}

		return fn(record)
	}

	return (&document{options: f.options, emit: emit}).read(r)
}

// Reshape makes Each pass the objects of a JSON file through a function.
func (f *File) Reshape(fn func(canon.Value) canon.Value) { f.reshape = fn }

// Edit makes Each pass the row in a line of a table through a function.
func (f *File) Edit(line int, fn func(canon.Value) canon.Value) {
	if f.edits == nil {
		f.edits = map[int][]func(canon.Value) canon.Value{}
	}

	f.edits[line] = append(f.edits[line], fn)
}

func (f *File) edited(record Record) Record {
	edits := f.edits[record.Line]
	if edits == nil || record.Err != nil {
		return record
	}

	data, _ := canon.Parse(record.Data) // it is canonical
	for _, edit := range edits {
		data = edit(data)
	}

	record.Data = data.Append(nil)

	return record
}

// Notes returns what was guessed or skipped, for the user to check.
func (f *File) Notes() []string {
	notes := f.notes
	for _, c := range f.Columns {
		if note := c.Note(); note != "" {
			notes = append(notes, note)
		}
	}
	return notes
}

// countRecord counts a record of the first pass.
func (f *File) countRecord() error {
	f.Count++
	if f.Count > f.text.limits.Rows {
		return ErrTooManyRows
	}
	return nil
}

func (f *File) notef(format string, args ...any) {
	f.notes = append(f.notes, fmt.Sprintf(format, args...))
}

// lines reads a text and counts its lines, which end in LF, CRLF or CR.
type lines struct {
	*bufio.Reader
	limits Limits
	// ended is the number of line ends that were read.
	ended int
	last  byte
	// err is the first error other than the end of the text.
	err error
}

// next returns the next byte, or false at the end.
func (l *lines) next() (byte, bool) {
	b, err := l.ReadByte()
	if err != nil {
		l.fail(err)
		return 0, false
	}
	if b == '\r' || b == '\n' && l.last != '\r' {
		l.ended++
	}
	l.last = b
	return b, true
}

// skip reads a prefix if the text continues with it.
func (l *lines) skip(prefix string) bool {
	ahead, err := l.Peek(len(prefix))
	if string(ahead) != prefix {
		l.fail(err)
		return false
	}
	for range len(prefix) {
		l.next()
	}
	return true
}

func (l *lines) fail(err error) {
	if !errors.Is(err, io.EOF) {
		l.err = cmp.Or(l.err, err)
	}
}

// line returns the number of the line of the next byte.
func (l *lines) line() int { return l.ended + 1 }

// cut returns at most n bytes of a text, without a partial character.
func cut(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n]
}

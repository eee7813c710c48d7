package datafile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// Row is a row of a table whose cells are not converted yet, so that they can be compared with stored values.
type Row struct {
	Line int
	// Err is the reason why the row cannot be used.
	Err error
	row
}

// Has reports whether the row has a cell, even an empty one, for a column.
func (r Row) Has(c *Column) bool { return c.position < len(r.cells) }

// Cell returns the cell of a column before it is converted.
func (r Row) Cell(c *Column) string {
	if !r.Has(c) {
		return ""
	}
	return c.cellOf(r.row)
}

// HasLineBreak reports whether a cell of the row has several lines.
func (r Row) HasLineBreak() bool {
	return slices.ContainsFunc(r.cells, func(cell string) bool { return strings.Contains(cell, "\n") })
}

// DataOf returns the data of the current row of EachRow; nil if it has an error.
func (f *File) DataOf(r Row) []byte {
	data, _ := f.table.object(r.row, nil) // Each reports the error
	return data
}

// EachRow calls fn with each row of a table, until it returns an error.
func (f *File) EachRow(fn func(Row) error) error {
	_, err := f.table.rows(f.text, func(x row) error {
		return fn(Row{Line: x.line, Err: f.table.checkCells(x), row: x})
	})
	return err
}

// FileNotes is Notes without those about the kinds of columns.
func (f *File) FileNotes() []string { return f.notes }

// unmarked returns a cell without the apostrophe that marks a text, and reports whether it had one.
func (c *Column) unmarked(cell string) (string, bool) {
	if c.raw {
		return cell, false
	}
	return unmark(cell)
}

// lineBreaks replaces all forms of a line break by LF.
var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Shows reports whether a cell is a stored value as an export writes it, or in another spelling, such as 1.1 for 1.10 and TRUE for true.
func (c *Column) Shows(cell string, stored canon.Value) bool {
	text, marked := c.unmarked(cell)
	bare, kind := trimmed(text), KindOf(stored)
	switch {
	case kind == "":
		return bare == ""
	case kind == Text && stored.Text == "" && cell == "":
		return true
	case kind == Text && c.Kind.isDate() && !marked:
		date, err := isoDate(bare, c.Kind)
		return err == nil && date == stored.Text
	case c.Source == FromOption && c.Kind != Nested && c.Kind != kind && !marked:
		return false
	case kind == Text:
		return cell == stored.Text || lineBreaks.Replace(text) == lineBreaks.Replace(stored.Text)
	case marked:
		return false
	case kind == Number:
		n, ok := c.spreadsheetNumber(bare)
		return bare == stored.Text || ok && parseDecimal(n) == parseDecimal(stored.Text)
	case kind == Boolean:
		return isBoolean(bare) && strings.EqualFold(bare, "true") == stored.Bool
	}
	v, f := canon.Parse([]byte(bare))
	return f == nil && v.Equal(stored)
}

// Replacement returns the value of a cell that replaces a stored value; null for an empty cell. Unless the column declares a kind, it has
// the kind of that value, or else of the other stored values.
func (c *Column) Replacement(cell string, stored canon.Value) (canon.Value, error) {
	kind, inherited := c.Kind, false
	if known := cmp.Or(KindOf(stored), c.stored); known != "" && !c.IsDeclared() {
		kind, inherited = known, true
	}
	if c.Source != FromOption && isISODate(stored) && len(localDates(cell)) > 0 {
		return canon.Value{}, errors.New("is a date in another form than the stored one; write it as YYYY-MM-DD, in a cell with the format text")
	}
	if cell == "" {
		return canon.Value{}, nil
	}
	text, err := c.appendAs(nil, cell, kind)
	if err != nil && inherited {
		return canon.Value{}, fmt.Errorf("%w; the kind %s comes from the stored data, and --column sets another one", err, kind)
	}

	if err == nil && len(text) == 0 && trimmed(cell) != "" && stored.Kind != canon.Null {
		return canon.Value{}, fmt.Errorf("has %.60q in place of a stored value; to remove the value, empty the cell", cell)
	}

	if err != nil || len(text) == 0 {
		return canon.Value{}, err
	}
	v, f := canon.Parse(text)
	if f != nil {
		return v, parseError{f}
	}
	return v, nil
}

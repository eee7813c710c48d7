package datafile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

// table converts the rows of a CSV file or a sheet to objects.
type table struct {
	separator byte
	header    row
	// padded reports whether spaces align the columns.
	padded bool
	// columns are by position; nil for one without a name.
	columns []*Column
	root    member
	zone    *time.Location
	// withNULL are the columns that have a cell NULL.
	withNULL []*Column
	// hasCRLF reports whether a cell has that line break, and keepsCRLF whether it stays so.
	hasCRLF, keepsCRLF bool
}

// member is a member of the objects, from a column or from nested members.
type member struct {
	name string
	// at is the position of the column, from 1; 0 if there is none.
	at      int
	members []*member
	byName  map[string]*member
}

func (m *member) child(name string) *member {
	if m.byName[name] == nil {
		if m.byName == nil {
			m.byName = map[string]*member{}
		}
		m.byName[name] = &member{name: name}
		at, _ := slices.BinarySearchFunc(m.members, name, func(m *member, name string) int { return strings.Compare(m.name, name) })
		m.members = slices.Insert(m.members, at, m.byName[name]) // objects in canonical order need not be parsed
	}
	return m.byName[name]
}

var total = regexp.MustCompile(`(?i)^(grand total|total|totals|sum|summe|gesamt)\b|^\(\d+ rows?\)$|^#`)

// GuessedEncoding begins the note about a table that is not UTF-8.
const GuessedEncoding = "read as Windows-1252"

// scanTable finds the columns, and their kinds from all cells.
func (f *File) scanTable() (err error) {
	if d := f.options.Decimal; d != "" && d != "," && d != "." {
		return errors.New("--decimal must be a comma or a period")
	}

	t := &table{}
	if name := f.options.TimeZone; name != "" {
		if t.zone, err = time.LoadLocation(name); err != nil || name == "Local" {
			return fmt.Errorf("--time-zone %.60q is unknown; use a name such as Europe/Berlin or UTC", name)
		}
	}

	if t.separator, t.header, err = f.findHeader(); err != nil {
		return err
	}
	if limits := f.text.limits; len(t.header.cells) > limits.Columns || len(strings.Join(t.header.cells, "")) > limits.Record {
		return limits.largeRow(t.header.line)
	}
	t.padded = t.header.width > 1 && !slices.ContainsFunc(t.header.cells[1:t.header.width], func(name string) bool { return strings.Trim(name, " ") == name })
	f.table = t
	if t.padded && f.text.sheet == nil {
		f.notef("the header has spaces around its names, so the spaces around unquoted cells are removed")
	}
	if err := f.nameColumns(); err != nil {
		return err
	}

	var last row
	var guessed sighting
	findGuessed(t.header, &guessed)
	unnamed := make([]int, len(t.columns))
	repeated, err := t.rows(f.text, func(x row) error {
		last = x
		findGuessed(x, &guessed)
		for i, cell := range x.cells[:min(len(x.cells), t.header.width)] {
			if c := t.columns[i]; c == nil && trimmed(cell) != "" {
				unnamed[i]++
			} else if c != nil && x.width <= len(t.columns) && x.faults[i] == nil {
				c.observe(x.line, cell, x.isText[i])
			} else if c != nil {
				c.observeNull(x.line, cell)
			}
		}
		return f.countRecord()
	})
	if at := slices.IndexFunc(unnamed, func(n int) bool { return n > 1 && n > f.Count/2 }); err == nil && at >= 0 {
		err = fmt.Errorf("line %d: column %d has values but no name; use --column '#%[2]d=PATH' or '#%[2]d=:skip', or --header-line if this line is a title", t.header.line, at+1)
	}
	if f.text.guess != nil {
		f.notef(GuessedEncoding+": line %d has %q; if that is wrong, use --encoding", f.text.guess.line, guessed.text)
	}
	if f.Count == 0 {
		f.notef("line %d is read as the header, and no rows follow", t.header.line)
	}
	if repeated != 0 {
		f.notef("skipped the repetitions of the header, from line %d on", repeated)
	}
	if f.Count > 1 && (last.values == 1 && t.header.values > 2 || last.gap && last.values < t.header.values || total.MatchString(trimmed(last.cells[0]))) {
		f.notef("line %d may be a footer, and is read like any other row; remove it if it is not data", last.line)
	}
	commas := t.separator == ';' || slices.ContainsFunc(f.Columns, func(c *Column) bool { return c.seen.comma.line != 0 })
	for _, c := range f.Columns {
		c.inferKind(commas && f.text.sheet == nil)
		if c.seen.hasNULL {
			t.withNULL = append(t.withNULL, c)
		}
	}

	return err
}

// findGuessed records the first cell that is not ASCII.
func findGuessed(x row, first *sighting) {
	for _, cell := range x.cells {
		if first.line == 0 && utf8.RuneCountInString(cell) < len(cell) {
			first.see(x.line, cell)
		}
	}
}

// nameColumns makes the columns from the header and the options.
func (f *File) nameColumns() error {
	t := f.table
	t.columns = make([]*Column, len(t.header.cells))
	column := func(name string) *Column {
		return &Column{
			Name: name, Path: ParseName(name),
			decimal: f.options.Decimal, raw: f.options.Raw, zone: t.zone, inSheet: f.text.sheet != nil,
		}
	}

	for i, name := range t.header.cells {
		if !f.options.Raw {
			name, _ = unmark(name)
		}
		if name = trimmed(name); name != "" {
			t.columns[i] = column(name)
		}
	}
	for _, option := range f.options.Columns {
		name, path, kind, err := parseOption(option)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(t.columns, func(c *Column) bool { return c != nil && canon.NormalizeText(c.Name) == canon.NormalizeText(name) })
		if n, err := strconv.Atoi(strings.TrimPrefix(name, "#")); at < 0 && err == nil && name[0] == '#' && n > 0 && n <= f.text.limits.Columns {
			at = n - 1
			t.columns = append(t.columns, make([]*Column, max(n-len(t.columns), 0))...)
			if t.columns[at] == nil {
				t.columns[at] = column(name)
			}
		}
		if at < 0 {
			return fmt.Errorf("line %d: has no column %.60q; give --column one of the names in that line, or a position such as #2", t.header.line, name)
		}
		if path != "" {
			t.columns[at].Path = ParseName(path)
			t.columns[at].hasChosenPath = true
		}

		if kind != "" {
			t.columns[at].Kind, t.columns[at].Source = kind, FromOption
		}
	}

	for i, c := range t.columns {
		if c != nil {
			c.position = i
			f.Columns = append(f.Columns, c)
		}
	}

	return f.NestColumns()
}

// NestColumns gives each column of a table its member. A caller that changes a path or skips a column must call it.
func (f *File) NestColumns() error {
	t := f.table
	t.root = member{}
	for i, c := range t.columns {
		if c == nil || c.Kind == Skip {
			continue
		}

		m := &t.root
		for _, name := range c.Path {
			m = m.child(name)
		}
		if m.at != 0 {
			return fmt.Errorf("line %d: the columns %d and %d have the duplicate name %.60q; rename one, or use --column '#%[3]d=PATH'", t.header.line, m.at, i+1, Name(c.Path))
		}
		m.at = i + 1
	}
	return nil
}

// rows calls fn with each row below the header. It skips repetitions of the header, and returns the line of the first.
func (t *table) rows(content *text, fn func(row) error) (repeated int, _ error) {
	var r rowSource
	if content.sheet != nil {
		r = new(sheetRows(content.sheet.from(t.header.line)))
	} else {
		l, err := content.open()
		if err != nil {
			return 0, err
		}

		reader := &rowReader{lines: l, separator: t.separator, trim: t.padded, keepsCRLF: t.keepsCRLF}
		defer func() { t.hasCRLF = t.hasCRLF || reader.sawCRLF }()

		reader.seek(t.header.line)
		r = reader
	}

	header, err := r.read()
	for err == nil {
		var x row
		if x, err = r.read(); err != nil {
			break
		}
		if header.values == 1 || !slices.Equal(x.cells[:x.width], header.cells[:header.width]) {
			err = fn(x)
		} else if repeated == 0 {
			repeated = x.line
		}
	}
	if err == io.EOF { //nolint:errorlint // an error of fn may wrap it
		err = nil
	}
	return repeated, err
}

// HasCRLF reports whether a cell of a table has CRLF, which becomes LF unless KeepCRLF was called.
func (f *File) HasCRLF() bool { return f.table != nil && f.table.hasCRLF }

// KeepCRLF leaves the line breaks in the cells of a table as they are.
func (f *File) KeepCRLF() { f.table.keepsCRLF = true }

func (t *table) each(content *text, fn func(Record) error) error {
	size := 0
	_, err := t.rows(content, func(x row) error {
		data, err := t.object(x, make([]byte, 0, size+size/8))
		size = len(data)
		return fn(Record{Line: x.line, Data: data, Err: err})
	})
	return err
}

// checkCells returns an error if a row has a value in a column without a name, or a cell of a workbook without a value.
func (t *table) checkCells(x row) error {
	for i, cell := range x.cells[:x.width] {
		if i < len(t.columns) && t.columns[i] != nil {
			if c, err := t.columns[i], x.faults[i]; err != nil && c.Kind != Skip && !c.readsAsNull(cell) {
				return fmt.Errorf("column %q: %w", c.Name, err)
			}

			continue
		}

		switch {
		case trimmed(cell) == "":
		case t.separator == 0:
			return fmt.Errorf("column %d: has a value, but no name in the header; add one, or empty the cell", i+1)
		default:
			return fmt.Errorf("column %d: has a value, but no name in the header; put quotes around cells that contain %q",
				i+1, t.separator)
		}
	}

	return nil
}

// object appends the object of a row.
func (t *table) object(x row, b []byte) ([]byte, error) {
	if err := t.checkCells(x); err != nil {
		return nil, err
	}

	b, err := t.appendMembers(b, &t.root, x)
	if err != nil {
		return nil, err
	}
	if len(b) == 0 {
		return []byte("{}"), nil
	}
	return canonical(b)
}

// appendMembers appends the object of the nested members, or nothing if their cells are empty.
func (t *table) appendMembers(b []byte, parent *member, x row) (_ []byte, err error) {
	start := len(b)
	for _, m := range parent.members {
		before := len(b)
		b = append(canon.AppendString(append(b, ','), m.name), ':')
		empty := len(b)
		if b, err = t.appendMembers(b, m, x); err != nil {
			return nil, err
		}

		if m.at != 0 && m.at <= len(x.cells) && x.cells[m.at-1] != "" && !t.isNullText(t.columns[m.at-1], x) {
			c := t.columns[m.at-1]
			if len(b) > empty {
				return nil, fmt.Errorf("column %q: has a value, and so has a column nested in it; give one of them another path with --column", c.Name)
			}
			if b, err = c.appendValue(b, c.cellOf(x)); err != nil {
				return nil, fmt.Errorf("column %q: %w", c.Name, err)
			}
		}
		if len(b) == empty {
			b = b[:before]
		}
	}
	if len(b) > start {
		b[start] = '{'
		b = append(b, '}')
	}
	return b, nil
}

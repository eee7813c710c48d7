package datafile

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// The estimates for the memory of a sheet, apart from its texts.
const (
	rowMemory  = 256
	cellMemory = 32
)

// sheet is the rows of a workbook that a table reads.
type sheet struct {
	book *workbook
	// rows have the same number of cells after pad.
	rows   []row
	merges []merge
	// widest is the first cell in the last column.
	widest struct{ line, column int }
	// size is the length of all cells. A shared string counts for each of its cells, as it does in a CSV file.
	size int
	// hasClock has the columns with the format of pandas, and reports whether one of their times is not midnight.
	hasClock map[int]bool

	// These are for notes.
	hiddenRow, rounded, uncalculated sighting
	hiddenColumn                     int
}

// sheetCell is a cell of a workbook.
type sheetCell struct {
	text   string
	isText bool
	// mayBeDate reports whether a time has a format that is also used for dates.
	mayBeDate bool
	// fault is the reason why the cell has no value.
	fault error
}

// merge is a column of merged cells.
type merge struct{ column, firstLine, lastLine int }

const midnight = " 00:00:00"

// add adds a cell after all others.
func (s *sheet) add(line, column int, cell sheetCell) error {
	if last := len(s.rows) - 1; last < 0 || s.rows[last].line != line {
		if len(s.rows)-sampleRows > s.book.limits.Rows {
			return ErrTooManyRows
		}

		s.rows = append(s.rows, row{line: line})
		if err := s.book.hold(rowMemory); err != nil {
			return err
		}
	}

	if column > s.book.limits.Columns {
		return fmt.Errorf("line %d: has a value in column %d, and a table can have %d columns; remove it",
			line, column, s.book.limits.Columns)
	}

	if column > s.widest.column {
		s.widest.line = line
		s.widest.column = column
	}

	x := &s.rows[len(s.rows)-1]
	if err := s.widen(x, column); err != nil {
		return err
	}

	if cell.mayBeDate {
		if s.hasClock == nil {
			s.hasClock = map[int]bool{}
		}

		s.hasClock[column] = s.hasClock[column] || !strings.HasSuffix(cell.text, midnight)
	}

	return s.set(x, column, cell)
}

// count accounts for text that is read, which a workbook can repeat without becoming larger.
func (s *sheet) count(size int) error {
	s.size += size
	if s.size > s.book.limits.Unpacked {
		return s.book.tooLarge()
	}

	return nil
}

func (s *sheet) set(x *row, column int, cell sheetCell) error {
	x.size += len(cell.text)
	if x.size > s.book.limits.Record {
		return s.book.limits.largeRow(x.line)
	}

	if err := s.count(len(cell.text)); err != nil {
		return err
	}

	size := len(cell.text)
	x.cells[column-1] = cell.text
	x.isText[column-1] = cell.isText
	if cell.fault != nil {
		if x.faults == nil {
			x.faults = map[int]error{}
		}

		x.faults[column-1] = cell.fault
		size += rowMemory
	}

	if trimmed(cell.text) != "" {
		x.values++
		x.width = max(x.width, column)
	}

	return s.book.hold(size)
}

// widen gives a row a number of cells.
func (s *sheet) widen(x *row, width int) error {
	more := max(width-len(x.cells), 0)
	if err := s.book.hold(more * cellMemory); err != nil {
		return s.explain(err)
	}

	x.cells = append(x.cells, make([]string, more)...)
	x.isText = append(x.isText, make([]bool, more)...)

	return nil
}

// explain names the cell that makes each row long.
func (s *sheet) explain(err error) error {
	if s.book.held <= memoryRatio*s.book.limits.Unpacked {
		return err
	}

	name, _ := excelize.CoordinatesToCellName(s.widest.column, s.widest.line) // the reader has checked them

	return fmt.Errorf("has too many cells, since its rows extend to the column of the cell %s; %w", name, ErrLargeWorkbook)
}

func (s *sheet) addMerge(area string) error {
	first, last, _ := strings.Cut(area, ":")
	column, firstLine, errFirst := excelize.CellNameToCoordinates(first)
	_, lastLine, errLast := excelize.CellNameToCoordinates(last)
	if errFirst == nil && errLast == nil && firstLine < lastLine {
		s.merges = append(s.merges, merge{column, firstLine, lastLine})
	}

	return s.book.hold(2 * cellMemory)
}

// pad removes the blank rows, and gives the others the same number of cells, as a spreadsheet does in a CSV file.
func (s *sheet) pad() error {
	s.rows = slices.DeleteFunc(s.rows, func(x row) bool { return x.values == 0 })

	previous := 0
	for i := range s.rows {
		x := &s.rows[i]
		x.gap = x.line > previous+1
		previous = x.line
		if err := s.widen(x, s.widest.column); err != nil {
			return err
		}

		for column, hasClock := range s.hasClock {
			if !hasClock && !x.isText[column-1] {
				x.cells[column-1] = strings.TrimSuffix(x.cells[column-1], midnight)
			}
		}
	}

	return nil
}

// isCover reports whether a sheet has only a few lines of text, and no table.
func (s *sheet) isCover() bool {
	const mostLines = 5

	return len(s.rows) <= mostLines && !slices.ContainsFunc(s.rows, func(x row) bool { return x.values > 1 })
}

// from returns the rows from a line on.
func (s *sheet) from(line int) []row {
	at, _ := slices.BinarySearchFunc(s.rows, line, func(x row, line int) int { return x.line - line })
	return s.rows[at:]
}

// fillMerges gives the value of cells that are merged across rows to each of these rows.
// It returns the first such line.
func (s *sheet) fillMerges(header int) (first sighting, _ error) {
	for _, m := range s.merges {
		rows := s.from(m.firstLine)
		if m.firstLine <= header || len(rows) == 0 || rows[0].line != m.firstLine || m.column > s.widest.column {
			continue
		}

		at := m.column - 1
		cell := sheetCell{text: rows[0].cells[at], isText: rows[0].isText[at], fault: rows[0].faults[at]}
		bare := trimmed(cell.text)
		if err := s.count(len(cell.text) - len(bare)); err != nil { // many merges can begin at one cell
			return first, err
		}

		if bare == "" {
			continue
		}

		for i := 1; i < len(rows) && rows[i].line <= m.lastLine; i++ {
			if err := s.book.hold(cellMemory); err != nil { // merges can overlap, so this also bounds the time
				return first, err
			}

			if rows[i].cells[at] != "" {
				continue
			}

			first.see(m.firstLine, cell.text)
			if err := s.set(&rows[i], m.column, cell); err != nil {
				return first, err
			}
		}
	}

	return first, nil
}

// findSheetHeader returns the header of a sheet, and reports what the rows below it do not show.
func (f *File) findSheetHeader() (row, error) {
	s := f.text.sheet
	rows := s.from(f.options.HeaderLine)
	if len(rows) == 0 {
		return row{}, fmt.Errorf("has no header and no rows in the sheet %.60q; check the file", f.Sheet)
	}

	header, err := f.chooseHeader(rows[:min(len(rows), sampleRows)])
	if err != nil {
		return header, err
	}

	for at := range header.cells {
		if err := header.faults[at]; err != nil {
			return header, fmt.Errorf("line %d: column %d: %w", header.line, at+1, err)
		}
	}

	merged, err := s.fillMerges(header.line)
	if merged.line != 0 {
		f.notef("cells that are merged across rows, as in line %d, give their value to each of these rows", merged.line)
	}

	if s.hiddenRow.line > header.line {
		f.notef("hidden rows, such as line %d, are read like the others", s.hiddenRow.line)
	}

	if s.hiddenColumn > 0 && s.hiddenColumn <= header.width {
		f.notef("hidden columns, such as %.60q, are read like the others", header.cells[s.hiddenColumn-1])
	}

	if s.rounded.line != 0 {
		f.notef("line %d has a number of more than 15 digits, which a spreadsheet rounds; "+
			"if it is an ID, enter it again in a cell with the format text", s.rounded.line)
	}

	if s.uncalculated.line != 0 {
		f.notef("formulas, as in line %d, have the result 0, and may never have been calculated; "+
			"calculate the workbook in a spreadsheet, and save it", s.uncalculated.line)
	}

	return header, err
}

// sheetRows is a rowSource of rows in memory.
type sheetRows []row

func (rows *sheetRows) read() (row, error) {
	if len(*rows) == 0 {
		return row{}, io.EOF
	}

	x := (*rows)[0]
	*rows = (*rows)[1:]

	return x, nil
}

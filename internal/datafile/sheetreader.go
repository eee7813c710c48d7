package datafile

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// maxToken is the size of a tag or a text in a sheet. A cell has at most 32,767 characters.
const maxToken = 1 << 20

// sheetReader reads the cells of a sheet. The iterator of excelize reports neither the type nor the format of a cell,
// and ends without an error in a damaged sheet. Its other methods allocate each cell up to the last row and column.
type sheetReader struct {
	book  *workbook
	sheet *sheet
	// decimal is the separator with which numbers are written, so that the table reads them back.
	decimal string
	line    int
	cell    storedCell
	// inValue reports whether the text of the current element is a part of the value. Phonetic guides are not.
	inValue, inPhonetic bool
	isHiddenRow         bool
	isComplete          bool
}

// storedCell is an element c.
type storedCell struct {
	column, style        int
	kind                 string
	value                []byte
	hasFormula, hasValue bool
}

func (w *workbook) readSheet(entry sheetEntry, decimal string) (*sheet, error) {
	content, err := w.open(entry.part)
	if err != nil {
		return nil, err
	}

	r := &sheetReader{book: w, sheet: &sheet{book: w}, decimal: decimal}
	limited := &io.LimitedReader{R: content}
	decoder := xml.NewDecoder(limited)
	for {
		limited.N = maxToken
		token, err := decoder.RawToken()
		switch {
		case limited.N == 0:
			return nil, fmt.Errorf("line %d: has a cell of more than 1 MiB; %w", r.line, ErrLargeWorkbook)
		case errors.Is(err, io.EOF) && r.isComplete:
			return r.sheet, r.sheet.pad()
		case err != nil:
			return nil, damagedWorkbook(fmt.Errorf("the sheet %.60q: %w", entry.name, err))
		}

		if err := r.take(token); err != nil {
			return nil, err
		}
	}
}

func (r *sheetReader) take(token xml.Token) error {
	switch token := token.(type) {
	case xml.StartElement:
		return r.start(token)
	case xml.CharData:
		if r.inValue {
			r.cell.value = append(r.cell.value, token...)
		}

		if len(r.cell.value) > r.book.limits.Record {
			return r.book.limits.largeRow(r.line)
		}
	case xml.EndElement:
		r.inValue = false
		switch token.Name.Local {
		case "c":
			return r.endCell()
		case "rPh":
			r.inPhonetic = false
		case "worksheet", "chartsheet", "dialogsheet", "macrosheet":
			r.isComplete = true
		}
	}

	return nil
}

func attribute(element xml.StartElement, name string) string {
	for _, a := range element.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}

	return ""
}

func isHidden(element xml.StartElement) bool {
	hidden, _ := strconv.ParseBool(attribute(element, "hidden")) // false if it is absent
	return hidden
}

func (r *sheetReader) start(element xml.StartElement) error {
	switch element.Name.Local {
	case "row":
		return r.startRow(element)
	case "c":
		return r.startCell(element)
	case "f":
		r.cell.hasFormula = true
	case "v", "t":
		r.inValue = !r.inPhonetic
		r.cell.hasValue = true
	case "rPh":
		r.inPhonetic = true
	case "col":
		if isHidden(element) {
			first, _ := strconv.Atoi(attribute(element, "min")) // it is only for a note
			r.sheet.hiddenColumn = cmp.Or(r.sheet.hiddenColumn, first)
		}
	case "mergeCell":
		return r.sheet.addMerge(attribute(element, "ref"))
	}

	return nil
}

func (r *sheetReader) startRow(element xml.StartElement) error {
	line := r.line + 1
	if stated := attribute(element, "r"); stated != "" {
		line, _ = strconv.Atoi(stated) // 0 is refused below
	}

	if line <= r.line || line > excelize.TotalRows {
		return damagedWorkbook(fmt.Errorf("the row after line %d has a wrong number", r.line))
	}

	r.line = line
	r.cell.column = 0
	r.isHiddenRow = isHidden(element)

	return nil
}

func (r *sheetReader) startCell(element xml.StartElement) error {
	column := r.cell.column + 1
	if name := attribute(element, "r"); name != "" {
		column, _, _ = excelize.CellNameToCoordinates(name) // a negative number is refused below
	}

	if r.line == 0 || column <= r.cell.column || column > maxColumns {
		return damagedWorkbook(fmt.Errorf("a cell in line %d has a wrong position", r.line))
	}

	style, _ := strconv.Atoi(attribute(element, "s")) // the first style is the default
	r.cell = storedCell{column: column, style: style, kind: attribute(element, "t"), value: r.cell.value[:0]}

	return nil
}

// endCell adds the cell to the sheet, as the text that a CSV file would have for its value.
func (r *sheetReader) endCell() error {
	c := &r.cell
	if c.column == 0 {
		return damagedWorkbook(fmt.Errorf("a cell in line %d has no beginning", r.line))
	}

	value := string(c.value)
	cell := sheetCell{text: value}
	switch {
	case c.hasFormula && value == "" && (c.kind != "str" || !c.hasValue):
		cell = sheetCell{text: "=", fault: errNoResult}
	case value == "":
	case c.kind == "s":
		n, err := strconv.Atoi(strings.TrimSpace(value))
		if err != nil || n < 0 || n >= len(r.book.texts) {
			return damagedWorkbook(fmt.Errorf("the text of a cell in line %d is missing", r.line))
		}

		cell = sheetCell{text: r.book.texts[n], isText: true}
	case c.kind == "str", c.kind == "inlineStr":
		cell = sheetCell{text: unescaped(value), isText: true}
	case c.kind == "b":
		cell.text = strconv.FormatBool(value == "1" || value == "true")
	case c.kind == "e":
		cell.fault = errErrorValue
	case c.kind == "d":
		cell.text = strings.Replace(value, "T", " ", 1)
	default:
		cell = r.numberCell(strings.TrimSpace(value))
	}

	if cell.text == "" {
		return nil
	}

	if r.isHiddenRow {
		r.sheet.hiddenRow.see(r.line, "")
	}

	if c.hasFormula && value == "0" && r.book.isUncalculated {
		r.sheet.uncalculated.see(r.line, "")
	}

	return r.sheet.add(r.line, c.column, cell)
}

var (
	errNoResult = errors.New("has a formula without a result; open the workbook in a spreadsheet, and save it")

	errErrorValue = errors.New("has an error in place of a value; correct the formula, or empty the cell")
	errNoTime     = errors.New("has the format of a date, but its number is not one; correct the cell or its format")
)

func (r *sheetReader) numberCell(stored string) sheetCell {
	var format numberFormat
	if style := r.cell.style; style >= 0 && style < len(r.book.formats) {
		format = r.book.formats[style]
	}

	n, err := strconv.ParseFloat(stored, 64)
	if err != nil || !isNumeric(stored) {
		return sheetCell{text: stored}
	}

	if format.hasDate || format.hasClock {
		text, ok := r.book.dates.spell(n, format)
		if !ok {
			return sheetCell{text: stored, fault: errNoTime}
		}

		return sheetCell{text: text, mayBeDate: format.isOfPandas}
	}

	text, isRounded := spellNumber(stored, n)
	if isRounded {
		r.sheet.rounded.see(r.line, "")
	}

	if allDigits(text) && len(text) < format.digits {
		text = strings.Repeat("0", format.digits-len(text)) + text
	}

	if r.decimal == "," {
		text = strings.Replace(text, ".", ",", 1)
	}

	return sheetCell{text: text}
}

// escape matches the form in which a workbook has the characters that XML lacks.
var escape = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

// unescaped returns the text of a cell. Its line breaks are LF, as in a CSV file.
func unescaped(text string) string {
	if strings.Contains(text, "_x") {
		text = escape.ReplaceAllStringFunc(text, func(found string) string {
			code, _ := strconv.ParseUint(found[2:6], 16, 16) // it has four digits
			return string(rune(code))
		})
	}

	return strings.ReplaceAll(text, "\r\n", "\n")
}

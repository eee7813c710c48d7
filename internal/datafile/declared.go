package datafile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

// A column whose kind is declared is read as databases, pandas, R and spreadsheets write it. Elsewhere these
// spellings are ambiguous: NA is a country, t a size, and +49 a prefix.

// Details are the requirements of a contract for the values of a column, apart from their kind.
type Details struct {
	// Format is the format of texts; only date-time, date and time have an effect.
	Format    string
	IsInteger bool
}

// Detail sets the details of a column.
func (c *Column) Detail(d Details) { c.details = d }

// HasDetails reports whether the details of a column can change the spelling of its cells.
func (c *Column) HasDetails() bool { return c.hasTimes() || (c.details.IsInteger && c.Kind == Number) }

// Respells reports whether the details of a column change the spelling of a cell.
func (c *Column) Respells(cell string) bool {
	if !c.hasTimes() {
		return c.HasDetails() && zeroFraction.MatchString(cell)
	}

	text, _ := c.readTime(cell) // a row with an error is not compared

	return cell != "" && text != cell
}

// mysqlNull is the null of mysqldump and of PostgreSQL's COPY in its text format.
const mysqlNull = `\N`

// zeroDate is a missing date in MySQL.
const zeroDate = "0000-00-00"

var nulls = []string{mysqlNull, "NULL", "null", "NA", "N/A", "n/a", "#N/A", "<NA>", "NaN", "nan", "NaT", "None"}

// readsAsNull reports whether a trimmed cell stands for a missing value, if its column is not one of any text.
func (c *Column) readsAsNull(cell string) bool {
	switch {
	case !c.IsDeclared(), c.Kind == Text && !c.hasTimes(), c.Kind == Nested && cell == "null":
		return false
	case c.hasTimes() || c.Kind.isDate():
		return slices.Contains(nulls, cell) || strings.HasPrefix(cell, zeroDate)
	}

	return slices.Contains(nulls, cell)
}

// observeNull records the first cell that can stand for a missing value.
func (c *Column) observeNull(line int, cell string) {
	if c.seen.null.line == 0 && (slices.Contains(nulls, cell) || strings.HasPrefix(cell, zeroDate)) {
		c.seen.null.see(line, cell)
	}
}

// NullNote reports that a merge ignores the nulls of a column; empty if it has none.
func (c *Column) NullNote() string {
	null := c.seen.null
	if c.Kind == Skip || !c.readsAsNull(null.text) {
		return ""
	}

	return fmt.Sprintf("column %q has nulls such as %q in line %d; like empty cells, they leave stored values as they are",
		c.Name, null.text, null.line)
}

// isNullText reports whether a cell in a column of texts stands for a missing value. NA and NULL can be texts, so they
// do only if the file shows it: by quotes around all other cells, or by NULL in a column of another kind.
func (t *table) isNullText(c *Column, x row) bool {
	cell := x.cells[c.position]
	switch {
	case (cell != mysqlNull && cell != "NA" && cell != "NULL") || c.Kind != Text || !c.IsDeclared() || c.raw:
		return false
	case cell == mysqlNull:
		return true
	case c.inSheet:
		return cell == "NULL" && t.writesNULL()
	case x.isText[c.position]:
		return false
	case t.header.allQuoted && !c.seen.hasUnquoted:
		return true
	}

	return cell == "NULL" && t.writesNULL()
}

// writesNULL reports whether a column that cannot have the text NULL has it.
func (t *table) writesNULL() bool {
	return slices.ContainsFunc(t.withNULL, func(c *Column) bool { return c.Kind != Skip && c.readsAsNull("NULL") })
}

var (
	truths     = []string{"true", "t", "1", "1.0", "yes", "y", "on", "wahr", "vrai", "verdadero"}
	falsehoods = []string{"false", "f", "0", "0.0", "no", "n", "off", "falsch", "faux", "falso"}
)

// truthValue returns the value of a trimmed cell in a column of booleans.
func truthValue(cell string) (value, ok bool) {
	if len(cell) > len("verdadero") {
		return false, false
	}

	cell = strings.ToLower(cell)
	value = slices.Contains(truths, cell)

	return value, value || slices.Contains(falsehoods, cell)
}

// maxAmount is the length of a number with separators and a unit.
const maxAmount = 2 * canon.MaxNumber

func isUnit(c rune) bool { return c == '%' || unicode.Is(unicode.Sc, c) }

// splitAmount separates a number from a currency or a percent sign, as in -$1.50, (1.50) and 25 %.
func splitAmount(cell string) (digits, unit string) {
	if len(cell) > maxAmount {
		return cell, ""
	}

	if len(cell) > 2 && cell[0] == '(' && cell[len(cell)-1] == ')' {
		cell = "-" + cell[1:len(cell)-1]
	}

	cell = strings.Replace(cell, "\u2212", "-", 1)
	if at := strings.IndexFunc(cell, isUnit); at >= 0 {
		_, size := utf8.DecodeRuneInString(cell[at:])
		sign := cell[at:][:size]
		before := trimmed(cell[:at])
		after := trimmed(cell[at+len(sign):])
		if after == "" || strings.Trim(before, "+-") == "" {
			cell = before + after
			unit = sign
		}
	}

	if rest, ok := strings.CutPrefix(cell, "+"); ok && !strings.HasPrefix(rest, "-") {
		cell = rest
	}

	return strings.TrimSuffix(cell, "."), unit
}

// amountCensus describes the cells of a column that are numbers in any spelling.
type amountCensus struct {
	// onlyComma and onlyPeriod are numbers that can have only this decimal separator.
	onlyComma, onlyPeriod sighting
	// unit is the first cell with a unit, and otherUnit the first with another one.
	unit, otherUnit sighting
	firstUnit       string
}

// observe counts a trimmed cell that is not a plain number.
func (a *amountCensus) observe(line int, cell string) {
	if len(cell) > maxAmount || !strings.ContainsFunc(cell, isDigit) {
		return
	}

	digits, unit := splitAmount(cell)
	_, withComma := number(digits, ",")
	_, withPeriod := number(digits, ".")
	switch {
	case !withComma && !withPeriod:
		return
	case !withComma:
		a.onlyPeriod.see(line, cell)
	case !withPeriod && strings.Contains(digits, ","):
		a.onlyComma.see(line, cell)
	}

	a.firstUnit = cmp.Or(a.firstUnit, unit)
	if unit != a.firstUnit && unit != "" {
		a.otherUnit.see(line, cell)
	} else if unit != "" {
		a.unit.see(line, cell)
	}
}

// decimal returns the decimal separator that the cells show; empty if they show none or both.
func (a *amountCensus) decimal() string {
	switch {
	case a.onlyComma.line != 0 && a.onlyPeriod.line == 0:
		return ","
	case a.onlyPeriod.line != 0 && a.onlyComma.line == 0:
		return "."
	}

	return ""
}

var (
	errAmbiguous = errors.New("is an ambiguous number; use --decimal , or --decimal . to name the decimal separator")
	errNoNumber  = errors.New("is not a number; write digits without a unit, a plus sign or leading zeros")

	zeroFraction = regexp.MustCompile(`\.0+$`)
)

// cellOf returns the cell of a row. A numeric cell of a workbook gets the decimal comma that the texts of its column
// show, so that its period is not read as a separator of thousands.
func (c *Column) cellOf(x row) string {
	cell := x.cells[c.position]
	if c.inSheet && !x.isText[c.position] && c.IsDeclared() && c.Kind == Number {
		if cmp.Or(c.decimal, c.seen.amounts.decimal()) == "," {
			return strings.Replace(cell, ".", ",", 1)
		}
	}

	return cell
}

// readNumber returns a trimmed cell as a JSON number.
func (c *Column) readNumber(cell string) (string, error) {
	decimal := c.decimal
	unit := ""
	if c.IsDeclared() {
		decimal = cmp.Or(decimal, c.seen.amounts.decimal())
		if !allDigits(cell) {
			cell, unit = splitAmount(cell)
		}

		if c.inSheet && cell != "" && allDigits(cell) { // its format has added the zeros
			cell = cmp.Or(strings.TrimLeft(cell, "0"), "0")
		}
	}

	n, ok := number(cell, decimal)
	if !ok || (decimal == "" && c.commas && isGrouped(n)) {
		if decimal == "" && isNumeric(cell) && strings.ContainsAny(cell, ".,") {
			return "", errAmbiguous
		}

		return "", errNoNumber
	}

	if other := c.seen.amounts.otherUnit; unit != "" && other.line != 0 {
		return "", fmt.Errorf("has a unit, and the lines %d and %d have different ones; move the units to a column "+
			"of their own", c.seen.amounts.unit.line, other.line)
	}

	if unit == "%" {
		fraction, err := strconv.ParseFloat(n+"e-2", 64)
		if err != nil {
			return "", errNoNumber
		}

		n = strconv.FormatFloat(fraction, 'f', -1, 64)
	}

	if c.details.IsInteger && strings.HasSuffix(n, "0") { // pandas writes 3.0 in a column with empty cells
		n = zeroFraction.ReplaceAllString(n, "")
	}

	return n, nil
}

// declaredNote reports a reading of declared times or numbers that the user should check; empty if there is none.
func (c *Column) declaredNote() string {
	a := &c.seen.amounts
	switch {
	case c.hasTimes():
		return c.timeNote()
	case a.firstUnit == "%" && a.otherUnit.line == 0:
		return fmt.Sprintf("column %q has percentages such as %q in line %d, which become fractions: 25%% is 0.25",
			c.Name, a.unit.text, a.unit.line)
	case a.firstUnit != "" && a.otherUnit.line == 0:
		return fmt.Sprintf("column %q has amounts such as %q in line %d, which are read without the currency",
			c.Name, a.unit.text, a.unit.line)
	case c.decimal == "" && a.decimal() == ",":
		return fmt.Sprintf("column %q is read with a decimal comma, because line %d has %q",
			c.Name, a.onlyComma.line, a.onlyComma.text)
	}

	return ""
}

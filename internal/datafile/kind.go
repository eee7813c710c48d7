package datafile

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// KindOf returns the kind of a JSON value; empty for null.
func KindOf(v canon.Value) Kind {
	switch v.Kind {
	case canon.String:
		return Text
	case canon.Number:
		return Number
	case canon.Bool:
		return Boolean
	case canon.Array, canon.Object:
		return Nested
	case canon.Null:
	}
	return ""
}

// census describes the cells of a column that are neither empty nor marked as text.
type census struct {
	// plain counts the numbers that are unlikely to be codes.
	cells, plain, booleans int
	// other is a cell that is not such a number, grouped one like 1.000, comma one like 1,5, and local one like that or 1,000.
	other, grouped, comma, local sighting
	// first has the first cell of each kind, as kindOf returns it.
	first map[Kind]sighting
	dates dateCensus

	amounts amountCensus
	// truths counts the cells that a column of booleans would accept, apart from numbers.
	truths int
	// notBoolean is a cell other than true and false, and withoutZone a time without an offset.
	notBoolean, withoutZone sighting
	// null is a cell such as NA.
	null sighting
	// shortened is a cell such as 1.23457E+11.
	shortened sighting
	// hasUnquoted reports whether a cell other than NA and NULL is not in quotes, or in a workbook not a text.
	hasUnquoted, hasNULL bool
}

// isPlain reports whether a JSON number is unlikely to be a code: it has a fraction or a signed exponent, or is a short integer.
func isPlain(n string) bool {
	digits := strings.TrimPrefix(n, "-")
	if strings.ContainsAny(digits, ".+-") {
		return len(n) <= canon.MaxNumber
	}
	return len(digits) <= maxDigits && allDigits(digits)
}

// isNested reports whether a text is a JSON array or object.
func isNested(text string) bool {
	return text != "" && (text[0] == '[' || text[0] == '{') && json.Valid([]byte(text))
}

// kindOf returns the kind other than Text that a trimmed cell can have, or else Text. Ambiguous numbers such as 1,5 count as numbers.
func (c *Column) kindOf(cell string) Kind {
	_, ok := number(cell, c.decimal)
	switch {
	case ok, c.decimal == "" && isLocalNumber(cell):
		return Number
	case isBoolean(cell):
		return Boolean
	case isNested(cell):
		return Nested
	}
	return Text
}

// isLocalNumber reports whether a cell is a number in which a comma separates decimals or thousands.
func isLocalNumber(cell string) bool {
	if !strings.Contains(cell, ",") {
		return false
	}
	_, withComma := number(cell, ",")
	_, withPeriod := number(cell, ".")
	return withComma || withPeriod
}

// observe counts a cell. Cells that are marked as text do not affect the kind of the others.
func (c *Column) observe(line int, cell string, isText bool) {
	if c.Example == "" {
		c.Example = strings.Clone(cut(cell, 40))
	}
	if _, marked := unmark(cell); cell == "" || marked && !c.raw {
		return
	}
	s := &c.seen
	s.cells++
	s.hasNULL = s.hasNULL || cell == "NULL"
	s.hasUnquoted = s.hasUnquoted || (!isText && cell != "NA" && cell != "NULL")
	if !isBoolean(cell) {
		s.notBoolean.see(line, cell)
	}

	if s.shortened.line == 0 && isShortenedInteger(cell) {
		s.shortened.see(line, cell)
	}

	if n, ok := number(cell, c.decimal); ok && isPlain(n) {
		s.plain++
		s.see(Number, line, cell)
		if c.decimal == "" && isGrouped(n) {
			s.grouped.see(line, cell)
		} else if strings.Contains(n, ".") && (isText || !c.inSheet) { // the numbers of a workbook have no separator
			s.amounts.onlyPeriod.see(line, cell)
		}

		return
	}

	s.other.see(line, cell)
	if bare := trimmed(cell); bare != "" {
		s.see(c.kindOf(bare), line, cell)
		c.observeNull(line, bare)
		s.dates.observe(line, bare)
		s.amounts.observe(line, bare)
		if s.withoutZone.line == 0 && lacksZone(bare) {
			s.withoutZone.see(line, bare)
		}

		if _, ok := truthValue(bare); ok {
			s.truths++
		}
	}

	switch {
	case isBoolean(cell):
		s.booleans++
	case c.decimal == "" && s.comma.line == 0 && isLocalNumber(cell):
		s.local.see(line, cell)
		if _, withPeriod := number(cell, "."); !withPeriod {
			s.comma.see(line, cell)
		}
	}
}

func (s *census) see(kind Kind, line int, cell string) {
	if s.has(kind) {
		return
	}
	if s.first == nil {
		s.first = map[Kind]sighting{}
	}
	var first sighting
	first.see(line, cell)
	s.first[kind] = first
}

func (s *census) has(kind Kind) bool { return s.first[kind].line != 0 }

// only reports whether there are cells, and all can have a kind.
func (s *census) only(kind Kind) bool { return len(s.first) == 1 && s.has(kind) }

// misfit returns the first cell that cannot have a kind. Its line is 0 if there is none.
func (s *census) misfit(kind Kind) (first sighting) {
	for other, cell := range s.first {
		if other != kind && (first.line == 0 || cell.line < first.line) {
			first = cell
		}
	}
	return first
}

// inferKind sets the kind from all cells, unless an option has set one.
func (c *Column) inferKind(commas bool) {
	c.commas = commas && c.decimal == ""
	if c.Source == FromOption {
		return
	}
	c.Kind, c.Source = Text, fromCells
	switch s := c.seen; {
	case s.cells == 0:
	case s.plain == s.cells && c.hasTypedTexts():
	case s.plain == s.cells && (!c.commas || s.grouped.line == 0):
		c.Kind = Number
	case s.booleans == s.cells:
		c.Kind = Boolean
	}
}

// hasTypedTexts reports whether all cells have the type text in a workbook, so that they are not meant as numbers.
func (c *Column) hasTypedTexts() bool { return c.inSheet && !c.seen.hasUnquoted }

// IsGuessed reports whether a column has cells, and its kind comes from them.
func (c *Column) IsGuessed() bool { return c.Source == fromCells && len(c.seen.first) > 0 }

// IsDeclared reports whether an option or a contract has set the kind.
func (c *Column) IsDeclared() bool { return c.Source == FromOption || c.Source == fromContract }

// HasOnlyTexts reports whether no cell could be a number, a boolean or JSON.
func (c *Column) HasOnlyTexts() bool { return c.seen.misfit(Text).line == 0 }

// Stored describes the values that stored objects have at a path. The zero value describes no values.
type Stored struct {
	// kinds are the kinds of the values, and spelled the other kinds that texts among them would have as cells.
	kinds, spelled []Kind
}

// Add adds a value, unless it is null.
func (s *Stored) Add(v canon.Value) {
	kind := KindOf(v)
	if kind != "" && !slices.Contains(s.kinds, kind) {
		s.kinds = append(s.kinds, kind)
	}
	if kind != Text {
		return
	}
	if spelled := new(Column).kindOf(v.Text); !slices.Contains(s.spelled, spelled) {
		s.spelled = append(s.spelled, spelled)
	}
}

// IsEmpty reports whether there are no values.
func (s *Stored) IsEmpty() bool { return len(s.kinds) == 0 }

// HasTextsAndJSON reports whether some values are texts, and others are lists or JSON objects.
func (s *Stored) HasTextsAndJSON() bool {
	return slices.Contains(s.kinds, Text) && slices.Contains(s.kinds, Nested)
}

// Kind returns the kind of the values. Texts beside another kind do not count if no cell could stand for both, as with 100 and "A7".
// The result is empty if there are no values, or they are mixed in another way, as with 100 and "200".
func (s *Stored) Kind() Kind {
	others := slices.DeleteFunc(slices.Clone(s.kinds), func(k Kind) bool { return k == Text })
	switch {
	case s.IsEmpty():
	case len(others) == 0:
		return Text
	case len(others) == 1 && !slices.Contains(s.spelled, others[0]):
		return others[0]
	}
	return ""
}

// Contradicts reports whether a value has another kind than the stored values that are written like it, as 100 has beside "200".
func (s *Stored) Contradicts(v canon.Value) bool {
	kind := KindOf(v)
	if kind == Text {
		spelled := new(Column).kindOf(v.Text)
		return spelled != Text && spelled == s.Kind()
	}
	return kind != "" && s.Kind() == Text
}

// Require applies the kinds that contracts allow, unless an option has set the kind. If they allow several, the kind stays a guess.
func (c *Column) Require(allowed []Kind) {
	switch {
	case c.Source == FromOption || len(allowed) == 0:
	case len(allowed) == 1:
		c.Kind, c.Source = allowed[0], fromContract
	case slices.Contains(allowed, c.Kind):
	case slices.Contains(allowed, Text):
		c.Kind = Text
	default: // JSON has all other kinds
		c.Kind, c.Source = Nested, fromContract
	}
}

// Follow replaces a guessed kind by the kind of the stored values, unless no cell fits it, or contracts allow only other kinds.
func (c *Column) Follow(stored *Stored, allowed []Kind) {
	kind := stored.Kind()
	if !c.IsGuessed() || stored.IsEmpty() || kind != "" && len(allowed) > 0 && !slices.Contains(allowed, kind) {
		return
	}
	c.stored = kind
	misfit := c.seen.misfit(kind)
	switch {
	case c.HasOnlyTexts() && slices.Contains(stored.kinds, Text):
	case kind == "":
		c.remark = fmt.Sprintf("column %q has the kind %s from its cells, because the stored objects have several kinds; use --column to set another one", c.Name, c.Kind)
	case kind == Text:
		if c.Kind != Text {
			c.remark = fmt.Sprintf("column %q is text, as in the stored objects; use --column to set another kind", c.Name)
		}
		c.Kind, c.Source = Text, fromObjects
	case !c.seen.has(kind):
		c.remark = fmt.Sprintf("column %q has the kind %s, because line %d has %q, but the stored objects have the kind %s; check the column",
			c.Name, c.Kind, misfit.line, misfit.text, kind)
	default:
		if misfit.line != 0 {
			c.remark = fmt.Sprintf("column %q has the kind %s, as in the stored objects, but cells such as %q in line %d stay text; correct them, or use --column",
				c.Name, kind, misfit.text, misfit.line)
		}
		c.Kind, c.Source = kind, fromObjects
	}
}

// FollowEach lets each cell of a column of texts have its own kind, if the stored values have several, and
// that is one of them. An export marks the texts that look like another kind, so it is read as it was stored.
func (c *Column) FollowEach(stored *Stored) {
	if !c.IsGuessed() || c.Kind != Text || len(stored.kinds) < 2 || c.HasOnlyTexts() {
		return
	}

	c.mixed = stored.kinds
	c.remark = fmt.Sprintf("column %q has several kinds, as in the stored objects; use --column to set another kind",
		c.Name)
}

// HasOnlyJSON reports whether all cells are JSON arrays or objects.
func (c *Column) HasOnlyJSON() bool { return c.seen.only(Nested) }

// Note explains a kind that the user may not expect; empty for others.
func (c *Column) Note() string {
	const ambiguous = "column %q is text, because %q in line %d is ambiguous; to read numbers, use --decimal , or --decimal ."
	const almost = "column %q is text, because line %d has %q; use --column to set another kind"

	switch s := c.seen; {
	case c.Kind == Skip:
	case s.shortened.line != 0 && (c.details.IsInteger || c.Kind == Text):
		return fmt.Sprintf("column %q has %q in line %d, which can be a long number that a spreadsheet has rounded; "+
			"compare it with the source", c.Name, s.shortened.text, s.shortened.line)
	case c.remark != "":
		return c.remark
	case c.hasTimes() || (c.IsDeclared() && c.Kind == Number):
		return c.declaredNote()
	case c.Source != FromOption && c.Kind == Text && s.dates.cells > s.cells/2:
		return s.dates.note(c.Name)
	case c.Source != fromCells || c.Kind != Text || s.cells == 0:
	case s.plain == s.cells && c.hasTypedTexts():
		return fmt.Sprintf("column %q is text, as its cells are in the workbook; use --column to set another kind", c.Name)
	case s.plain == s.cells && s.grouped.line == 0, s.booleans == s.cells:
		return fmt.Sprintf("column %q is text, because a contract does not allow the kind of its cells", c.Name)
	case s.plain == s.cells:
		return fmt.Sprintf(ambiguous, c.Name, s.grouped.text, s.grouped.line)
	case s.comma.line != 0:
		return fmt.Sprintf("column %q is text, because %q in line %d has a decimal comma; to read numbers, use --decimal ,", c.Name, s.comma.text, s.comma.line)
	case s.local.line != 0:
		return fmt.Sprintf(ambiguous, c.Name, s.local.text, s.local.line)
	case s.plain > 0, s.only(Number):
		return fmt.Sprintf(almost, c.Name, s.other.line, s.other.text)
	case s.amounts.unit.line != 0 && s.amounts.unit.line == s.other.line:
		return fmt.Sprintf(almost, c.Name, s.other.line, s.other.text)
	case 2*s.booleans >= s.cells, s.truths == s.cells:
		return fmt.Sprintf(almost, c.Name, s.notBoolean.line, s.notBoolean.text)
	case s.only(Nested):
		return fmt.Sprintf("column %q is text; to read its cells as JSON, use --column '%[1]s=:json'", c.Name)
	}
	return ""
}

package datafile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/canon"
)

// Kind is the JSON type that the cells of a column get.
type Kind string

// Kinds of columns. The cells of a column of the kind Nested are JSON texts.
const (
	Text    Kind = "text"
	Number  Kind = "number"
	Boolean Kind = "boolean"
	Nested  Kind = "json"
	Skip    Kind = "skip"
)

// Sources of the kind of a column, in order of precedence.
const (
	fromOption   = "--column"
	fromContract = "contract"
	fromCells    = "cells"
)

// maxDigits is the number of digits that spreadsheets keep. Longer numbers are mostly identifiers.
const maxDigits = 15

// Column is a column of a table.
type Column struct {
	Name string   `json:"name"`
	Path []string `json:"path"`
	Kind Kind     `json:"kind"`
	// Source is where the kind comes from.
	Source string `json:"source"`
	// Example is the beginning of the first cell that is not empty.
	Example string `json:"example"`

	decimal string
	raw     bool
	// commas reports whether the file may have decimal commas.
	commas bool
	seen   struct {
		cells, numbers, booleans, nested int
		// other is a cell that is not a number, grouped one like 1.000, comma one like 1,5, and local one like that or 1,000.
		other, grouped, comma, local sighting
	}
}

// Expect sets the kind that a contract requires, unless an option has set one.
func (c *Column) Expect(kind Kind) {
	if c.Source != fromOption {
		c.Kind, c.Source = kind, fromContract
	}
}

var (
	jsonNumber = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$`)
	// localNumber has the numbers by their decimal separator, with optional separators of thousands.
	localNumber = map[string]*regexp.Regexp{
		",": regexp.MustCompile(`^-?(\d+|[1-9]\d{0,2}([. \x{A0}\x{202F}']\d{3})+)(,\d+)?([eE][-+]?\d+)?$`),
		".": regexp.MustCompile(`^-?(\d+|[1-9]\d{0,2}([, \x{A0}\x{202F}']\d{3})+)(\.\d+)?([eE][-+]?\d+)?$`),
	}
)

// number returns a cell as a JSON number, if it is one with this decimal separator. Without a separator it must be written as in JSON.
func number(cell, decimal string) (string, bool) {
	switch {
	case cell == "" || cell[0] != '-' && !isDigit(rune(cell[0])):
		return "", false
	case cell[0] != '0' && allDigits(cell): // the most frequent case
		return cell, true
	case decimal == "":
	case !localNumber[decimal].MatchString(cell):
		return "", false
	default:
		cell = strings.Map(func(c rune) rune {
			if string(c) == decimal {
				return '.'
			}
			if isDigit(c) || strings.ContainsRune("eE+-", c) {
				return c
			}
			return -1
		}, cell)
	}
	return cell, jsonNumber.MatchString(cell)
}

func isDigit(c rune) bool { return '0' <= c && c <= '9' }

func allDigits(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return !isDigit(c) })
}

// isGrouped reports whether the period of a JSON number could also separate thousands.
func isGrouped(n string) bool {
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(n, "-"), ".")
	return len(whole) <= 3 && whole != "0" && len(fraction) == 3 && allDigits(fraction)
}

func isBoolean(cell string) bool {
	return len(cell) <= len("false") && (strings.EqualFold(cell, "true") || strings.EqualFold(cell, "false"))
}

// observe counts a cell. Cells that are marked as text do not affect the kind of the others.
func (c *Column) observe(line int, cell string) {
	if c.Example == "" {
		c.Example = strings.Clone(cut(cell, 40))
	}
	if _, marked := unmark(cell); cell == "" || marked && !c.raw {
		return
	}
	s := &c.seen
	s.cells++
	if n, ok := number(cell, c.decimal); ok && !strings.ContainsAny(n, "eE") && len(n)-strings.Count(n, "-")-strings.Count(n, ".") <= maxDigits {
		s.numbers++
		if c.decimal == "" && isGrouped(n) {
			s.grouped.see(line, cell)
		}
		return
	}
	s.other.see(line, cell)
	switch {
	case isBoolean(cell):
		s.booleans++
	case cell[0] == '[' && strings.HasSuffix(cell, "]") || cell[0] == '{' && strings.HasSuffix(cell, "}"):
		s.nested++
	case c.decimal == "" && s.comma.line == 0 && strings.Contains(cell, ","):
		_, withComma := number(cell, ",")
		_, withPeriod := number(cell, ".")
		if withComma || withPeriod {
			s.local.see(line, cell)
		}
		if withComma && !withPeriod {
			s.comma.see(line, cell)
		}
	}
}

// inferKind sets the kind from all cells, unless an option has set one.
func (c *Column) inferKind(commas bool) {
	c.commas = commas && c.decimal == ""
	if c.Source == fromOption {
		return
	}
	c.Kind, c.Source = Text, fromCells
	switch s := c.seen; {
	case s.cells == 0:
	case s.numbers == s.cells && (!c.commas || s.grouped.line == 0):
		c.Kind = Number
	case s.booleans == s.cells:
		c.Kind = Boolean
	}
}

// note explains why a column is text, if the user may expect another kind.
func (c *Column) note() string {
	const ambiguous = "column %q is text, because %q in line %d is ambiguous; to read numbers, use --decimal , or --decimal ."
	switch s := c.seen; {
	case c.Source != fromCells || c.Kind != Text || s.cells == 0:
	case s.numbers == s.cells:
		return fmt.Sprintf(ambiguous, c.Name, s.grouped.text, s.grouped.line)
	case s.local.line != 0:
		return fmt.Sprintf(ambiguous, c.Name, s.local.text, s.local.line)
	case s.numbers > 0:
		return fmt.Sprintf("column %q is text, because line %d has %q; use --column to set another kind", c.Name, s.other.line, s.other.text)
	case s.nested == s.cells:
		return fmt.Sprintf("column %q is text; to read its cells as JSON, use --column '%[1]s=:json'", c.Name)
	}
	return ""
}

// appendValue appends the JSON value of a cell; nothing for one that is blank and not text.
func (c *Column) appendValue(b []byte, cell string) ([]byte, error) {
	if text, marked := unmark(cell); marked && !c.raw {
		return canon.AppendString(b, text), nil
	}
	if c.Kind == Text {
		return canon.AppendString(b, cell), nil
	}
	if cell = trimmed(cell); cell == "" {
		return b, nil
	}
	switch c.Kind {
	case Number:
		n, ok := number(cell, c.decimal)
		if !ok || c.commas && isGrouped(n) {
			if c.decimal == "" && isNumeric(cell) && strings.ContainsAny(cell, ".,") {
				return nil, errors.New("is an ambiguous number; use --decimal , or --decimal . to name the decimal separator")
			}
			return nil, errors.New("is not a number; write digits without a unit, a plus sign or leading zeros")
		}
		return append(b, n...), nil
	case Boolean:
		if !isBoolean(cell) {
			return nil, errors.New("is not a boolean; write true or false")
		}
		return append(b, strings.ToLower(cell)...), nil
	}
	value, err := canonical([]byte(cell))
	return append(b, value...), err
}

// parseOption splits NAME=PATH:KIND. The path or the kind may be absent.
func parseOption(option string) (name, path string, kind Kind, _ error) {
	rest := option
	if at := strings.LastIndexByte(rest, ':'); at > strings.LastIndexAny(rest, "=`") {
		rest, kind = rest[:at], Kind(trimmed(rest[at+1:]))
	}
	if at := strings.LastIndexByte(rest, '='); at >= 0 {
		rest, path = rest[:at], trimmed(rest[at+1:])
	}
	if kind == "" && path == string(Skip) {
		path, kind = "", Skip
	}
	if name = trimmed(rest); name == "" || path == "" && kind == "" || !slices.Contains([]Kind{"", Text, Number, Boolean, Nested, Skip}, kind) {
		return "", "", "", fmt.Errorf("--column %.60q is not NAME=PATH:KIND; the kinds are text, number, boolean, json and skip", option)
	}
	return name, path, kind, nil
}

var (
	pathName  = regexp.MustCompile("`(?:[^`]|``)*`|[^.`\\s](?:[^.`]*[^.`\\s])?")
	wholePath = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:` + pathName.String() + `)(?:\.(?:` + pathName.String() + `)){0,31}$`)
	})
)

// parseName returns the path of a column. Periods separate members, unless they are in backquotes or abbreviate, as in "No." and "excl. VAT".
func parseName(name string) []string {
	if !wholePath().MatchString(name) {
		return []string{name}
	}
	path := pathName.FindAllString(name, -1)
	for i, part := range path {
		if part[0] == '`' {
			path[i] = strings.ReplaceAll(part[1:len(part)-1], "``", "`")
		}
	}
	return path
}

// Name returns the name of the column that is imported as a path.
func Name(path []string) string {
	if len(path) == 1 && path[0] != "" && trimmed(path[0]) == path[0] && slices.Equal(parseName(path[0]), path) {
		return path[0]
	}
	parts := slices.Clone(path)
	for i, part := range parts {
		if part == "" || trimmed(part) != part || strings.ContainsAny(part, ".`") {
			parts[i] = "`" + strings.ReplaceAll(part, "`", "``") + "`"
		}
	}
	return strings.Join(parts, ".")
}

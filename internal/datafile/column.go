package datafile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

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

// Kinds that only an option sets. Their cells are dates such as 31.01.2027 or 1/31/2027, which become texts such as 2027-01-31.
const (
	DayFirst   Kind = "date-dmy"
	MonthFirst Kind = "date-mdy"
)

// Sources of the kind of a column, in order of precedence.
const (
	FromOption   = "--column"
	fromContract = "contract"
	fromObjects  = "objects"
	fromCells    = "cells"
)

// maxDigits is the number of digits that spreadsheets keep. Longer integers are mostly identifiers.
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
	// zone is nil if no option names one.
	zone    *time.Location
	details Details
	// inSheet reports whether the cells are from a workbook, and hasChosenPath whether an option has set the path.
	inSheet, hasChosenPath bool
	// mixed are the kinds that the cells have one by one; see FollowEach.
	mixed []Kind
	// position is the index of the column's cells in their rows.
	position int
	seen     census
	// stored is the kind of the stored values; empty if there are none, or they have several.
	stored Kind
	// remark explains why the kind does not match the cells or the stored values.
	remark string
}

// Position returns the position of the column in the header, from 1.
func (c *Column) Position() int { return c.position + 1 }

// IsChosen reports whether an option has set the path or the kind.
func (c *Column) IsChosen() bool { return c.hasChosenPath || c.Source == FromOption }

// HasChosenPath reports whether an option has set the path.
func (c *Column) HasChosenPath() bool { return c.hasChosenPath }

// Pointer returns the JSON Pointer of the column's value in an item of object.import.
func (c *Column) Pointer() string {
	parts := []string{"/data"}
	for _, name := range c.Path {
		parts = append(parts, canon.Pointer(name))
	}
	return strings.Join(parts, "/")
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
// A fraction may lack the zero before its separator.
func number(cell, decimal string) (string, bool) {
	unsigned := strings.TrimPrefix(cell, "-")
	if len(unsigned) > 1 && unsigned[:1] == cmp.Or(decimal, ".") {
		cell = cell[:len(cell)-len(unsigned)] + "0" + unsigned
	}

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

// appendValue appends the JSON value of a cell; nothing for one that is blank and not text. Stored objects allow any kind, so a cell
// that does not fit their kind is a text.
func (c *Column) appendValue(b []byte, cell string) ([]byte, error) {
	if bare := trimmed(cell); c.Source == fromObjects && bare != "" && c.kindOf(bare) != c.Kind {
		return c.appendAs(b, cell, Text)
	}

	if c.mixed != nil && c.Kind == Text {
		if kind := c.kindOf(cell); slices.Contains(c.mixed, kind) && !isLocalNumber(cell) {
			return c.appendAs(b, cell, kind)
		}
	}

	return c.appendAs(b, cell, c.Kind)
}

// appendAs is appendValue for a given kind.
func (c *Column) appendAs(b []byte, cell string, kind Kind) ([]byte, error) {
	if text, marked := unmark(cell); marked && !c.raw {
		return canon.AppendString(b, text), nil
	}

	if kind == Text && !c.hasTimes() {
		return canon.AppendString(b, cell), nil
	}

	if cell = trimmed(cell); cell == "" || c.readsAsNull(cell) {
		return b, nil
	}

	switch kind {
	case Number:
		n, err := c.readNumber(cell)
		if len(n) > canon.MaxNumber {
			return nil, fmt.Errorf("has more than the %d characters that a number can have; round it, or use --column to make it a text", canon.MaxNumber)
		}

		return append(b, n...), err
	case Boolean:
		value, ok := truthValue(cell)
		if !ok || (!c.IsDeclared() && !isBoolean(cell)) {
			return nil, errors.New("is not a boolean; write true or false")
		}

		return strconv.AppendBool(b, value), nil
	case Text:
		text, err := c.readTime(cell)
		return canon.AppendString(b, text), err
	case DayFirst, MonthFirst:
		date, err := isoDate(cell, kind)
		if err == nil && c.hasTimes() {
			date, err = c.readTime(date)
		}

		return canon.AppendString(b, date), err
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
	isKnown := kind.isDate() || slices.Contains([]Kind{"", Text, Number, Boolean, Nested, Skip}, kind)
	if name = trimmed(rest); name == "" || path == "" && kind == "" || !isKnown {
		return "", "", "", fmt.Errorf("--column %.60q is not NAME=PATH:KIND; the kinds are text, number, boolean, json, date-dmy, date-mdy and skip", option)
	}
	return name, path, kind, nil
}

var (
	pathName  = regexp.MustCompile("`(?:[^`]|``)*`|[^.`\\s](?:[^.`]*[^.`\\s])?")
	wholePath = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:` + pathName.String() + `)(?:\.(?:` + pathName.String() + `)){0,31}$`)
	})
)

// ParseName returns the path of a column. Periods separate members, unless they are in backquotes or abbreviate, as in "No." and "excl. VAT".
func ParseName(name string) []string {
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
	if len(path) == 1 && path[0] != "" && trimmed(path[0]) == path[0] && slices.Equal(ParseName(path[0]), path) {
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

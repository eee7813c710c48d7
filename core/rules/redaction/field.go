// Package redaction parses the paths of redaction rules, combines them, and hides them in the content of objects.
// Package rules stores the rules, and package access decides which of them apply.
package redaction

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
)

// Strategy is how a value is hidden. A higher one hides more. The numbers are stored.
type Strategy uint8

const (
	mask Strategy = iota + 1
	replace
	omit
)

var strategies = []string{mask: "mask", replace: "replace", omit: "omit"}

// Field is a path that a rule hides.
type Field struct {
	Path        string   `cbor:"1,keyasint"`
	Strategy    Strategy `cbor:"2,keyasint"`
	Replacement string   `cbor:"3,keyasint"`
	MaskChar    string   `cbor:"4,keyasint"`
	Visible     int      `cbor:"5,keyasint,omitempty"`
	// short is the length up to which a text is masked completely, if combined rules make that more than Visible.
	short int
	// written is the path in the rule, if Path is the normal form of one of its readings. It is empty for a literal field.
	written string
}

// The limits of one rule, and its defaults.
const (
	maxPaths       = 64
	maxNames       = 16
	maxPathBytes   = 1024
	maxReplacement = 1024

	defaultReplacement = "[REDACTED]"
	defaultMaskChar    = "*"
)

// Mistake is a part of the member redactions that is invalid.
type Mistake struct {
	// Pointer is relative to the member.
	Pointer, Detail string
}

// Parse returns the fields in the member redactions of a rule's conditions.
func Parse(v canon.Value) ([]Field, *Mistake) { return ParseWith(v, CheckPath) }

// ParseWith is Parse with another check of the paths.
func ParseWith(v canon.Value, check func(path string) string) ([]Field, *Mistake) {
	if v.Kind != canon.Object || len(v.Members) > maxPaths {
		return nil, &Mistake{"", `must be an object with at most 64 paths, such as {"ssn":{"strategy":"omit"}}`}
	}

	var fields []Field
	for _, m := range v.Members {
		at := "/" + canon.Pointer(m.Name)
		if why := check(m.Name); why != "" {
			return nil, &Mistake{at, why}
		}
		if m.Value.Kind != canon.Object {
			return nil, &Mistake{at, `must be an object, such as {"strategy":"omit"}`}
		}
		f := Field{Path: m.Name, Strategy: replace, Replacement: defaultReplacement, MaskChar: defaultMaskChar}
		for _, option := range m.Value.Members {
			if why := f.set(option.Name, option.Value); why != "" {
				return nil, &Mistake{at + "/" + canon.Pointer(option.Name), why}
			}
		}
		fields = append(fields, f)
	}

	return fields, nil
}

// CheckPath returns the reason why a path is invalid, or "". It rejects the syntax of other tools, which would silently hide nothing.
func CheckPath(path string) string {
	why := CheckLiteralPath(path)
	if why == "" || len(path) > maxPathBytes {
		return why
	}

	// Backquotes allow any name, and data does not count towards the limit.
	inData, prefixed := strings.CutPrefix(path, datapath.Data+".")
	if prefixed && CheckLiteralPath(inData) == "" {
		return ""
	}

	if steps, ok := datapath.Portable.Parse(inData); ok && len(steps) <= maxNames {
		return ""
	}

	if why == tooLong {
		return why
	}

	return "is not a path; write it as in a filter, such as data.contacts.email, " +
		"and put a name with other characters than letters, digits and _ in backquotes"
}

const tooLong = "is too long; a path has at most 16 names and 1,024 bytes"

// CheckLiteralPath is CheckPath below feature level 13.
func CheckLiteralPath(path string) string {
	if strings.Count(path, ".") >= maxNames || len(path) > maxPathBytes {
		return tooLong
	}

	steps, ok := datapath.Literal.Parse(path)
	isForeign := func(s datapath.Step) bool { return s.Name == "*" || s.Name != strings.TrimSpace(s.Name) }
	if !ok || steps[0].Name == "$" || slices.ContainsFunc(steps, isForeign) {
		return "is not a path; join names by dots, and write [*] after the name of a list, as in contacts[*].email"
	}

	return ""
}

// set sets an option. It returns the reason why it is invalid, or "".
func (f *Field) set(name string, v canon.Value) string {
	text := v.Kind == canon.String
	switch name {
	case "strategy":
		n := slices.Index(strategies, v.Text)
		if !text || n < 1 {
			return "must be replace, omit or mask"
		}
		f.Strategy = Strategy(n)
	case "replacement":
		f.Replacement = v.Text
		if !text || len(v.Text) > maxReplacement {
			return "must be a string of at most 1,024 bytes"
		}
	case "mask_char":
		f.MaskChar = v.Text
		if !text || utf8.RuneCountInString(v.Text) != 1 {
			return "must be a string of one character"
		}
	case "visible_chars":
		n, err := strconv.ParseUint(v.Text, 10, 16)
		f.Visible = int(n)
		if v.Kind != canon.Number || err != nil {
			return "must be an integer from 0 to 65535"
		}
	default:
		return "is unknown; use strategy, replacement, mask_char or visible_chars"
	}
	return ""
}

// hide returns the text that a reader gets instead of a value.
func (f *Field) hide(value []byte) string {
	if f.Strategy != mask {
		return f.Replacement
	}
	text, isString := canon.Unquote(value)
	if !isString {
		return f.Replacement
	}
	chars := []rune(text)
	masked := len(chars)
	if masked > max(f.Visible, f.short) {
		masked -= f.Visible
	}
	return strings.Repeat(f.MaskChar, masked) + string(chars[masked:])
}

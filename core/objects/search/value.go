// Package search parses and evaluates filters, orders and full-text searches on the data of objects. It knows nothing about
// access. It must not be called while the log is applied, because the Unicode tables differ between releases.
package search

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/weir-store/weir/core/canon"
)

// Value is the value of an object at a path, encoded so that equal values have equal bytes, and the order of the bytes is the
// order of the values. Null is empty.
type Value []byte

// The first byte of a Value. Keys of unique fields are stored, so these numbers must not change.
const (
	tagNull byte = iota
	tagBool
	tagNumber
	tagText
	tagMap
	// tagList is followed by the distinct elements in order, each after its length.
	tagList
	// tagCut is followed by the beginning of a value that is too long for a column.
	tagCut
	// tagQualified is followed by an ID from the data of a copy, and by its importer. It exists only during a query.
	tagQualified
)

// ValueOf returns the Value of a JSON value that is not a list.
func ValueOf(v canon.Value) Value {
	switch v.Kind {
	case canon.Bool:
		if v.Bool {
			return Value{tagBool, 1}
		}
		return Value{tagBool, 0}
	case canon.Number:
		return appendNumber(Value{tagNumber}, v.Text)
	case canon.String:
		return Text(v.Text)
	case canon.Array, canon.Object:
		return Value{tagMap}
	case canon.Null:
	}
	return nil
}

// Text returns the Value of a text: in NFC, and in UTC with nine decimals if it is a time of RFC 3339.
func Text(s string) Value {
	if t, ok := parseTime(s); ok {
		return timeText(t)
	}
	v := append(make(Value, 0, len(s)+1), tagText)
	return append(v, norm.NFC.String(s)...)
}

// timeLayout is the form of a time in a Value.
const timeLayout = "2006-01-02T15:04:05.000000000Z"

func timeText(t time.Time) Value {
	v := append(make(Value, 0, len(timeLayout)+1), tagText)
	return t.UTC().AppendFormat(v, timeLayout)
}

func parseTime(s string) (time.Time, bool) {
	const shortest, longest = len("2006-01-02T15:04:05Z"), 64
	if len(s) < shortest || len(s) > longest || s[4] != '-' || s[13] != ':' || s[19] == ',' {
		return time.Time{}, false
	}
	t, err := time.ParseInLocation(time.RFC3339, strings.ToUpper(s), time.UTC)
	return t, err == nil
}

func (v Value) tag() byte {
	if len(v) == 0 {
		return tagNull
	}
	return v[0]
}

// Scalar reports whether the value is a boolean, a number or a text.
func (v Value) Scalar() bool { return v.tag() >= tagBool && v.tag() <= tagText }

// AppendKey appends a scalar with its length. Equal values append equal bytes.
func (v Value) AppendKey(b []byte, ignoreCase bool) []byte {
	if ignoreCase && v.tag() == tagText {
		v = appendFolded(Value{tagText}, v[1:])
	}
	return append(binary.AppendUvarint(b, uint64(len(v))), v...)
}

// appendFolded appends a text without its case, in NFC.
func appendFolded(b, text []byte) []byte {
	start := len(b)
	for _, c := range text {
		if c >= utf8.RuneSelf {
			return append(b[:start], norm.NFC.Bytes(cases.Fold().Bytes(text))...)
		}
		b = append(b, lower(c))
	}
	return b
}

func lower(c byte) byte {
	if c >= 'A' && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// listOf returns the Value of a list. It changes the order of the elements.
func listOf(elements []Value) Value {
	slices.SortFunc(elements, func(a, b Value) int { return bytes.Compare(a, b) })
	list := Value{tagList}
	for _, e := range slices.CompactFunc(elements, func(a, b Value) bool { return bytes.Equal(a, b) }) {
		list = e.AppendKey(list, false)
	}
	return list
}

// elements returns the elements of a list, or else the value itself.
func (v Value) elements() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if v.tag() != tagList {
			yield(v)
			return
		}
		for rest := v[1:]; len(rest) > 0; {
			n, size := binary.Uvarint(rest)
			if rest = rest[size:]; !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// JSON returns a scalar in its normal form, and null for all other values.
func (v Value) JSON() canon.Value {
	switch v.tag() {
	case tagBool:
		return canon.Value{Kind: canon.Bool, Bool: v[1] == 1}
	case tagNumber:
		return canon.Value{Kind: canon.Number, Text: formatNumber(v[1:])}
	case tagText:
		return canon.Value{Kind: canon.String, Text: string(v[1:])}
	}
	return canon.Value{}
}

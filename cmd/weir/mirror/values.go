package mirror

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
)

// The digits that the type numeric can have before and after the decimal point, also within jsonb.
const (
	maxWholeDigits    = 131_072
	maxFractionDigits = 16_383
)

// maxOffset is the first offset of a time zone that PostgreSQL refuses, in seconds.
const maxOffset = 16 * 60 * 60

// encode returns a value as PostgreSQL reads it for a type, or nil for NULL. It reports false if that loses the value
// or a part of it.
func encode(v canon.Value, to sqlType) (_ *string, whole bool) {
	if v.Kind == canon.Null {
		return nil, true
	}

	if to == sqlJSON {
		if v, whole = storable(v); v.Kind == canon.Null {
			return nil, false
		}

		return new(string(v.Append(nil))), whole
	}

	if text, ok := encodeScalar(v, to); ok {
		return &text, true
	}

	return nil, false
}

func encodeScalar(v canon.Value, to sqlType) (string, bool) {
	switch {
	case v.Kind == canon.Bool && to == sqlBoolean:
		return strconv.FormatBool(v.Bool), true
	case v.Kind == canon.Number && to == sqlNumeric:
		return v.Text, fitsNumeric(v.Text)
	case v.Kind == canon.Number && to == sqlBigint:
		return encodeInteger(v.Text)
	case v.Kind == canon.String && to == sqlText:
		return v.Text, !strings.ContainsRune(v.Text, 0)
	case v.Kind == canon.String && to == sqlDate:
		day, err := time.Parse(time.DateOnly, v.Text)
		return v.Text, err == nil && day.Year() > 0
	case v.Kind == canon.String && to == sqlTimestamp:
		return encodeTime(v.Text)
	}

	return "", false
}

func fitsNumeric(number string) bool {
	n, ok := canon.ParseScientific(number)

	return ok && len(n.Digits)+n.Exponent <= maxWholeDigits && -n.Exponent <= maxFractionDigits
}

// encodeInteger also accepts 1.0 and 1e3, which are integers in JSON Schema.
func encodeInteger(number string) (string, bool) {
	const maxDigits = 19

	n, ok := canon.ParseScientific(number)
	digits := strings.TrimRight(n.Digits, "0")
	if digits == "" {
		return "0", ok
	}

	zeros := n.Exponent + len(n.Digits) - len(digits)
	if zeros < 0 || len(digits)+zeros > maxDigits {
		return "", false
	}

	digits += strings.Repeat("0", zeros)
	if n.Negative {
		digits = "-" + digits
	}

	_, err := strconv.ParseInt(digits, 10, 64)

	return digits, err == nil
}

// encodeTime does not leave the text to PostgreSQL, which reads "now" as a time, and applies the zone of its session.
func encodeTime(text string) (string, bool) {
	const secondsAt = len("2006-01-02T15:04")

	var leap time.Duration
	if len(text) > secondsAt && strings.HasPrefix(text[secondsAt:], ":60") {
		text = text[:secondsAt] + ":59" + text[secondsAt+len(":60"):]
		leap = time.Second
	}

	t, ok := search.ParseTime(text)
	if _, offset := t.Zone(); offset >= maxOffset || offset <= -maxOffset {
		t = t.UTC()
	}

	return t.Add(leap).Format(time.RFC3339Nano), ok && t.Year() > 0
}

// storable returns a value with null for the strings and numbers that jsonb refuses, and without the fields whose
// names it refuses. It reports whether the value is unchanged.
func storable(v canon.Value) (_ canon.Value, whole bool) {
	if isStorable(v) {
		return v, true
	}

	if v.Kind != canon.Array && v.Kind != canon.Object {
		return canon.Value{}, false
	}

	kept := canon.Value{Kind: v.Kind}
	for _, item := range v.Elems {
		item, _ = storable(item)
		kept.Elems = append(kept.Elems, item)
	}

	for _, m := range v.Members {
		if !strings.ContainsRune(m.Name, 0) {
			m.Value, _ = storable(m.Value)
			kept.Members = append(kept.Members, m)
		}
	}

	return kept, false
}

func isStorable(v canon.Value) bool {
	switch v.Kind {
	case canon.String:
		return !strings.ContainsRune(v.Text, 0)
	case canon.Number:
		return fitsNumeric(v.Text)
	case canon.Array:
		return !slices.ContainsFunc(v.Elems, func(item canon.Value) bool { return !isStorable(item) })
	}

	return !slices.ContainsFunc(v.Members, func(m canon.Member) bool {
		return strings.ContainsRune(m.Name, 0) || !isStorable(m.Value)
	})
}

package canon

import (
	"strconv"
	"strings"
)

// Scientific is the number Digits × 10^Exponent, as a JSON text has written it.
type Scientific struct {
	Negative bool
	// Digits has no leading zeros, and is empty for 0.
	Digits   string
	Exponent int
}

// ParseScientific splits a valid JSON number. It returns false if the exponent does not fit into 31 bits.
func ParseScientific(text string) (n Scientific, ok bool) {
	text, n.Negative = strings.CutPrefix(text, "-")
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		exponent, err := strconv.ParseInt(text[at+1:], 10, 31)
		if err != nil {
			return n, false
		}
		text, n.Exponent = text[:at], int(exponent)
	}
	whole, fraction, _ := strings.Cut(text, ".")
	n.Digits = strings.TrimLeft(whole+fraction, "0")
	n.Exponent -= len(fraction)
	return n, true
}

// AppendNumberKey appends a text that only JSON numbers of equal value share. One with a huge exponent equals only the same text.
// Replicas compare these keys, so they are part of the feature level.
func AppendNumberKey(b []byte, text string) []byte {
	n, ok := ParseScientific(text)
	if !ok {
		return append(b, text...)
	}
	digits := strings.TrimRight(n.Digits, "0")
	if digits == "" {
		return append(b, '0')
	}
	if n.Negative {
		b = append(b, '-')
	}
	return strconv.AppendInt(append(append(b, digits...), 'e'), int64(n.Exponent+len(n.Digits)-len(digits)), 10)
}

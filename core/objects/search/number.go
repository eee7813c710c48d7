package search

import (
	"bytes"
	"math/big"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// A number is encoded as its sign and, unless it is zero, as the exponent e and the digits d of 0.d × 10^e. The exponent is its
// length and its bytes, so it can have any size and is never expanded. Negative numbers and exponents are inverted.
const (
	negative byte = iota
	zero
	positive

	// exponentBias is added to the length of an exponent.
	exponentBias = 0x80
)

// appendNumber appends the encoding of a valid JSON number.
func appendNumber(b []byte, text string) []byte {
	text, minus := strings.CutPrefix(text, "-")
	if !minus && len(text) <= canon.MaxNumber && text[0] != '0' && !strings.ContainsAny(text, "eE") { // the usual case needs no big numbers
		whole, fraction, _ := strings.Cut(text, ".")
		b = append(append(append(b, positive, exponentBias+1, byte(len(whole))), whole...), fraction...)
		return bytes.TrimRight(b, "0") // the first digit is not 0
	}
	var exponent, shift big.Int
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent.SetString(text[i+1:], 10)
		text = text[:i]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return append(b, zero)
	}
	size := exponent.Add(&exponent, shift.SetInt64(int64(len(digits)-len(fraction)))).Bytes()
	start := len(b)
	b = append(append(b, positive, exponentBias+byte(len(size))), size...)
	if exponent.Sign() < 0 {
		invert(b[start+1:])
	}
	b = append(b, strings.TrimRight(digits, "0")...)
	if minus {
		b = append(b, 0) // so that -0.12 follows -0.123
		b[start] = negative
		invert(b[start+1:])
	}
	return b
}

func invert(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// formatNumber returns an encoded number as JSON, with an exponent only if it would otherwise need many zeros.
func formatNumber(encoded []byte) string {
	sign, b := "", slices.Clone(encoded[1:])
	switch encoded[0] {
	case zero:
		return "0"
	case negative:
		invert(b)
		sign, b = "-", b[:len(b)-1]
	}
	small := b[0] < exponentBias
	if small {
		invert(b[:1+^b[0]-exponentBias])
	}
	end := 1 + b[0] - exponentBias
	exponent, digits := new(big.Int).SetBytes(b[1:end]), string(b[end:])
	if small {
		exponent.Neg(exponent)
	}
	const mostZeros = 20
	switch e := int(exponent.Int64()); {
	case exponent.BitLen() > 16, e < -mostZeros, e > len(digits)+mostZeros:
		return sign + strings.TrimSuffix(digits[:1]+"."+digits[1:], ".") + "e" + exponent.Sub(exponent, big.NewInt(1)).String()
	case e <= 0:
		return sign + "0." + strings.Repeat("0", -e) + digits
	case e < len(digits):
		return sign + digits[:e] + "." + digits[e:]
	default:
		return sign + digits + strings.Repeat("0", e-len(digits))
	}
}

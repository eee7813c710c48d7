package schema

import (
	"bytes"
	"cmp"
	"math/big"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

const maxExponent = 400

// decimal is the exact number sign × digits × 10^exponent. The digits neither begin nor end with 0.
type decimal struct {
	sign, exponent, length int
	// digits has room for the longest number that canon accepts.
	digits [64]byte
}

// splitExponent splits a JSON number. An exponent that is too large for an int becomes the largest one.
func splitExponent(text string) (mantissa string, exponent int) {
	for i := range len(text) {
		if text[i] == 'e' || text[i] == 'E' {
			exponent, _ = strconv.Atoi(text[i+1:])
			return text[:i], exponent
		}
	}
	return text, 0
}

func exponentFits(text string) bool {
	_, exponent := splitExponent(text)
	return -maxExponent <= exponent && exponent <= maxExponent
}

func parseDecimal(text string) (d decimal) {
	text, d.exponent = splitExponent(text)
	d.sign = 1
	for i := range len(text) {
		switch c := text[i]; {
		case c == '-':
			d.sign = -1
		case c == '.':
			d.exponent -= len(text) - i - 1
		case c != '0' || d.length > 0:
			d.digits[d.length] = c
			d.length++
		}
	}
	for d.length > 0 && d.digits[d.length-1] == '0' {
		d.length, d.exponent = d.length-1, d.exponent+1
	}
	if d.length == 0 {
		return decimal{}
	}
	return d
}

func (e *evaluation) decimal(v *canon.Value) decimal {
	e.spend(1 + len(v.Text)/8)
	return parseDecimal(v.Text)
}

func (d decimal) compare(other *decimal) int {
	if d.sign != other.sign {
		return cmp.Compare(d.sign, other.sign)
	}
	return d.sign * cmp.Or(cmp.Compare(d.length+d.exponent, other.length+other.exponent), bytes.Compare(d.digits[:d.length], other.digits[:other.length]))
}

// scaled returns the absolute value in units of 10^unit, if that is an integer of at most 18 digits.
func (d decimal) scaled(unit int) (n uint64, ok bool) {
	zeros := d.exponent - unit
	if zeros < 0 || d.length+zeros > 18 {
		return 0, false
	}
	for _, c := range d.digits[:d.length] {
		n = 10*n + uint64(c-'0')
	}
	for range zeros {
		n *= 10
	}
	return n, true
}

// isMultiple reports whether d is a multiple of a positive number.
func (e *evaluation) isMultiple(d decimal, of *decimal) bool {
	if d.sign == 0 || d.exponent < of.exponent { // the digits of d are not a multiple of 10
		return d.sign == 0
	}
	e.spend(2)
	a, small := d.scaled(of.exponent)
	if b, ok := of.scaled(of.exponent); small && ok {
		return a%b == 0
	}
	zeros := min(d.exponent-of.exponent, 4*of.length) // the divisor has fewer factors 2 and 5
	e.spend(30 + (d.length+zeros)/2)
	x, _ := new(big.Int).SetString(string(d.digits[:d.length])+strings.Repeat("0", zeros), 10)
	y, _ := new(big.Int).SetString(string(of.digits[:of.length]), 10)
	return x.Mod(x, y).Sign() == 0
}

// bound is a keyword that limits a number, with the results of the comparison that it allows.
type bound struct {
	keyword, words string
	low, high      int
}

var bounds = []struct{ inclusive, exclusive bound }{
	{bound{"minimum", "at least", 0, 1}, bound{"exclusiveMinimum", "greater than", 1, 1}},
	{bound{"maximum", "at most", -1, 0}, bound{"exclusiveMaximum", "less than", -1, -1}},
}

// limit adds the check of a bound, unless its value is nil.
func (s *subschema) limit(b bound, value *canon.Value) {
	if value == nil {
		return
	}
	limit := parseDecimal(value.Text)
	s.require(b.keyword, "must be "+b.words+" "+value.Text, func(e *evaluation, v *canon.Value) bool {
		if v.Kind != canon.Number {
			return true
		}
		order := e.decimal(v).compare(&limit)
		return b.low <= order && order <= b.high
	})
}

// numbers compiles the keywords for numbers.
func (s *subschema) numbers() {
	for _, b := range bounds {
		inclusive, exclusive := s.keyword(b.inclusive.keyword), s.keyword(b.exclusive.keyword)
		switch {
		case exclusive == nil || exclusive.Kind != canon.Bool:
			s.limit(b.inclusive, inclusive)
			s.limit(b.exclusive, exclusive)
		case exclusive.Bool: // in draft-04, the keyword changes the meaning of the other one
			s.limit(b.exclusive, inclusive)
		default:
			s.limit(b.inclusive, inclusive)
		}
	}
	if v := s.keyword("multipleOf"); v != nil {
		of := parseDecimal(v.Text)
		s.require("multipleOf", "must be a multiple of "+v.Text, func(e *evaluation, v *canon.Value) bool {
			return v.Kind != canon.Number || e.isMultiple(e.decimal(v), &of)
		})
	}
}

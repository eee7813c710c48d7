// Package format checks texts against the grammars of the RFCs that JSON Schema names for its formats.
package format

import (
	"strings"
	"unicode/utf8"
)

// Format is the check of one format.
type Format struct {
	Valid func(text string) bool
	// international is set if the check can decode the labels of a domain name.
	international bool
}

// ByName has the formats of this package.
var ByName = map[string]Format{
	"date":          {Valid: isDate},
	"date-time":     {Valid: isDateTime},
	"duration":      {Valid: isDuration},
	"email":         {Valid: isEmail},
	"hostname":      {Valid: isHostname, international: true},
	"idn-email":     {Valid: isInternationalEmail, international: true},
	"idn-hostname":  {Valid: isInternationalHostname, international: true},
	"ipv4":          {Valid: isIPv4},
	"ipv6":          {Valid: isIPv6},
	"iri":           {Valid: iri.isAbsolute},
	"iri-reference": {Valid: iri.isReference},
	"period":        {Valid: isPeriod},
	"time":          {Valid: isTime},
	"uri":           {Valid: uri.isAbsolute},
	"uri-reference": {Valid: uri.isReference},
	"uri-template":  {Valid: isTemplate},
}

// Steps returns the work of checking a text.
func (f Format) Steps(text string) int {
	steps := 16 + 2*len(text)
	if f.international && (!isASCII(text) || strings.Contains(text, "--")) {
		steps += 40 * min(len(text), maxInternationalName)
	}
	return steps
}

func isLetter(r rune) bool       { return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' }
func isDigit(r rune) bool        { return '0' <= r && r <= '9' }
func isAlphanumeric(r rune) bool { return isLetter(r) || isDigit(r) }
func isHexadecimal(r rune) bool  { return isDigit(r) || 'a' <= r && r <= 'f' || 'A' <= r && r <= 'F' }

// consistsOf reports whether a text has only allowed characters. It may be empty.
func consistsOf(text string, allowed func(rune) bool) bool {
	for _, r := range text {
		if !allowed(r) {
			return false
		}
	}
	return true
}

func isASCII(text string) bool {
	return consistsOf(text, func(r rune) bool { return r < utf8.RuneSelf })
}

func isNumber(text string) bool { return text != "" && consistsOf(text, isDigit) }

// isList reports whether all parts between the separators of a text are valid. An empty text has one empty part.
func isList(text, separator string, valid func(part string) bool) bool {
	for part := range strings.SplitSeq(text, separator) {
		if !valid(part) {
			return false
		}
	}
	return true
}

// cutPrefixFold is strings.CutPrefix for a prefix in ASCII, in either case.
func cutPrefixFold(text, prefix string) (after string, found bool) {
	if len(text) < len(prefix) || !strings.EqualFold(text[:len(prefix)], prefix) {
		return text, false
	}
	return text[len(prefix):], true
}

// between returns a text without its first and its last part, and reports whether it has both.
func between(text, first, last string) (inner string, ok bool) {
	inner, begins := strings.CutPrefix(text, first)
	inner, ends := strings.CutSuffix(inner, last)
	return inner, begins && ends
}

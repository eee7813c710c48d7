package datatypes

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// names has the identifiers of one namespace, each with the number of times that it was asked for.
type names map[string]int

func newNames(reserved ...string) names {
	n := names{}
	for _, name := range reserved {
		n[name] = 1
	}
	return n
}

// claim returns an unused identifier: the preferred one, or that with a number.
func (n names) claim(preferred string) string {
	name := preferred
	for n[name] > 0 {
		n[preferred]++
		name = preferred + strconv.Itoa(n[preferred])
	}

	n[name] = 1
	return name
}

// words splits a name at the characters that some language does not allow in an identifier. Python compares
// identifiers in NFKC, and older compilers do not know all letters beyond the first plane.
func words(name string) []string {
	return strings.FieldsFunc(norm.NFKC.String(name), func(r rune) bool {
		allowed := unicode.IsLetter(r) || unicode.IsDigit(r)
		return !allowed || r > 0xffff || unicode.Is(unicode.Pattern_Syntax, r)
	})
}

// initialisms are written in capitals.
var initialisms = []string{"api", "html", "http", "id", "ip", "json", "sku", "uri", "url", "uuid"}

// pascal converts a name: owner_id becomes OwnerID.
func pascal(name string) string {
	var b strings.Builder
	for _, word := range words(name) {
		if slices.Contains(initialisms, word) {
			word = strings.ToUpper(word)
		}

		first, size := utf8.DecodeRuneInString(word)
		b.WriteString(string(unicode.ToUpper(first)) + word[size:])
	}
	return norm.NFKC.String(b.String())
}

var signs = strings.NewReplacer(
	"+", " plus ", "#", " sharp ", "*", " star ", "<", " less ", ">", " greater ", "=", " equal ", "!", " not ")

// spellSigns replaces the signs that distinguish values such as A+ and A-. With numbers in their place, the meaning of
// a constant would depend on the order of the values.
func spellSigns(value string) string {
	if rest, ok := strings.CutPrefix(value, "-"); ok {
		value = "minus " + rest
	}
	if rest, ok := strings.CutSuffix(value, "-"); ok {
		value = rest + " minus"
	}

	return signs.Replace(value)
}

// exported returns an identifier that begins with a capital letter: 2fa becomes X2fa.
func exported(name string) string {
	converted := pascal(name)
	if first, _ := utf8.DecodeRuneInString(converted); !unicode.IsUpper(first) {
		return "X" + converted
	}
	return converted
}

// commentLines wraps a text for a comment. Characters that are not visible become spaces, so that it cannot end one.
func commentLines(text string) (lines []string) {
	const width = 100

	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(word) < width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}

	return lines
}

package canon

import (
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// NormalizeText returns the form in which texts are stored if they are compared with others:
// normalized to NFC, without surrounding white space. It must not be called while the log is
// applied, because the Unicode tables differ between releases.
func NormalizeText(text string) string { return norm.NFC.String(strings.TrimSpace(text)) }

// Compose returns a text in NFC, with its white space. Like NormalizeText, it must not be called while the log is applied.
func Compose(text string) string { return norm.NFC.String(text) }

// Leads returns the possible beginnings, up to the first accent, of texts whose NormalizeText form
// is compared, apart from leading white space. It returns one text, or two if the first accent has
// a composed and a decomposed form.
func Leads(compared string) []string {
	decomposed := norm.NFD.String(compared)
	for i, r := range compared {
		if other, _ := utf8.DecodeRuneInString(decomposed[i:]); other != r {
			return []string{compared[:i] + string(r), compared[:i] + string(other)}
		}
	}
	return []string{compared}
}

package strength

import (
	"strings"

	"github.com/trustelem/zxcvbn/match"
)

// leetWords finds the words in which symbols replace letters, such as "p@ssw0rd".
func (d dictionary) leetWords(password string) []*match.Match {
	var found []*match.Match
	for _, table := range leetTables(password) {
		for _, m := range d.words(table.decode(password)) {
			// Symbols and letters have one byte each, so the offsets also apply to the password.
			m.Token = password[m.I : m.J+1]
			m.Sub = table.usedIn(m.Token)
			m.L33t = true
			if len(m.Token) > 1 && len(m.Sub) > 0 {
				found = append(found, m)
			}
		}
	}
	return found
}

// decode replaces the symbols in a text with their letters.
func (t leetTable) decode(text string) string {
	decoded := []byte(text)
	for _, s := range t {
		for i := range decoded {
			if text[i] == s.symbol {
				decoded[i] = s.letter
			}
		}
	}
	return string(decoded)
}

// usedIn returns the letters for the symbols that occur in a token.
func (t leetTable) usedIn(token string) map[string]string {
	letters := map[string]string{}
	for _, s := range t {
		if strings.IndexByte(token, s.symbol) >= 0 {
			letters[string(s.symbol)] = string(s.letter)
		}
	}
	return letters
}

// Package strength estimates whether a password is easy to guess. It finds the patterns in the
// password, and the package scoring of github.com/trustelem/zxcvbn counts the guesses.
//
// It replaces that library's package matching, which builds its dictionaries at every start of
// a program. It finds the same patterns, even where the library's result is accidental, so that
// a password that was valid stays valid. The comments name these cases.
package strength

import (
	"slices"
	"unicode/utf8"

	"github.com/trustelem/zxcvbn/match"
	"github.com/trustelem/zxcvbn/scoring"
)

// minGuesses is the number of guesses at which the zxcvbn score 3 begins.
const minGuesses = 1e8 + 5

// Guessable reports whether a password has a zxcvbn score below 3, which means about 10^8
// guesses. The identifier of its owner counts as the most common word. Invalid UTF-8 is guessable.
//
// The time grows faster than the length of the password, so the caller must limit the length.
func Guessable(password, identifier string) bool {
	return guesses(password, identifier) < minGuesses
}

// guesses estimates the number of attempts that are needed to find a password.
func guesses(password, identifier string) float64 {
	if !utf8.ValidString(password) {
		return 0
	}
	return scoring.MostGuessableMatchSequence(password, patterns(password, identifier), false).Guesses
}

// patterns returns all patterns in a password, with the fields that scoring reads. The order of
// matches with the same position can affect the estimate, so the kinds are in zxcvbn's order.
func patterns(password, identifier string) []*match.Match {
	dict := newDictionary(identifier)
	return slices.Concat(
		dict.words(password),
		dict.reversedWords(password),
		dict.leetWords(password),
		walks(password),
		repeats(password),
		sequences(password),
		recentYears(password),
		dates(password),
	)
}

// newMatch returns a match for password[start:end]. Its field J is the offset of the last byte.
func newMatch(pattern, password string, start, end int) *match.Match {
	return &match.Match{Pattern: pattern, I: start, J: end - 1, Token: password[start:end]}
}

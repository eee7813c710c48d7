package strength

import (
	"strings"
	"unicode/utf8"

	"github.com/trustelem/zxcvbn/match"
)

// repeats finds text that occurs several times in a row, such as "abcabc", from left to right.
// A repeat does not include a line feed.
func repeats(password string) []*match.Match {
	var found []*match.Match
	end := 0
	for start := range password {
		if start < end {
			continue
		}
		line, _, _ := strings.Cut(password[start:], "\n")
		token := leadingRepeat(line)
		if token == "" {
			continue
		}
		end = start + len(token)
		m := newMatch("repeat", password, start, end)
		unit := shortestUnit(token)
		m.BaseGuesses = guesses(unit, "")
		// zxcvbn divides characters by bytes, so the count is too low for non-ASCII text.
		m.RepeatCount = utf8.RuneCountInString(token) / len(unit)
		found = append(found, m)

		// If the last character has several bytes, zxcvbn ends the match at the first of them
		// and stops searching.
		if _, size := utf8.DecodeLastRuneInString(token); size > 1 {
			m.J = end - size
			break
		}
	}
	return found
}

// leadingRepeat returns the repeat at the beginning of a text, or "". It considers the shortest
// and the longest prefix that is repeated, and chooses the one whose copies cover more.
func leadingRepeat(text string) string {
	var ofShortest, ofLongest string
	for size := 1; size <= len(text)/2; size++ {
		covered := coveredByPrefix(text, size)
		if covered == size {
			continue
		}
		ofLongest = text[:covered]
		if ofShortest == "" {
			ofShortest = ofLongest
		}
	}
	if len(ofLongest) > len(ofShortest) {
		return ofLongest
	}
	return ofShortest
}

// shortestUnit returns the shortest text of which a token consists, such as "ab" for "abababab".
func shortestUnit(token string) string {
	size := 1
	for coveredByPrefix(token, size) < len(token) {
		size++
	}
	return token[:size]
}

// coveredByPrefix returns how many bytes text[:size] and its consecutive copies cover.
func coveredByPrefix(text string, size int) int {
	covered := size
	for strings.HasPrefix(text[covered:], text[:size]) {
		covered += size
	}
	return covered
}

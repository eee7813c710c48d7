// Package similar finds the word that a misspelt one was meant to be.
package similar

import (
	"strings"
	"unicode"
)

// longest is the number of characters beyond which words are similar only if their folded forms are equal.
const longest = 64

// Closest returns the candidate that is most similar to a word, the first of several; false if none is similar. Words
// are similar if they differ in case, in separators, in the ending of a plural, or by a typing error: one, or two from
// 8 letters on. Words that differ only in their digits, such as line1 and line2, are not. A candidate that equals the
// word is skipped.
//
// The result depends on Unicode tables, so it must not decide the outcome of a logged command.
func Closest(word string, candidates []string) (closest string, found bool) {
	folded := fold(word)
	best := allowance(folded) + 1
	for _, candidate := range candidates {
		if candidate == word {
			continue
		}

		if d := difference(folded, fold(candidate), best); d < best {
			best = d
			closest = candidate
			found = true
		}
	}

	return closest, found
}

// fold returns the letters and digits of a word, in lower case.
func fold(word string) []rune {
	return []rune(strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}

		return unicode.ToLower(r)
	}, word))
}

// allowance returns the number of typing errors that a word can have.
func allowance(word []rune) int {
	switch {
	case len(word) < 3, len(word) > longest:
		return 0
	case len(word) < 8:
		return 1
	}

	return 2
}

// difference returns the number of typing errors between two folded words, or limit if there are at least as many.
func difference(a, b []rune, limit int) int {
	first := string(a)
	second := string(b)
	if first == second || isPlural(first, second) || isPlural(second, first) {
		return 0
	}

	if max(len(a)-len(b), len(b)-len(a)) >= limit || len(a) > longest || withoutDigits(first) == withoutDigits(second) {
		return limit
	}

	return min(distance(a, b), limit)
}

func isPlural(plural, singular string) bool {
	stem, endsInY := strings.CutSuffix(singular, "y")

	return plural == singular+"s" || plural == singular+"es" || (endsInY && plural == stem+"ies")
}

func withoutDigits(word string) string {
	return strings.Join(strings.FieldsFunc(word, unicode.IsDigit), "")
}

// distance returns the least number of insertions, deletions, replacements and swaps of neighbors that turn a into b.
func distance(a, b []rune) int {
	// rows has the distances between the last three prefixes of a and each prefix of b.
	var rows [3][]int
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
	}

	for i := range len(a) + 1 {
		row := rows[i%3]
		above := rows[(i+2)%3]
		for j := range row {
			if i == 0 || j == 0 {
				row[j] = i + j
				continue
			}

			row[j] = min(above[j], row[j-1], above[j-1]) + 1
			if a[i-1] == b[j-1] {
				row[j] = min(row[j], above[j-1])
			}

			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], rows[(i+1)%3][j-2]+1)
			}
		}
	}

	return rows[len(a)%3][len(b)]
}

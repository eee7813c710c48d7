package strength

import (
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/trustelem/zxcvbn/frequency"
	"github.com/trustelem/zxcvbn/match"
)

// dictionary contains the words to search for, in lower case.
type dictionary struct {
	ranks      map[string]int // position of each word in its frequency list, from 1
	identifier string         // an additional word of rank 1; empty for none
	longest    int            // characters of the longest word
}

// commonWords merges the frequency lists on first use. No word is in more than one list.
var commonWords = sync.OnceValue(func() dictionary {
	size := 0
	for _, list := range frequency.FrequencyLists {
		size += len(list)
	}
	d := dictionary{ranks: make(map[string]int, size)}
	for _, list := range frequency.FrequencyLists {
		for i, word := range list {
			d.ranks[word] = i + 1
			d.longest = max(d.longest, utf8.RuneCountInString(word))
		}
	}
	return d
})

// newDictionary returns the common words and an identifier.
func newDictionary(identifier string) dictionary {
	d := commonWords()
	d.identifier = strings.ToLower(identifier)
	d.longest = max(d.longest, utf8.RuneCountInString(identifier))
	return d
}

// words finds all words in a text, ignoring case.
func (d dictionary) words(text string) []*match.Match {
	var found []*match.Match
	add := func(start, end int, word string, rank int) {
		m := newMatch("dictionary", text, start, end)
		m.MatchedWord, m.Rank = word, rank
		found = append(found, m)
	}
	for start := range text {
		length := 0
		for last := range text[start:] {
			length++
			if length > d.longest {
				break
			}
			// As in zxcvbn, a candidate includes only the first byte of its last character. So a
			// word that ends with a non-ASCII letter is not found.
			end := start + last + 1
			word := strings.ToLower(text[start:end])
			if rank, ok := d.ranks[word]; ok {
				add(start, end, word, rank)
			}
			if word == d.identifier {
				add(start, end, word, 1)
			}
		}
	}
	return found
}

// reversedWords finds the words that are written backwards.
func (d dictionary) reversedWords(password string) []*match.Match {
	found := d.words(backwards(password))
	last := len(password) - 1
	for _, m := range found {
		m.I, m.J = last-m.J, last-m.I
		m.Token = backwards(m.Token)
		m.Reversed = true
	}
	return found
}

func backwards(text string) string {
	chars := []rune(text)
	slices.Reverse(chars)
	return string(chars)
}

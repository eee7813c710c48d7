package search

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

const (
	// maxTokens is the number of words of a search that count. Adjacent characters of a script without spaces are one word.
	maxTokens = 16
	// maxJoined is the number of such characters of a search that count, apart from the first of each word.
	maxJoined = 256
)

// quotes are the characters that begin and end a phrase, as keyboards and word processors write them.
const quotes = `"“”„`

// term is a word or a phrase of a search.
type term struct {
	// phrase must occur in one field.
	phrase []word
	// words are the entries of the index that the phrase implies, at most maxTokens. A single one also implies the phrase.
	words    []word
	excluded bool
}

type word struct {
	letters []byte
	// prefix also accepts longer words, and joined is token.joined.
	prefix, joined bool
}

func (w *word) accepts(letters []byte) bool {
	return bytes.HasPrefix(letters, w.letters) && (w.prefix || len(letters) == len(w.letters))
}

// Search sets the words that objects must contain. Every text is valid.
func (q *Query) Search(text string) {
	q.searches = true
	var s splitter
	words, joined := 0, 0
	for words < maxTokens && joined < maxJoined && text != "" {
		var t term
		text, t.excluded = strings.CutPrefix(strings.TrimLeftFunc(text, unicode.IsSpace), "-")
		var phrase string
		phrase, text = cutPhrase(text)
		for i, token := range s.split(phrase) {
			if token.joined {
				joined++
			} else {
				words++
			}
			if words > maxTokens || joined > maxJoined {
				break
			}
			after := strings.TrimLeft(phrase[token.end:], quotes)
			t.add(&s, i, i+1 == len(s.tokens) && strings.HasPrefix(after, "*"))
		}
		if len(t.phrase) > 0 {
			t.words = t.words[:min(len(t.words), maxTokens)]
			q.terms = append(q.terms, t)
		}
	}
}

// add adds a token of the text that was split last.
func (t *term) add(s *splitter, i int, prefix bool) {
	w := word{letters: slices.Clone(s.word(i)), prefix: prefix, joined: s.tokens[i].joined}
	t.phrase = append(t.phrase, w)
	if w.joined {
		if !s.tokens[i-1].joined { // the pair implies its first character
			t.words = t.words[:len(t.words)-1]
		}
		w = word{letters: slices.Clone(s.pair(i))}
	}
	t.words = append(t.words, w)
}

// cutPhrase returns the text up to the next space or quote. If it begins with a quote, it ends with the next one.
func cutPhrase(text string) (phrase, rest string) {
	first, size := utf8.DecodeRuneInString(text)
	quoted := strings.ContainsRune(quotes, first)
	end := strings.IndexFunc(text[size:], func(r rune) bool { return strings.ContainsRune(quotes, r) || !quoted && unicode.IsSpace(r) })
	switch {
	case unicode.IsSpace(first):
		return "", text
	case end < 0:
		return text, ""
	case !quoted && isInchMark(text, size+end):
		end++
	case quoted:
		_, closing := utf8.DecodeRuneInString(text[size+end:])
		end += closing
		if strings.HasPrefix(text[size+end:], "*") {
			end++
		}
	}
	return text[:size+end], text[size+end:]
}

// isInchMark reports whether the character at a position is a quote between a digit and a space, as in 27" monitor.
func isInchMark(text string, at int) bool {
	return strings.HasPrefix(text[at:], `" `) && text[at-1] >= '0' && text[at-1] <= '9'
}

// occursAt reports whether the phrase begins at a token of the text that was split last.
func (t *term) occursAt(s *splitter, at int) bool {
	for i := range t.phrase {
		s.work += workPerByte
		if at+i == len(s.tokens) || !t.phrase[i].accepts(s.word(at+i)) || t.phrase[i].joined && !s.tokens[at+i].joined {
			return false
		}
	}
	return true
}

// rank reports whether data match the search. The rank is the sum of the lengths of the shortest field with each word.
func (q *Query) rank(s *splitter, data canon.Value) (rank int, ok bool) {
	var occurs [maxTokens]bool
	var shortest [maxTokens][maxTokens]int
	q.eachSearched(data, func(_ Path, text string) {
		length := min(len(s.split(text)), maxLength)
		for i := range q.terms {
			s.work += workPerByte * (1 + len(s.tokens)) * len(q.terms[i].words)
			for at := 0; at < len(s.tokens) && !occurs[i]; at++ {
				occurs[i] = q.terms[i].occursAt(s, at)
			}
			for j := range q.terms[i].words {
				for letters := range s.words() {
					if n := &shortest[i][j]; *n != 0 && *n <= length {
						break
					} else if q.terms[i].words[j].accepts(letters) {
						*n = length
					}
				}
			}
		}
	})
	for i, t := range q.terms {
		if occurs[i] == t.excluded {
			return 0, false
		}
		for j := 0; j < len(t.words) && !t.excluded; j++ {
			rank += shortest[i][j]
		}
	}
	return rank, true
}

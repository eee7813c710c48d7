package search

import (
	"bytes"
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

// Match shows why a search has found an object.
type Match struct {
	Path    string  `json:"path" doc:"the field that matches best"`
	Snippet string  `json:"snippet" doc:"at most 160 characters of the field, as plain text"`
	Ranges  [][]int `json:"ranges" doc:"the found words in the snippet: pairs of the first code point, from 0, and the one after the last"`
}

// AppendJSON appends the JSON encoding.
func (m *Match) AppendJSON(b []byte) []byte {
	b = canon.AppendText(append(b, `{"path":`...), m.Path)
	b = append(canon.AppendText(append(b, `,"snippet":`...), m.Snippet), `,"ranges":[`...)
	for _, r := range m.Ranges {
		b = fmt.Appendf(b, "[%d,%d],", r[0], r[1])
	}
	return append(bytes.TrimSuffix(b, []byte(",")), "]}"...)
}

const (
	// snippetLength is the maximum number of characters of a snippet, and lead the number before the first word in a longer field.
	snippetLength = 160
	lead          = 40
)

// span is a range of bytes.
type span struct{ start, end int }

// Match returns the field of the data that contains the most terms; among those, the shortest. It returns nil if none has one.
func (q *Query) Match(data []byte) *Match {
	if len(q.terms) == 0 {
		return nil
	}
	var s splitter
	var best struct {
		path          Path
		text          string
		spans         []span
		terms, length int
	}
	q.eachSearched((&Document{Data: data}).data(), func(path Path, text string) {
		length := len(s.split(text))
		spans, terms := q.spans(&s)
		if cmp.Or(terms-best.terms, best.length-length) > 0 {
			best.path, best.text, best.spans, best.terms, best.length = slices.Clone(path), text, spans, terms, length
		}
	})
	if best.terms == 0 {
		return nil
	}
	m := snippet(best.text, best.spans)
	m.Path = best.path.String()
	return m
}

// spans returns the first words that match in the text that was split last, and the number of terms that occur.
func (q *Query) spans(s *splitter) (spans []span, terms int) {
	var occurs uint
	end := 0 // the token after the last phrase
	for at, found := range s.tokens {
		for i := range q.terms {
			if t := &q.terms[i]; !t.excluded && t.occursAt(s, at) {
				occurs, end = occurs|1<<i, max(end, at+len(t.phrase))
			}
		}
		switch last := len(spans) - 1; {
		case at >= end, last == snippetLength:
		case last >= 0 && spans[last].end >= found.start:
			spans[last].end = found.end
		default:
			spans = append(spans, span{found.start, found.end})
		}
	}
	return spans, bits.OnesCount(occurs)
}

// snippet returns the part of a text around the first span.
func snippet(text string, spans []span) *Match {
	first := utf8.RuneCountInString(text[:spans[0].start])
	start := skipCharacters(text, min(first-lead, utf8.RuneCountInString(text)-snippetLength))
	end := start + skipCharacters(text[start:], snippetLength)
	m := &Match{Snippet: text[start:end]}
	for _, s := range spans {
		if s.start < end {
			m.Ranges = append(m.Ranges, []int{utf8.RuneCountInString(text[start:s.start]), utf8.RuneCountInString(text[start:min(s.end, end)])})
		}
	}
	return m
}

// skipCharacters returns the position after the first n characters of a text, or its end.
func skipCharacters(text string, n int) int {
	for at := range text {
		n--
		if n < 0 {
			return at
		}
	}
	return len(text)
}

package mcp

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

const (
	// maxExcerpts is the number of excerpts of one text.
	maxExcerpts = 3
	// maxLead limits the bytes between the offset of an excerpt and its snippet.
	maxLead = 500
	// A sentence has at least minSentence bytes. From longLine bytes on, the end of a line also ends it.
	minSentence = 16
	longLine    = 200
)

// excerpt is a place where a search has found words.
type excerpt struct {
	Snippet string  `json:"snippet"`
	Ranges  [][]int `json:"ranges"`
	// Offset is the number of characters before the sentence with the snippet.
	Offset int `json:"offset"`
}

// match is search.Match with the arguments for get_object.
type match struct {
	Path    string `json:"path"`
	Pointer string `json:"pointer"`
	excerpt
	More []excerpt `json:"more,omitempty"`
}

// listObjects runs object.list. In a search, it applies fields itself, since it needs the whole data to locate the matches.
func (r *request) listObjects(o *op.Operation, in invocation) (object, error) {
	words := textOf(in.input, "search")
	if words == "" {
		return r.page(o, in, nil)
	}
	var fields search.Fields
	if paths, _ := in.input.Get("fields"); paths.Kind == canon.String && paths.Text != "" {
		var f *fault.Fault
		fields, f = search.ParseFields(paths.Text, "fields")
		if f != nil {
			return nil, f
		}
		in.input = without(in.input, "fields")
	}
	var q search.Query
	q.Search(words)
	return r.page(o, in, func(item object) {
		locateMatch(&q, item)
		if item["data"] != nil {
			item["data"] = fields.Keep(item["data"])
		}
	})
}

// locateMatch adds the position to the match of an item. The gateway shows the first word that it has found, which in a long text
// can be far from the others, so the best sentences replace its snippet.
func locateMatch(q *search.Query, item object) {
	first := decoded[*search.Match](item["match"])
	data, f := canon.ParseLarge(item["data"])
	if first == nil || f != nil {
		return
	}
	pointer, content, found := findField(data, search.Path{search.Data}, first)
	if !found {
		return
	}
	best := []excerpt{excerptOf(first, content, 0)}
	if first.Snippet != content {
		if sentences := bestExcerpts(q, content); len(sentences) > 0 { // none has a phrase that spans two
			best = sentences
		}
	}
	item["match"] = encode(match{first.Path, pointer, best[0], best[1:]})
}

// findField returns the JSON Pointer and the content of the field that a match is in. A path has no indexes of arrays.
func findField(v canon.Value, path search.Path, m *search.Match) (pointer, content string, found bool) {
	if strings.Contains(v.Text, m.Snippet) && path.String() == m.Path {
		return "", v.Text, true
	}
	for i, element := range v.Elems {
		if pointer, content, found := findField(element, path, m); found {
			return "/" + strconv.Itoa(i) + pointer, content, true
		}
	}
	for _, member := range v.Members {
		if pointer, content, found := findField(member.Value, append(path, member.Name), m); found {
			return "/" + canon.Pointer(member.Name) + pointer, content, true
		}
	}
	return "", "", false
}

// excerptOf returns the excerpt for a match in a passage that begins at an offset.
func excerptOf(m *search.Match, passage string, offset int) excerpt {
	skipped := max(strings.Index(passage, m.Snippet)-maxLead, 0)
	for !utf8.RuneStart(passage[skipped]) {
		skipped++
	}
	return excerpt{m.Snippet, m.Ranges, offset + utf8.RuneCountInString(passage[:skipped])}
}

// bestExcerpts returns the sentences of a text with the most words of a search. Rare words count more, and earlier sentences win a tie.
func bestExcerpts(q *search.Query, content string) []excerpt {
	type candidate struct {
		excerpt
		words []string
		score float64
	}
	var candidates []candidate
	frequency := map[string]int{}
	for offset, sentence := range sentencesOf(content) {
		m := q.Match(emptyObject.With("text", text(sentence)).Append(nil))
		if m == nil {
			continue
		}
		c := candidate{excerpt: excerptOf(m, sentence, offset), words: foundWords(m)}
		for _, word := range c.words {
			frequency[word]++
		}
		candidates = append(candidates, c)
	}
	for i, c := range candidates {
		for _, word := range c.words {
			candidates[i].score += math.Log1p(float64(len(candidates)) / float64(frequency[word]))
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Or(cmp.Compare(b.score, a.score), a.Offset-b.Offset) })
	best := []excerpt{}
	for _, c := range candidates[:min(len(candidates), maxExcerpts)] {
		best = append(best, c.excerpt)
	}
	return best
}

// foundWords returns the distinct words that a match marks.
func foundWords(m *search.Match) (words []string) {
	characters := []rune(m.Snippet)
	for _, r := range m.Ranges {
		words = append(words, strings.ToLower(string(characters[r[0]:r[1]])))
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// sentencesOf returns the sentences of a text, each with the number of characters before it.
func sentencesOf(content string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for offset := 0; content != ""; {
			sentence := strings.TrimLeftFunc(content, unicode.IsSpace)
			offset += utf8.RuneCountInString(content[:len(content)-len(sentence)])
			end := sentenceEnd(sentence)
			sentence, content = sentence[:end], sentence[end:]
			if !yield(offset, sentence) {
				return
			}
			offset += utf8.RuneCountInString(sentence)
		}
	}
}

// sentenceEnd returns the length of the first sentence of a text. A single line end continues it, since lines may be wrapped.
func sentenceEnd(content string) int {
	var previous rune
	for at, r := range content {
		switch {
		case at < minSentence:
		case unicode.Is(unicode.Sentence_Terminal, previous) && (unicode.IsSpace(r) || previous >= utf8.RuneSelf):
			return at
		case r == '\n' && (at >= longLine || strings.HasPrefix(content[at:], "\n\n") || strings.HasPrefix(content[at:], "\n\r\n")):
			return at
		}
		previous = r
	}
	return len(content)
}

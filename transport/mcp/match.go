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
	// A sentence has at least minSentence bytes. From longLine bytes on, the end of a line also ends it, and from longSentence on any space.
	minSentence  = 16
	longLine     = 200
	longSentence = 600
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
	out, err := r.page(o, in, func(item object) {
		locateMatch(&q, item)
		if item["data"] != nil {
			item["data"] = fields.Keep(item["data"])
		}
	})
	if string(out["items"]) == "[]" { // models often pass a whole question
		addHint(out, "An object must contain all words of the search. Try fewer words, such as the two rarest ones, or the start of a word with *.")
	}
	return out, err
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
	before, _, _ := strings.Cut(content, first.Snippet)
	best := []excerpt{{first.Snippet, first.Ranges, utf8.RuneCountInString(before)}}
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

// candidate is a place for an excerpt. A text can have one for every few words, so only the best ones get their snippet and ranges.
type candidate struct {
	// text is the rest of a sentence, and offset is the number of characters before that sentence.
	text   string
	offset int
	// words are the distinct words that the excerpt marks.
	words []string
	score float64
}

// bestExcerpts returns the sentences of a text with the most words of a search. Rare words count more, and earlier sentences win a tie.
func bestExcerpts(q *search.Query, content string) []excerpt {
	var candidates []candidate
	for offset, sentence := range sentencesOf(content) {
		candidates = append(candidates, candidatesIn(q, sentence, offset)...)
	}
	frequency := map[string]int{}
	for _, c := range candidates {
		for _, word := range c.words {
			frequency[word]++
		}
	}
	for i, c := range candidates {
		for _, word := range c.words {
			candidates[i].score += math.Log1p(float64(len(candidates)) / float64(frequency[word]))
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	best := []excerpt{}
	for _, c := range candidates[:min(len(candidates), maxExcerpts)] {
		m := matchText(q, c.text)
		best = append(best, excerpt{m.Snippet, m.Ranges, c.offset})
	}
	return best
}

// matchText returns the first place in a text that has words of a search; nil if there is none.
func matchText(q *search.Query, content string) *search.Match {
	return q.Match(emptyObject.With("text", text(content)).Append(nil))
}

// candidatesIn returns the candidates of a sentence. It has several if it is longer than a snippet.
func candidatesIn(q *search.Query, sentence string, offset int) (found []candidate) {
	for rest := sentence; rest != ""; {
		m := matchText(q, rest)
		if m == nil {
			break
		}
		end := strings.Index(rest, m.Snippet) + len(m.Snippet)
		whole := m.Snippet // without a word that its end has cut, which is left for the next excerpt
		if space := strings.LastIndexFunc(whole, unicode.IsSpace); end < len(rest) && space > len(whole)/2 {
			whole, end = whole[:space], end-len(whole)+space
		}
		found = append(found, candidate{text: rest, offset: offset, words: wordsAt(whole, m.Ranges)})
		rest = rest[end:]
	}
	return found
}

// wordsAt returns the distinct words in those ranges that begin within a text.
func wordsAt(snippet string, ranges [][]int) (words []string) {
	characters := []rune(snippet)
	for _, r := range ranges {
		if r[0] < len(characters) {
			words = append(words, strings.ToLower(string(characters[r[0]:min(r[1], len(characters))])))
		}
	}
	slices.Sort(words)
	return slices.Clone(slices.Compact(words)) // without the room of the repeated ones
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
		case at >= longSentence && unicode.IsSpace(r), at >= 2*longSentence:
			return at
		}
		previous = r
	}
	return len(content)
}

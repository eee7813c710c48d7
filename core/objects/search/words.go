package search

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/weir-store/weir/core/canon"
)

const (
	// maxWord is the number of bytes to which words are cut.
	maxWord = 64
	// maxLength is the highest length of a field, in words, that the rank distinguishes.
	maxLength = 255
)

// token is a word of a text, or one character of a script without spaces.
type token struct {
	// from and to are its position in splitter.letters, start and end that in the text.
	from, to, start, end int
	// joined marks a character without spaces that directly follows another one. Together they form a pair.
	joined bool
}

// splitter splits texts into words. Its results are valid until the next call of split.
type splitter struct {
	tokens  []token
	letters []byte
	// last is the class of the previous character.
	last class
	// normal caches the results of normalize.
	normal map[string][]character
	// work is the work of all calls.
	work int
}

type class uint8

const (
	separator class = iota
	letter
	unspaced
)

type character struct {
	r     rune
	class class
}

func (s *splitter) split(text string) []token {
	s.tokens, s.letters, s.last = s.tokens[:0], s.letters[:0], separator
	for i := 0; i < len(text); {
		if c := lower(text[i]); c < utf8.RuneSelf && (i+1 == len(text) || text[i+1] < utf8.RuneSelf) {
			if c >= 'a' && c <= 'z' || c >= '0' && c <= '9' {
				s.add(character{rune(c), letter}, i, i+1)
			} else {
				s.last = separator
			}
			i++
			continue
		}
		end := i + max(norm.NFKC.NextBoundaryInString(text[i:], true), 1)
		for _, c := range s.normalize(text[i:end]) {
			s.add(c, i, end)
		}
		i, s.work = end, s.work+workPerCharacter
	}
	s.work += len(text) + workPerElement*(1+len(s.tokens))
	return s.tokens
}

func (s *splitter) add(c character, start, end int) {
	last := s.last
	s.last = c.class
	if c.class == separator {
		return
	}
	if c.class == unspaced || last != letter {
		s.tokens = append(s.tokens, token{from: len(s.letters), to: len(s.letters), start: start, joined: c.class == unspaced && last == unspaced})
	}
	t := &s.tokens[len(s.tokens)-1]
	s.letters, t.end = utf8.AppendRune(s.letters, c.r), end
	if len(s.letters)-t.from <= maxWord {
		t.to = len(s.letters)
	}
}

// withoutStroke replaces the Latin letters whose diacritic is not a separate mark.
var withoutStroke = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ħ", "h", "ŧ", "t")

// normalize returns a character and its marks in NFKC, without case, and without the marks if it is Latin.
func (s *splitter) normalize(text string) []character {
	normal, known := s.normal[text]
	if known {
		return normal
	}
	latin := false
	s.work += workPerNewCharacter
	plain := strings.Map(func(r rune) rune {
		if !unicode.IsMark(r) {
			latin = unicode.Is(unicode.Latin, r)
		} else if latin {
			return -1
		}
		return r
	}, norm.NFKD.String(cases.Fold().String(norm.NFKC.String(text))))
	for _, r := range norm.NFC.String(withoutStroke.Replace(plain)) {
		normal = append(normal, character{r, classOf(r)})
	}
	if s.normal == nil {
		s.normal = map[string][]character{}
	}
	s.normal[text] = normal
	return normal
}

func classOf(r rune) class {
	switch {
	case !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r), unicode.Is(unicode.Variation_Selector, r):
		return separator
	case r == 'ー', unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai):
		return unspaced
	}
	return letter
}

// word returns the letters of a token.
func (s *splitter) word(i int) []byte { return s.letters[s.tokens[i].from:s.tokens[i].to] }

// pair returns the letters of the previous token and of a joined one.
func (s *splitter) pair(i int) []byte { return s.letters[s.tokens[i-1].from:s.tokens[i].to] }

// words returns the words and pairs of the text that was split last.
func (s *splitter) words() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i := range s.tokens {
			if !yield(s.word(i)) || s.tokens[i].joined && !yield(s.pair(i)) {
				return
			}
		}
	}
}

// eachField calls fn with each text and number in a value. The path is valid during the call.
func eachField(v canon.Value, path Path, fn func(path Path, text string)) {
	if v.Kind == canon.String || v.Kind == canon.Number {
		fn(path, v.Text)
	}
	for _, e := range v.Elems {
		eachField(e, path, fn)
	}
	for _, m := range v.Members {
		eachField(m.Value, append(path, m.Name), fn)
	}
}

// dataPath returns the path of the data, with room for eachField.
func dataPath() Path { return append(make(Path, 0, maxNames), Data) }

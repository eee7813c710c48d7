package search

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/weir-store/weir/core/canon"
)

const (
	// maxWord is the number of bytes to which words are cut.
	maxWord = 64
	// maxLength is the highest length of a field, in words, that the rank distinguishes.
	maxLength = 255
	// maxKnownCharacters bounds splitter.normal.
	maxKnownCharacters = 16 << 10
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
	// wordBreak is the zero width space. It ends a word of letters, but texts without spaces have it where no reader sees it.
	wordBreak
)

type character struct {
	r     rune
	class class
}

// asciiLetters has the small form of each letter and digit of ASCII, and 0 for all other bytes.
var asciiLetters = func() (table [256]byte) {
	for c := range byte(utf8.RuneSelf) {
		if classOf(rune(c)) == letter {
			table[c] = lower(c)
		}
	}
	return table
}()

func (s *splitter) split(text string) []token {
	s.tokens, s.letters, s.last = s.tokens[:0], s.letters[:0], separator
	for i := 0; i < len(text); {
		if text[i] < utf8.RuneSelf {
			i = s.addASCII(text, i)
		} else {
			i = s.addCharacter(text, i)
		}
	}
	s.work += len(text) + workPerElement*(1+len(s.tokens))
	return s.tokens
}

// addASCII adds the characters from a position up to the first one that is not ASCII, and returns the position of that.
func (s *splitter) addASCII(text string, i int) int {
	letters := slices.Grow(s.letters, len(text)-i)
	n := len(letters)
	letters = letters[:cap(letters)]
	for i < len(text) && text[i] < utf8.RuneSelf {
		start, from := i, n
		for ; i < len(text) && asciiLetters[text[i]] != 0; i++ {
			letters[n] = asciiLetters[text[i]]
			n++
		}
		switch {
		case i == start:
			s.last = separator
			i++
		case s.last == letter: // the word began with another character
			t := &s.tokens[len(s.tokens)-1]
			t.end = i
			if t.to == from {
				t.to = min(n, t.from+maxWord)
			}
		default:
			s.tokens = append(s.tokens, token{from: from, to: min(n, from+maxWord), start: start, end: i})
			s.last = letter
		}
	}
	s.letters = letters[:n]
	return i
}

// addCharacter adds the character at a position with its marks, and returns the position after them.
func (s *splitter) addCharacter(text string, start int) int {
	end := start + max(norm.NFKC.NextBoundaryInString(text[start:], true), 1)
	normal := s.normalize(text[start:end])
	for _, c := range normal {
		s.add(c, start, end)
	}
	if len(normal) == 0 && s.last != separator { // an ignored mark belongs to the word before it
		s.tokens[len(s.tokens)-1].end = end
	}
	s.work += workPerCharacter
	return end
}

func (s *splitter) add(c character, start, end int) {
	last := s.last
	if c.class == wordBreak {
		if last == letter {
			s.last = separator
		}
		return
	}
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

// normalize returns the plain form of a character and its marks.
func (s *splitter) normalize(text string) []character {
	normal, known := s.normal[text]
	if known {
		return normal
	}
	s.work += workPerNewCharacter
	for _, r := range string(appendPlainCharacter(nil, []byte(text))) {
		normal = append(normal, character{r, classOf(r)})
	}
	if s.normal == nil || len(s.normal) == maxKnownCharacters {
		s.normal = map[string][]character{}
	}
	s.normal[strings.Clone(text)] = normal
	return normal
}

// unspacedScripts are written without spaces between words, or attach particles to them.
var unspacedScripts = []*unicode.RangeTable{
	unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar,
}

func classOf(r rune) class {
	switch {
	case r == '\u200B':
		return wordBreak
	case !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r):
		return separator
	case r == 'ー', unicode.In(r, unspacedScripts...):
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

package ecma

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// posixClass matches [:alpha:] and the like, which only RE2 knows.
var posixClass = regexp.MustCompile(`^\[:\^?[a-z]{4,6}:\]`)

// class reads a class after its opening bracket.
func (p *pass) class() (set, error) {
	negated := p.skip("^")
	var parts []set
	for !p.skip("]") {
		more, err := p.classRange()
		if err != nil {
			return nil, err
		}
		parts = append(parts, more...)
	}
	if len(parts) == 0 {
		p.hasEmptyClass = true
	}
	if negated {
		return p.union(parts).complement(), nil
	}
	return p.union(parts), nil
}

// classRange reads one member of a class, or two with a hyphen between them.
func (p *pass) classRange() ([]set, error) {
	low, lowIsSingle, err := p.classAtom()
	if err != nil || strings.HasPrefix(p.rest, "-]") || !p.skip("-") {
		return []set{low}, err
	}
	high, highIsSingle, err := p.classAtom()
	switch {
	case err != nil:
		return nil, err
	case !lowIsSingle || !highIsSingle:
		return []set{low, single('-'), high}, nil
	case low[0] > high[0]:
		return nil, errors.New("a range of characters is out of order")
	}
	return []set{{low[0], high[0]}}, nil
}

func (p *pass) classAtom() (_ set, isSingle bool, _ error) {
	switch {
	case p.rest == "":
		return nil, false, errors.New("missing closing ]")
	case p.rest[0] == '[' && posixClass.MatchString(p.rest[:min(len(p.rest), len("[:^xdigit:]"))]):
		return nil, false, errors.New("classes such as [:alpha:] exist only in RE2")
	case p.skip(`\b`):
		return single('\b'), true, nil
	case p.skip(`\`):
		return p.escape()
	}
	return single(p.character()), true, nil
}

var classEscapes = map[rune]set{
	'd': digits, 'D': digits.complement(),
	's': whiteSpace, 'S': whiteSpace.complement(),
	'w': wordCharacters, 'W': wordCharacters.complement(),
}

// escape reads what follows a backslash, if that stands for characters.
func (p *pass) escape() (_ set, isSingle bool, _ error) {
	if p.rest == "" {
		return nil, false, errors.New("the pattern ends with a backslash")
	}
	letter := p.character()
	if class := classEscapes[letter]; class != nil {
		return class, false, nil
	}
	if letter == 'p' || letter == 'P' {
		class, err := p.property()
		if letter == 'P' {
			class = class.complement()
		}
		return class, false, err
	}
	r, ok := p.characterEscape(letter)
	if !ok {
		return nil, false, errors.New("invalid escape sequence")
	}
	return single(r), true, nil
}

var controlEscapes = map[rune]rune{'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', 'v': '\v'}

// characterEscape reads the rest of an escape for one character. It refuses the letters without a meaning, since \A or \z would
// silently lose the one that they have in other dialects.
func (p *pass) characterEscape(letter rune) (rune, bool) {
	if control, ok := controlEscapes[letter]; ok {
		return control, true
	}
	switch letter {
	case '0':
		return 0, p.number() < 0
	case 'c':
		r := p.character()
		return r % 32, 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
	case 'x':
		return p.hexadecimal(2)
	case 'u':
		return p.unicodeEscape()
	}
	return letter, letter == '_' || !wordCharacters.contains(letter)
}

// unicodeEscape reads what follows \u. The two escapes of a surrogate pair are one character.
func (p *pass) unicodeEscape() (rune, bool) {
	if p.skip("{") {
		r, ok := p.hexadecimal(strings.IndexByte(p.rest, '}'))
		return r, ok && p.skip("}")
	}
	first, ok := p.hexadecimal(4)
	afterFirst := p.rest
	if ok && p.skip(`\u`) {
		second, _ := p.hexadecimal(4)
		if pair := utf16.DecodeRune(first, second); pair != unicode.ReplacementChar {
			return pair, true
		}
	}
	p.rest = afterFirst
	return first, ok
}

// hexadecimal consumes a code point with a number of digits.
func (p *pass) hexadecimal(length int) (rune, bool) {
	if length < 0 || length > len(p.rest) {
		return 0, false
	}
	n, err := strconv.ParseUint(p.rest[:length], 16, 31)
	if err != nil || n > unicode.MaxRune {
		return 0, false
	}
	p.rest = p.rest[length:]
	return rune(n), true
}

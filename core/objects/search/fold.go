package search

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// The plain form of a text lacks the case and the marks that readers ignore. Searches and lower() compare it. It is never stored, so
// it may change between releases, unlike the result of appendFolded.

// appendPlain appends the plain form of a text.
func appendPlain(b, text []byte) []byte {
	for len(text) > 0 {
		size := 1
		if text[0] < utf8.RuneSelf {
			b = append(b, lower(text[0]))
		} else {
			size = max(norm.NFKC.NextBoundary(text, true), 1)
			b = appendPlainCharacter(b, text[:size])
		}
		text = text[size:]
	}
	return b
}

// appendPlainCharacter appends the plain form of a character and its marks, in NFKC.
func appendPlainCharacter(b, character []byte) []byte {
	first, size := utf8.DecodeRune(character)
	switch first {
	case '™', '℠', '🅪', '🅫', '🅬', '№': // NFKC would turn them into letters of the adjacent word
		return utf8.AppendRune(b, first)
	}
	decomposed := norm.NFKD.Properties(character).Decomposition()
	if size < len(character) {
		decomposed = norm.NFKD.Bytes(character)
	}
	if decomposed == nil {
		return appendPlainRune(b, 0, first)
	}
	start, base := len(b), rune(0)
	for _, r := range string(decomposed) {
		b = appendPlainRune(b, base, r)
		if base == 0 {
			base = withoutCase(r)
		}
	}
	if utf8.RuneCount(b[start:]) < 2 {
		return b
	}
	return append(b[:start], norm.NFC.String(string(b[start:]))...)
}

// appendPlainRune appends the plain form of a code point that has no decomposition. If it is a mark, base is its letter or 0.
func appendPlainRune(b []byte, base, r rune) []byte {
	if isIgnored(base, r) {
		return b
	}
	r = withoutCase(r)
	if r >= '\u0660' && r <= '\u0669' || r >= '\u06F0' && r <= '\u06F9' { // keyboards differ in the Arabic and Persian digits that they type
		return append(b, '0'+byte(r&0xF))
	}
	if plain := plainSpelling(r); plain != "" {
		return append(b, plain...)
	}
	return utf8.AppendRune(b, r)
}

// withoutCase returns the small form of a letter. By way of their capitals, it also unites σ with ς, and i with ı.
func withoutCase(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }

// isIgnored reports whether readers ignore a code point after a base letter. The vowel signs of Indic scripts, the tone marks of Thai and
// the voicing marks of kana distinguish words, so they are not ignored.
func isIgnored(base, r rune) bool {
	switch {
	case unicode.Is(diacritics, r):
		return !formsCyrillicLetter(base, r)
	case unicode.Is(semiticBlocks, r):
		return r == tatweel || r == arabicLetterMark || unicode.IsMark(r)
	}
	return unicode.Is(invisible, r)
}

const (
	grave            = '\u0300'
	acute            = '\u0301'
	diaeresis        = '\u0308'
	arabicLetterMark = '\u061C'
	// tatweel stretches an Arabic word.
	tatweel = '\u0640'
)

// formsCyrillicLetter reports whether a mark makes another letter of the alphabet, as in й, ї and ќ. Stress marks and the dots of ё are optional.
func formsCyrillicLetter(base, mark rune) bool {
	switch {
	case !unicode.Is(unicode.Cyrillic, base), mark == grave:
		return false
	case mark == acute:
		return strings.ContainsRune("гк", base)
	case mark == diaeresis:
		return base != 'е'
	}
	return true
}

// diacritics are the blocks of combining marks that Latin, Greek and Cyrillic share.
var diacritics = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x0300, Hi: 0x036F, Stride: 1},
	{Lo: 0x1AB0, Hi: 0x1AFF, Stride: 1},
	{Lo: 0x1DC0, Hi: 0x1DFF, Stride: 1},
	{Lo: 0x20D0, Hi: 0x20FF, Stride: 1},
	{Lo: 0xFE20, Hi: 0xFE2F, Stride: 1},
}}

// semiticBlocks are the blocks of Hebrew, Arabic and Syriac, in which all marks are optional.
var semiticBlocks = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x0590, Hi: 0x077F, Stride: 1},
	{Lo: 0x0870, Hi: 0x08FF, Stride: 1},
	{Lo: 0xFB1E, Hi: 0xFB1E, Stride: 1},
}}

// invisible are the characters that only control how a word is shown.
var invisible = &unicode.RangeTable{
	R16: []unicode.Range16{
		{Lo: 0x00AD, Hi: 0x00AD, Stride: 1}, // soft hyphen
		{Lo: 0x180B, Hi: 0x180F, Stride: 1}, // Mongolian variation selectors
		{Lo: 0x200D, Hi: 0x200F, Stride: 1}, // zero width joiner, and marks of direction
		{Lo: 0x2060, Hi: 0x2060, Stride: 1}, // word joiner
		{Lo: 0xFE00, Hi: 0xFE0F, Stride: 1}, // variation selectors
		{Lo: 0xFEFF, Hi: 0xFEFF, Stride: 1}, // zero width no-break space
	},
	R32: []unicode.Range32{{Lo: 0xE0100, Hi: 0xE01EF, Stride: 1}}, // variation selectors
}

// plainSpelling returns the letters that people type in place of a small letter without a decomposition, or "".
func plainSpelling(r rune) string {
	switch r {
	case 'ß':
		return "ss"
	case 'æ':
		return "ae"
	case 'œ':
		return "oe"
	case 'þ':
		return "th"
	case 'đ', 'ð':
		return "d"
	case 'ħ':
		return "h"
	case 'ł':
		return "l"
	case 'ø':
		return "o"
	case 'ŧ':
		return "t"
	case 'ґ':
		return "г"
	case '\u02BB', '\u02BC': // the apostrophes that Unicode counts as letters
		return "'"
	case '\u0671', '\u0672', '\u0673': // alef wasla, and alef with a wavy hamza
		return "\u0627"
	case '\u0649', '\u06CC': // alef maksura and Persian yeh
		return "\u064A"
	case '\u06A9': // Persian kaf
		return "\u0643"
	case '\u0629': // ta marbuta
		return "\u0647"
	}
	return ""
}

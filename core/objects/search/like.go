package search

import (
	"bytes"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// matches reports whether a text consists of the parts, with any texts between them.
func matches(text []byte, parts []Value) bool {
	text, ok := bytes.CutPrefix(text, parts[0])
	if len(parts) == 1 || !ok {
		return ok && len(text) == 0
	}
	for _, part := range parts[1 : len(parts)-1] {
		if _, text, ok = bytes.Cut(text, part); !ok {
			return false
		}
	}
	return bytes.HasSuffix(text, parts[len(parts)-1])
}

// caseFolder returns the same as appendFolded. It is faster for many texts, because it folds each character only once.
type caseFolder struct {
	// folded is the last result, and source the text from which it was made.
	folded, source []byte
	known          map[rune]foldedRune
}

type foldedRune struct {
	text string
	// stable reports that NFC leaves the text as it is, whatever precedes it.
	stable bool
}

// fold returns a text without its case. The result is valid until the next call.
func (f *caseFolder) fold(text []byte, m *meter) []byte {
	if bytes.Equal(text, f.source) { // several patterns are matched with one text
		return f.folded
	}
	folded, stable := f.folded[:0], true
	for i := 0; i < len(text); {
		if text[i] < utf8.RuneSelf {
			folded = append(folded, lower(text[i]))
			i++
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		one := f.foldRune(r, m)
		folded, stable = append(folded, one.text...), stable && one.stable
		i += size
	}
	if !stable {
		folded = norm.NFC.Bytes(folded)
		m.spent += workPerByte * len(text)
	}
	m.spent += len(text)
	f.folded, f.source = folded, append(f.source[:0], text...)
	return folded
}

func (f *caseFolder) foldRune(r rune, m *meter) foldedRune {
	m.spent += workPerElement
	one, known := f.known[r]
	if known {
		return one
	}
	m.spent += workPerNewCharacter
	text := cases.Fold().String(string(r))
	one = foldedRune{text, norm.NFC.IsNormalString(text) && norm.NFC.PropertiesString(text).BoundaryBefore()}
	if f.known == nil || len(f.known) == maxKnownCharacters {
		f.known = map[rune]foldedRune{}
	}
	f.known[r] = one
	return one
}

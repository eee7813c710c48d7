package ecma

import (
	"cmp"
	"regexp/syntax"
	"slices"
	"unicode"
)

// set has the first and the last character of each of its ranges, in ascending order. It is never changed.
type set []rune

var (
	digits         = set{'0', '9'}
	wordCharacters = set{'0', '9', 'A', 'Z', '_', '_', 'a', 'z'}
	anyButLineEnd  = set{'\n', '\n', '\r', '\r', 0x2028, 0x2029}.complement()
	whiteSpace     = set{
		'\t', '\r', ' ', ' ', 0xA0, 0xA0, 0x1680, 0x1680, 0x2000, 0x200A, 0x2028, 0x2029, 0x202F, 0x202F, 0x205F, 0x205F,
		0x3000, 0x3000, 0xFEFF, 0xFEFF,
	}
)

func single(r rune) set { return set{r, r} }

func (s set) node() *syntax.Regexp { return &syntax.Regexp{Op: syntax.OpCharClass, Rune: s} }

func (s set) contains(r rune) bool {
	at, found := slices.BinarySearch(s, r)
	return found || at%2 == 1
}

// with returns the set with a range that does not begin before its last one. It may reuse the memory of s.
func (s set) with(first, last rune) set {
	end := len(s) - 1
	if end < 0 || first > s[end]+1 {
		return append(s, first, last)
	}
	s[end] = max(s[end], last)
	return s
}

func (s set) complement() set {
	others, next := make(set, 0, len(s)+2), rune(0)
	for i := 0; i < len(s); i += 2 {
		if s[i] > next {
			others = append(others, next, s[i]-1)
		}
		next = s[i+1] + 1
	}
	if next <= unicode.MaxRune {
		others = append(others, next, unicode.MaxRune)
	}
	return others
}

func (p *Parser) union(sets []set) set {
	var ranges [][2]rune
	for _, s := range sets {
		p.Spend(2 * len(s))
		for i := 0; i < len(s); i += 2 {
			ranges = append(ranges, [2]rune{s[i], s[i+1]})
		}
	}
	slices.SortFunc(ranges, func(a, b [2]rune) int { return cmp.Compare(a[0], b[0]) })
	var all set
	for _, r := range ranges {
		all = all.with(r[0], r[1])
	}
	return all
}

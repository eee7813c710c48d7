package ecma

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

var errLimit = errors.New("too many steps")

// match parses a pattern and runs it by backtracking, within a number of steps.
func match(pattern, text string, steps int) (matched bool, err error) {
	defer func() {
		if p := recover(); p != nil {
			if steps >= 0 {
				panic(p)
			}
			err = errLimit
		}
	}()
	parser := Parser{Spend: func(n int) {
		steps -= n
		if steps < 0 {
			panic(errLimit)
		}
	}}
	parsed, err := parser.Parse(pattern)
	if err != nil {
		return false, err
	}
	return new(Matcher).Match(parsed.Compile(parser.Spend), text, parser.Spend), nil
}

// examples have a text that matches, and one that does not.
var examples = []struct{ pattern, yes, no string }{
	{`^a$`, "a", "a\n"},
	{`^.$`, "😀", "\r"},
	{`^.$`, "\u0085", "\u2028"},
	{`^\s+$`, "\v\u00A0\uFEFF\u2003", "\u0085"},
	{`^[^\S]$`, "\u3000", "a"},
	{`^\d\w$`, "1_", "١é"},
	{`\bb\B`, "ébc", "abc"},
	{`^[^]$`, "\n", ""},
	{`^a[]|b`, "b", "a"},
	{`^\cJ\cj\0[\b]\x41\/\v$`, "\n\n\x00\bA/\v", "cJ"},
	{`^[\u0370-\u03ff]+$`, "αβ", "ab"},
	{`^\u{1F600}\uD83D\uDE00{2}$`, "😀😀😀", "😀😀"},
	{`^[\uD83D\uDE00-\uD83D\uDE4F]$`, "🙏", "\uFFFD"},
	{`^(\uD83D\u0041|b)$`, "b", "\uFFFDA"},
	{`^\p{Lu}\p{Letter}\P{L}[\p{Nd}x]$`, "Éж-٣", "éж-٣"},
	{`^\p{Script=Greek}\p{sc=Cyrl}\p{Alphabetic}\p{gc=Zl}$`, "αжa\u2028", "aжa\u2028"},
	{`^(\p{Extended_Pictographic}|\p{Emoji_Component})+$`, "👍🏽", "a"},
	{`^\-\_\@\ \'[\w-.]+}]{a{,2}$`, "-_@ 'a-.}]{a{,2}", "-_@ ',}]{a{,2}"},
	{`^(?!_)(?!.*__)[a-z_]+$`, "a_b", "a__b"},
	{`(?<=^é+)b(?<!c.)`, "ééb", "aéb"},
	{`(?<=\1(a|b))c`, "aac", "abc"},
	{`^(?<quote>['"]).*\k<quote>$`, `'a'`, `'a"`},
	{`^\1(a\1)$`, "a", "aa"},
	{`^(?:(a)|b)*\1$`, "ab", "aba"},
	{`^(?=(a+))\1ab|c`, "c", "aab"},
	{`^(?=(a+?))\1b`, "ab", "aab"},
	{`^(?!(a)b)a\1c`, "ac", "aac"},
	{`^(a*)*b\1$`, "aba", "ab"},
	{`^(?:a?){3}(?:bc){2,3}$`, "abcbc", "bcbcbcbc"},
	{`^.{1,4000}$`, strings.Repeat("é", 4000), strings.Repeat("é", 4001)},
	{`^(?:ab){2000,99999999999999999999}$`, strings.Repeat("ab", 2000), strings.Repeat("ab", 1999)},
}

func TestMatches(t *testing.T) {
	t.Parallel()
	for _, c := range examples {
		for text, want := range map[string]bool{c.yes: true, c.no: false} {
			if got, err := match(c.pattern, text, 2_000_000); err != nil || got != want {
				t.Errorf("%s on %.40q: got %v, %v", c.pattern, text, got, err)
			}
		}
	}
}

func TestInvalidPatterns(t *testing.T) {
	t.Parallel()
	invalid := strings.Fields(`( ) [a [a- a** ^* {1} a{2,1} [b-a] \ \1 (a)\2 \k \k<a> (?<a>)(?<a>) (?<1>) (?<a (?=a)+ \c1 \xg0 \u12 \u{110000} \u{} \u{+1} ` +
		`\p{L \p{Nothing} \Z \A \z \pL \p{Greek} \x{41} \012 \Qa\E (?i)a (?P<a>) [[:alpha:]] []a] [^]a]`)
	for _, pattern := range append(invalid, strings.Repeat("(", 1001)+strings.Repeat(")", 1001)) {
		if _, err := match(pattern, "", 2_000_000); err == nil || errors.Is(err, errLimit) {
			t.Errorf("%.40s: got %v", pattern, err)
		}
	}
}

func TestTheStackHasALimit(t *testing.T) {
	t.Parallel()
	if _, err := match(`(?:){2000000}`, "", 100_000_000); !errors.Is(err, errLimit) {
		t.Errorf("got %v", err)
	}
}

func TestPropertiesEqualPackageUnicode(t *testing.T) {
	t.Parallel()
	for name, table := range map[string]*unicode.RangeTable{"Lu": unicode.Lu, "gc=Co": unicode.Co, "NChar": unicode.Noncharacter_Code_Point} {
		build, _ := lookUp(name)
		characters := build()
		for r := range unicode.MaxRune + 1 {
			if characters.contains(r) != unicode.Is(table, r) {
				t.Fatalf("%s differs at %U", name, r)
			}
		}
	}
}

// FuzzMatch requires the same matches as package regexp, where both know a pattern and give it the same meaning.
func FuzzMatch(f *testing.F) {
	for _, c := range examples {
		f.Add(c.pattern, c.yes[:min(len(c.yes), 20)])
	}
	differs := regexp.MustCompile(`\\[sS1-9]|\[\^?\]|[{,]0\d|\\[dDwW]-|\\[pP].*-`)
	f.Fuzz(func(t *testing.T, pattern, text string) {
		if !utf8.ValidString(pattern) || !utf8.ValidString(text) {
			return
		}
		got, err := match(pattern, text, 100_000)
		if err != nil || differs.MatchString(pattern) || strings.ContainsAny(text, "\r\u2028\u2029") {
			return
		}
		if re, err := regexp.Compile(pattern); err == nil && re.MatchString(text) != got {
			t.Errorf("got %v", got)
		}
	})
}

package strength

import (
	"fmt"
	"go/build"
	"math"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/trustelem/zxcvbn"
	"github.com/trustelem/zxcvbn/frequency"
	"github.com/trustelem/zxcvbn/match"
	"github.com/trustelem/zxcvbn/matching"
	"github.com/trustelem/zxcvbn/scoring"
)

var examples = []struct {
	name, password, identifier string
	pattern, token             string // a match that must be found, if not empty
}{
	{"word", "xxMonkey?", "", "dictionary", "Monkey"},
	{"reversed word", "xxyeknom", "", "dictionary", "yeknom"},
	{"l33t", "P@ssw0rd", "", "dictionary", "P@ssw0rd"},
	{"l33t symbol with two letters", "1eve1 m1rror", "", "dictionary", "1eve1"},
	{"l33t table that is overwritten", "483 pr1nc3ss!", "", "", ""},
	{"all l33t symbols", "4@8({[<3691!|70$5+%2", "", "", ""},
	{"identifier", "Qzk@example.org1", "qzk@Example.org", "dictionary", "Qzk@example.org"},
	{"identifier that is a word", "monkey-m0nkey-yeknom", "monkey", "dictionary", "m0nkey"},
	{"identifier with a non-ASCII end", "andré andré", "andré", "", ""},
	{"invalid identifier", "andré érdna", "andr\xff", "dictionary", "andr\xc3"},
	{"non-ASCII letter with an ASCII lower case", "mon\u212aey", "", "dictionary", "mon\u212aey"},
	{"qwerty", "zXcvfr$", "", "spatial", "zXcvfr$"},
	{"dvorak", "aoeuidh", "", "spatial", "aoeuidh"},
	{"keypad", "/8520", "", "spatial", "/8520"},
	{"repeat", "xaaaaa", "", "repeat", "aaaaa"},
	{"repeat of repeats", "aabaabaabaab", "", "repeat", "aabaabaabaab"},
	{"repeat before a line feed", "abab\nabab\n", "", "repeat", "abab"},
	{"non-ASCII repeat", "жжжжж zzzzz", "", "repeat", "жжжжж"},
	{"sequence", "xjklmn", "", "sequence", "jklmn"},
	{"descending sequence", "97531", "", "sequence", "97531"},
	{"recent year", "x1987x2020", "", "regex", "1987"},
	{"date", "x31121991", "", "date", "31121991"},
	{"date with separators", "1991-12-31x", "", "date", "1991-12-31"},
	{"date with a line feed", "1.1.91\n", "", "date", "1.1.91\n"},
	{"date with an Arabic digit", "٣/1/91", "", "date", "٣/1/91"},
	{"strong", "correct horse battery staple", "", "dictionary", "battery"},
	{"empty", "", "", "", ""},
	{"invalid UTF-8", "k3#vQ9\xff!mZp2&xL", "", "", ""},
}

func TestEachKindOfPatternIsFound(t *testing.T) {
	for _, e := range examples {
		t.Run(e.name, func(t *testing.T) {
			compareWithLibrary(t, e.password, e.identifier)
			if e.pattern == "" {
				return
			}
			expected := func(m *match.Match) bool { return m.Pattern == e.pattern && m.Token == e.token }
			if !slices.ContainsFunc(patterns(e.password, e.identifier), expected) {
				t.Errorf("no match of kind %s for %q", e.pattern, e.token)
			}
		})
	}
}

func FuzzGuessable(f *testing.F) {
	for _, e := range examples {
		f.Add(e.password, e.identifier)
	}
	f.Fuzz(func(t *testing.T, password, identifier string) {
		const limit = 100 // as in the password policy
		compareWithLibrary(t, password[:min(len(password), limit)], identifier)
	})
}

// commonWords relies on these properties of the lists.
func TestCommonWordsAreUniqueAndInLowerCase(t *testing.T) {
	seen := map[string]bool{}
	for name, list := range frequency.FrequencyLists {
		for _, word := range list {
			if seen[word] || word != strings.ToLower(word) {
				t.Errorf("%q in the list %s is a duplicate or not in lower case", word, name)
			}
			seen[word] = true
		}
	}
}

// The import policy limits the library to server/password, but cannot name single packages of a module.
func TestOnlyTestsImportPackageMatching(t *testing.T) {
	for _, dir := range []string{".", ".."} {
		pkg, err := build.ImportDir(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{"github.com/trustelem/zxcvbn", "github.com/trustelem/zxcvbn/matching"} {
			if slices.Contains(pkg.Imports, path) {
				t.Errorf("package %s imports %s, which builds dictionaries at every start", pkg.Name, path)
			}
		}
	}
}

// compareWithLibrary checks that the matches, the guesses and the decision equal the results of zxcvbn.
//
// The library searches its dictionaries in random order. If the identifier is also a common word,
// two matches can swap places. That can change the estimate for three or more patterns, which is
// above minGuesses for ASCII passwords. Only the results that cannot vary are compared.
func compareWithLibrary(t *testing.T, password, identifier string) {
	t.Helper()
	_, orderVaries := commonWords().ranks[strings.ToLower(identifier)]
	if utf8.ValidString(password) {
		got := describe(password, patterns(password, identifier), orderVaries)
		want := describe(password, matching.Omnimatch(password, []string{identifier}), orderVaries)
		if !slices.Equal(got, want) {
			t.Fatalf("%q of %q has the matches\n%q, want\n%q", password, identifier, got, want)
		}
	}
	isASCII := utf8.RuneCountInString(password) == len(password)
	if orderVaries && !isASCII {
		return
	}
	want := zxcvbn.PasswordStrength(password, []string{identifier})
	if got := Guessable(password, identifier); got != (want.Score < 3) {
		t.Fatalf("Guessable(%q, %q) = %t, but the score is %d", password, identifier, got, want.Score)
	}
	// Large products are rounded differently, because scoring multiplies in the order of a map.
	if got := guesses(password, identifier); !orderVaries && math.Abs(got-want.Guesses) > want.Guesses*1e-12 {
		t.Fatalf("guesses(%q, %q) = %g, want %g", password, identifier, got, want.Guesses)
	}
}

// describe returns a line for each match, ordered by position. Matches with the same position
// keep their order, unless ignoreOrder is set.
func describe(password string, matches []*match.Match, ignoreOrder bool) []string {
	match.Sort(matches)
	var lines []string
	for _, m := range matches {
		lines = append(lines, fmt.Sprintf("%d-%d %s %s %.10g", m.I, m.J, m.Pattern, m.Token, scoring.EstimateGuesses(m, password)))
	}
	if ignoreOrder {
		slices.Sort(lines)
	}
	return lines
}

func BenchmarkSlowPasswords(b *testing.B) {
	commonWords() // exclude the first use from the measurement
	const symbols = "4@8({[<3691!|70$5+%2"
	for _, c := range []struct{ name, password string }{
		{"one letter", strings.Repeat("a", 100)},
		{"digits", strings.Repeat("1", 100)},
		{"nested repeats", strings.Repeat("aabaabc", 15)[:100]},
		{"symbols", strings.Repeat(symbols, 5)},
		{"symbols and words", strings.Repeat(symbols+strings.Repeat("1|7!", 7)+"as", 2)},
	} {
		b.Run(c.name+"/strength", func(b *testing.B) {
			for b.Loop() {
				Guessable(c.password, "alice")
			}
		})
		b.Run(c.name+"/library", func(b *testing.B) {
			for b.Loop() {
				zxcvbn.PasswordStrength(c.password, []string{"alice"})
			}
		})
	}
}

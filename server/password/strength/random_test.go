package strength

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/trustelem/zxcvbn/adjacency"
	"github.com/trustelem/zxcvbn/frequency"
)

var cases = flag.Int("cases", 400, "number of random passwords to compare with zxcvbn")

func TestRandomPasswordsAreJudgedAsByTheLibrary(t *testing.T) {
	g := generator{rand.New(rand.NewPCG(1, 2))}
	guessable := 0
	for range *cases {
		identifier := g.identifier()
		password := ""
		for range 1 + g.IntN(4) {
			password += g.part(identifier)
		}
		password = strings.ToValidUTF8(password[:min(len(password), 100)], "")
		compareWithLibrary(t, password, identifier)
		if Guessable(password, identifier) {
			guessable++
		}
	}
	if guessable < *cases/5 || guessable > *cases*4/5 {
		t.Errorf("%d of %d passwords are guessable; both decisions must be frequent", guessable, *cases)
	}
}

// generator creates identifiers and parts of passwords.
type generator struct{ *rand.Rand }

func (g generator) oneOf(choices ...string) string { return choices[g.IntN(len(choices))] }

// chars returns between 1 and most characters of an alphabet.
func (g generator) chars(alphabet string, most int) string {
	choices := strings.Split(alphabet, "")
	var text strings.Builder
	for range 1 + g.IntN(most) {
		text.WriteString(g.oneOf(choices...))
	}
	return text.String()
}

func (g generator) identifier() string {
	return g.oneOf("", g.word(), g.word()+"@example.org", g.word()+g.word(), "Jürgen", "andré", "Élise", "zo\xff", "x4711")
}

func (g generator) part(identifier string) string {
	switch g.IntN(13) {
	case 0:
		return g.word()
	case 1:
		return backwards(g.mixCase(g.word()))
	case 2:
		return g.leet(g.mixCase(g.word()))
	case 3:
		return g.leet(g.word() + g.word())
	case 4:
		return g.oneOf(identifier, backwards(identifier), g.leet(identifier), g.mixCase(identifier))
	case 5:
		return g.walk()
	case 6:
		return g.date()
	case 7:
		return strings.Repeat(g.part(identifier), 2+g.IntN(2))
	case 8:
		return g.sequence()
	case 9:
		return g.chars("äéßжЖİ\u212a密码🔑\ufffd\u0301\u00a0", 4)
	case 10:
		return g.chars(g.oneOf("ab", "aaé\n", "0129", "0112٣.\n"), 10)
	case 11:
		return g.chars("4@8({[<3691!|70$5+%2", 8)
	}
	return g.chars(" -_.#?qZx", 2)
}

func (g generator) word() string {
	list := frequency.FrequencyLists[g.oneOf(slices.Sorted(maps.Keys(frequency.FrequencyLists))...)]
	if g.IntN(2) == 0 {
		list = list[:100]
	}
	return g.oneOf(list...)
}

func (g generator) mixCase(text string) string {
	chars := strings.Split(text, "")
	for i, char := range chars {
		chars[i] = g.oneOf(char, char, strings.ToUpper(char))
	}
	return strings.Join(chars, "")
}

func (g generator) leet(text string) string {
	for _, entry := range leetAlphabet {
		text = strings.Replace(text, string(entry.letter), g.chars(entry.symbols, 1), g.IntN(3))
	}
	return text
}

func (g generator) walk() string {
	graph := adjacency.Graphs[g.oneOf("qwerty", "dvorak", "keypad", "mac_keypad")].Graph
	keys := []string{g.oneOf(slices.Sorted(maps.Keys(graph))...)}
	for i := range 2 + g.IntN(6) {
		keys = append(keys, g.chars(strings.Join(graph[keys[i]], ""), 1))
	}
	return strings.Join(keys, "")
}

func (g generator) date() string {
	number := func(n int) string { return fmt.Sprintf(g.oneOf("%d", "%02d"), n) }
	year := g.oneOf(number(g.IntN(110)), number(1890+g.IntN(170)), number(990+g.IntN(20)), "٩١")
	fields := []string{number(g.IntN(33)), number(g.IntN(14)), year}
	if g.IntN(2) == 0 {
		g.Shuffle(len(fields), func(i, j int) { fields[i], fields[j] = fields[j], fields[i] })
	}
	separator := g.oneOf("", g.chars("./-_\\ \n\u00a0\u2003:", 1))
	return strings.Join(fields, separator) + g.oneOf("", "", "", "\n")
}

func (g generator) sequence() string {
	first, stride := []rune("1Kmж")[g.IntN(4)], g.Int32N(13)-6
	var chars []rune
	for i := range 2 + g.Int32N(5) {
		chars = append(chars, first+i*stride)
	}
	return string(chars)
}

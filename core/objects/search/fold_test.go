package search

import (
	"slices"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
)

// withText returns a document with a text in the member a.
func withText(text string) string { return `{"a":` + string(canon.AppendString(nil, text)) + `}` }

func TestSearchFoldsAllScripts(t *testing.T) {
	const sentence = "ภาษาไทยเป็นภาษาที่ไม่มีการเว้นวรรค"
	for _, x := range []struct {
		search, text string
		want         bool
	}{
		{"οδοσ αθηνα", "ΟΔΌΣ Αθήνα", true},
		{"ΟΔΟΣ", "οδός", true},
		{"τω ανθρωπω", "τῷ ἀνθρώπῳ", true},
		{"isparta diyarbakir", "ISPARTA Diyarbakır", true},
		{"ıspanak izmir", "Ispanak İZMİR", true},
		{"елка", "Ёлка", true},
		{"ёлка", "е\u0308лка", true},
		{"замок", "за\u0301мок", true},
		{"мои", "мой", false},
		{"мой", "МОИ\u0306", true},
		{"іжак", "їжак", false},
		{"кука", "куќа", false},
		{"oeuvre aero strasse", "Œuvre Ærø STRAẞE", true},
		{"viet", "Việt", true},
		{"שלום", "שָׁלוֹם", true},
		{"ספר", "בֵּית־סֵפֶר", true},
		{"محمد", "مُحَمَّد", true},
		{"احمد اسلام امن الله", "أحمد إسلام آمن ٱلله", true},
		{"كتاب", "کتـــاب", true},
		{"कम", "काम", false},
		{"かき", "がき", false},
		{"ガス", "ｶﾞｽ", true},
		{"서울", norm.NFD.String("서울시"), true},
		{"葛飾", "葛\U000E0100飾区", true},
		{"donaudampfer", "Donau\u00addampfer", true},
		{"dampfer", "Donau\u00addampfer", false},
		{"weir", "Weir™", true},
		{`"weir™ store"`, "Weir store", true},
		{"5", "№5", true},
		{"two", "one\u200btwo", true},
		{"ខ្មែរ", "ភាសាខ្មែរងាយ", true},
		{"ភាសាខ្មែរ", "ភាសា\u200bខ្មែរ", true},
		{"ລາວ", "ພາສາລາວງ່າຍ", true},
		{"မြန်မာ", "ကျွန်တော်မြန်မာစကား", true},
		{sentence, "ก" + sentence + "ก", true},
		{sentence + "ข", sentence + "ก", false},
		{sentence + " other", sentence, false},
		{strings.Repeat("東", 1+maxJoined) + "京", strings.Repeat("東", 1+maxJoined), true},
	} {
		var q Query
		q.Search(x.search)
		if got := len(find(t, &q, withText(x.text))) == 1; got != x.want {
			t.Errorf("%s is %v for %s", x.search, got, x.text)
		}
	}
}

func wordsOf(text string) (words []string) {
	var s splitter
	s.split(text)
	for w := range s.words() {
		words = append(words, string(w))
	}
	return words
}

func TestWordsIgnoreCaseAndNormalForm(t *testing.T) {
	characters := rapid.RuneFrom([]rune("aZ9 -éÉñßœǆİıΣςάΐйЁїќאָأِกำ東が한\u00ad\u0301"))
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringOfN(characters, 0, 100, -1).Draw(t, "text")
		want := wordsOf(text)
		for _, other := range []string{norm.NFD.String(text), norm.NFC.String(text), strings.Map(unicode.ToUpper, text)} {
			if got := wordsOf(other); !slices.Equal(got, want) {
				t.Fatalf("%+q has the words %+q, and %+q has %+q", text, want, other, got)
			}
		}
	})
}

func TestUniqueKeysKeepTheirMarks(t *testing.T) {
	const want = "\x13\x03éssıёœσ\u00adש\u05b8"
	if got := Text("ÉßıЁŒς\u00adש\u05b8").AppendKey(nil, true); string(got) != want {
		t.Errorf("the key is %+q, want %+q", got, want)
	}
}

func TestOrderByLower(t *testing.T) {
	long := strings.Repeat("é", 2000)
	docs := []string{`{"a":7}`}
	for _, text := range []string{"adam", "Adam", "adam b", "Adamo", long + "b", long + "a", "Émile", "emma", "Zoe", "ежевика", "Ёлка", "Жук"} {
		docs = append(docs, withText(text))
	}
	docs = append(docs, `{}`)
	for order, want := range map[string][]int{
		"lower(data.a)":            {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13},
		"-LOWER( data.a ), data.a": {12, 11, 10, 9, 8, 7, 5, 6, 4, 3, 2, 1, 0, 13},
	} {
		var q Query
		if f := q.OrderBy(order); f != nil {
			t.Fatal(f)
		}
		if got := find(t, &q, docs...); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", order, got, want)
		}
	}

	for order, want := range map[string]string{
		"upper(data.a)": "position 1: the functions in an order",
		"lower(data.a":  "position 13: expected a closing parenthesis",
		"lower(name)":   "position 7: write data.name",
	} {
		if f := new(Query).OrderBy(order); f == nil || !strings.Contains(f.Detail, want) {
			t.Errorf("%s: %v, want %q", order, f, want)
		}
	}
}

func BenchmarkSplit(b *testing.B) {
	for name, text := range map[string]string{
		"ASCII":    "The printer on floor 3 is on fire, and the queue is long. ",
		"French":   "L’imprimante du 3e étage est en feu, et ça dérange. ",
		"Russian":  "Принтер на третьем этаже горит, и никто не печатает. ",
		"Japanese": "三階のプリンターが燃えていて、誰も印刷できません。",
	} {
		text = strings.Repeat(text, 4)
		b.Run(name, func(b *testing.B) {
			var s splitter
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				s.split(text)
			}
		})
	}
}

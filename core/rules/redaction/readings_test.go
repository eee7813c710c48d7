package redaction_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/rules/redaction"
)

func TestSpellingsHideTheSame(t *testing.T) {
	contents := map[string]string{
		`{"c":{"e":1,"n":2}}`:           `{"c":{"n":2}}`,
		`{"c":[{"e":1,"n":2},{"e":3}]}`: `{"c":[{"n":2},{}]}`,
		`{"c":[[{"e":[1]}],4]}`:         `{"c":[[{}],4]}`,
	}
	spellings := []string{"c.e", "c[*].e", "c[*][*].e", "data.c.e", "data.c[*].e", "data.`c`.`e`", "`c`.e"}

	for _, first := range spellings {
		for _, second := range spellings {
			m := redaction.Select(omitting(t, "1", first), omitting(t, "2", second)).Combine()
			for content, want := range contents {
				for _, mask := range []*redaction.Mask{m, redaction.Decode(m.Encode())} {
					if got := mask.Apply([]byte(content)); string(got) != want {
						t.Errorf("ways that hide %s and %s show %s as %s, want %s", first, second, content, got, want)
					}
				}
			}
		}
	}
}

// omitting returns a way with one rule, which omits some paths.
func omitting(t *testing.T, id string, paths ...string) []redaction.Rule {
	t.Helper()
	text := ""
	for _, path := range paths {
		text += `,"` + path + `":{"strategy":"omit"}`
	}

	return way(t, id+" a {"+text[1:]+"}")
}

func TestReadings(t *testing.T) {
	const content = `{"a.b":1,"data":{"ssn":2},"ssn":3,"tags":[{"x":4,"y":5}]}`
	for _, c := range []struct {
		first, second []string
		want          string
		listed        []string
	}{
		{[]string{"data.ssn"}, nil, `{"a.b":1,"data":{},"tags":[{"x":4,"y":5}]}`, []string{"data.ssn"}},
		{[]string{"data.ssn", "ssn"}, nil, `{"a.b":1,"data":{},"tags":[{"x":4,"y":5}]}`, []string{"data.ssn", "ssn"}},
		{[]string{"data.ssn"}, []string{"ssn"}, `{"a.b":1,"data":{"ssn":2},"tags":[{"x":4,"y":5}]}`, []string{"ssn"}},
		{
			[]string{"data.ssn"},
			[]string{"data.data.ssn"},
			`{"a.b":1,"data":{},"ssn":3,"tags":[{"x":4,"y":5}]}`,
			[]string{"data.data.ssn"},
		},
		{[]string{"data.`a.b`"}, nil, `{"data":{"ssn":2},"ssn":3,"tags":[{"x":4,"y":5}]}`, []string{"data.`a.b`"}},
		{[]string{"tags[*]"}, []string{"tags.x"}, `{"a.b":1,"data":{"ssn":2},"ssn":3,"tags":[{"y":5}]}`, []string{"tags.x"}},
		{[]string{"tags[*]"}, []string{"data.tags"}, `{"a.b":1,"data":{"ssn":2},"ssn":3,"tags":[]}`, []string{"tags[*]"}},
		{[]string{"ssn[*]"}, nil, `{"a.b":1,"data":{"ssn":2},"tags":[{"x":4,"y":5}]}`, []string{"ssn[*]"}},
	} {
		ways := [][]redaction.Rule{omitting(t, "1", c.first...)}
		if c.second != nil {
			ways = append(ways, omitting(t, "2", c.second...))
		}

		m := redaction.Select(ways...).Combine()
		if got := m.Apply([]byte(content)); string(got) != c.want || !slices.Equal(m.Paths(), c.listed) {
			t.Errorf("ways that hide %q and %q show %s and list %q, want %s and %q",
				c.first, c.second, got, m.Paths(), c.want, c.listed)
		}
	}
}

func TestEarlierLevelsReadLiterally(t *testing.T) {
	const content = `{"c":[{"e":1}],"data":{"ssn":2},"m":[[1],2],"o":{"e":3},"ssn":4}`
	const want = `{"c":[{"e":1}],"data":{},"m":[[],2],"o":{"e":3},"ssn":4}`

	m := redaction.Select(omitting(t, "1", "data.ssn", "c.e", "o[*].e", "m[*][*]")).CombineLiterally()
	for _, mask := range []*redaction.Mask{m, redaction.Decode(m.Encode())} {
		if got := mask.Apply([]byte(content)); string(got) != want {
			t.Errorf("the literal mask shows %s, want %s", got, want)
		}
	}
}

func TestReplacesList(t *testing.T) {
	m := maskOf(t, `{"data.a.c.e":{}}`)
	for _, c := range []struct {
		patch, content string
		want           bool
	}{
		{`{"a":{"c":{"n":1}}}`, `{"a":{"c":[{"e":1}]}}`, true},
		{`{"a":{"c":{"n":1}}}`, `{"a":{"c":[]}}`, true},
		{`{"a":{"n":1}}`, `{"a":[{"c":{"e":1}}]}`, true},
		{`{"a":{"c":{"n":1}}}`, `{"a":{"c":{"e":1}}}`, false},
		{`{"a":{"n":{}}}`, `{"a":{"c":[],"n":[]}}`, false},
		{`{"a":{"c":{"n":1}}}`, `{}`, false},
	} {
		patch := value(t, c.patch)
		if got := m.ReplacesList(patch, []byte(c.content)); got != c.want {
			t.Errorf("ReplacesList(%s, %s) = %t, want %t", c.patch, c.content, got, c.want)
		}

		if got := m.Protects(patch, value(t, string(m.Apply([]byte(c.content))))); got != c.want {
			t.Errorf("Protects(%s) for a reader of %s = %t, want %t", c.patch, c.content, got, c.want)
		}
	}
}

package rename_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rename"
)

func path(text string) rename.Path { return strings.Split(text, ".") }

// group reads entries such as "a>b b.x>c".
func group(text string) (rename.Fields, rename.Problem) {
	var entries []rename.Entry
	for entry := range strings.FieldsSeq(text) {
		from, to, _ := strings.Cut(entry, ">")
		entries = append(entries, rename.Entry{Old: path(from), New: path(to)})
	}

	fields, _, problem := rename.Group(entries)

	return fields, problem
}

func spell(paths []rename.Path) string {
	var texts []string
	for _, p := range paths {
		texts = append(texts, strings.Join(p, "."))
	}

	slices.Sort(texts)

	return strings.Join(texts, " ")
}

func parse(t *testing.T, text string) canon.Value {
	t.Helper()

	v, f := canon.Parse([]byte(text))
	if f != nil {
		t.Fatal(f)
	}

	return v
}

func TestGroupRefusesEntriesWithoutAMeaning(t *testing.T) {
	var chain, pairs string
	for i := range rename.MaxPathsOfField {
		chain += fmt.Sprintf("a%d>a%d ", i, i+1)
	}

	for i := range rename.MaxPaths/2 + 1 {
		pairs += fmt.Sprintf("a%d>b%d ", i, i)
	}

	for entries, want := range map[string]rename.Problem{
		"a>b b>c":     rename.None,
		"a>b a.x>b.y": rename.None,
		"a>a.b":       rename.Nested,
		"a.b>a":       rename.Nested,
		"a>b b>a.x":   rename.Nested,
		"a>b.x b>a.y": rename.Nested,
		chain:         rename.TooManyPaths,
		pairs:         rename.TooManyPaths,
	} {
		if _, got := group(entries); got != want {
			t.Errorf("Group(%.40s) has the problem %d, want %d", entries, got, want)
		}
	}
}

func TestPathsOfAField(t *testing.T) {
	for _, c := range []struct{ entries, path, aliases, moved string }{
		{"a>b", "c", "", ""},
		{"a>b", "b", "a", ""},
		{"a>b b>c", "a", "b c", ""},
		{"a>c b>c", "a", "b c", ""},
		{"a>b", "a.x", "b.x", ""},
		{"a>b b.x>b.y", "a.x.z", "a.y.z b.x.z b.y.z", ""},
		{"a.x>a.y", "a", "", ""},
		{"a.x>c", "a", "", "c"},
		{"a>b b.x>c c.y>d", "a", "b", "c c.y d"},
	} {
		fields, _ := group(c.entries)
		if got := spell(fields.Aliases(path(c.path))); got != c.aliases {
			t.Errorf("with %s, Aliases(%s) = %q, want %q", c.entries, c.path, got, c.aliases)
		}

		if got := spell(fields.Moved(path(c.path))); got != c.moved {
			t.Errorf("with %s, Moved(%s) = %q, want %q", c.entries, c.path, got, c.moved)
		}
	}
}

func TestLookup(t *testing.T) {
	for _, c := range []struct{ entries, path, data, want string }{
		{"a>b", "c", `{"c":1}`, `1`},
		{"a>b", "a", `{}`, `null`},
		{"a>b", "a", `{"a":null,"b":1}`, `1`},
		{"a>b", "b", `{"a":1,"b":2}`, `2`},
		{"a>b", "a.x", `{"b":{"x":1}}`, `1`},
		{"a.x>b", "b", `{"a":[],"b":1}`, `1`},
		{"l.a>l.b", "l.a", `{"l":[{"b":1},{},{"a":3},{}]}`, `[1,null,3]`},
	} {
		fields, _ := group(c.entries)
		if got := string(fields.Lookup(parse(t, c.data), path(c.path)).Append(nil)); got != c.want {
			t.Errorf("with %s, Lookup(%s, %s) = %s, want %s", c.entries, c.data, c.path, got, c.want)
		}
	}
}

func TestConflict(t *testing.T) {
	for _, c := range []struct{ entries, data, want string }{
		{"a>b", `{"a":1.0,"b":1}`, ""},
		{"a>b", `{"a":null,"b":1}`, ""},
		{"a>b", `{"a":"1","b":1}`, "/b"},
		{"a>b b>c", `{"a":1,"c":2}`, "/c"},
		{"a>b.x", `{"a":1,"b":{"x":2}}`, "/b/x"},
		{"a>b.x", `{"a":1,"b":[{"x":1}]}`, "/b"},
		{"l.a>l.b", `{"l":[{"a":1},{"b":2}]}`, ""},
		{"l.a>l.b", `{"l":[{"a":1},[{"a":1,"b":2}]]}`, "/l/1/0/b"},
		{"a>b b.x>b.y", `{"a":{"x":1,"z":1},"b":{"y":1,"z":1}}`, ""},
		{"a>b b.x>b.y", `{"a":{"x":1,"z":1},"b":{"y":2,"z":1}}`, "/a/x"},
	} {
		fields, _ := group(c.entries)

		var got string
		for _, f := range fields {
			if conflict := fields.Conflict(parse(t, c.data), f); conflict != nil {
				got = conflict.Pointer
			}
		}

		if got != c.want {
			t.Errorf("with %s, the conflict in %s is at %q, want %q", c.entries, c.data, got, c.want)
		}
	}
}

func TestDiffers(t *testing.T) {
	for _, c := range []struct {
		entries, path, before, after string
		want                         bool
	}{
		{"a>b", "a", `{"a":1}`, `{"b":1}`, false},
		{"a>b", "a", `{"a":1}`, `{"a":1,"b":1}`, false},
		{"a>b", "a", `{"a":1}`, `{"b":2}`, true},
		{"a>b", "a", `{}`, `{"b":2}`, true},
		{"a>b", "a", `{"a":1}`, `{"a":1,"b":2}`, true},
		{"a>b", "a", `{"a":1,"b":2}`, `{"a":1}`, true},
		{"a>b", "a.x", `{"a":{"x":1,"y":1}}`, `{"b":{"x":1,"y":2}}`, false},
		{"p.a>p.b", "p", `{"p":{"a":1,"c":1}}`, `{"p":{"b":1,"c":1}}`, false},
		{"p.a>p.b", "p", `{"p":{"a":1,"c":1}}`, `{"p":{"b":1,"c":2}}`, true},
		{"p.a>b", "p", `{"p":{"a":1}}`, `{"b":1}`, false},
		{"p.a>b", "p", `{"b":1}`, `{"b":2}`, true},
		{"l.a>l.b", "l.a", `{"l":[{"a":1},{"a":2}]}`, `{"l":[{"b":1},{"a":2},{}]}`, false},
		{"l.a>l.b", "l.a", `{"l":[{"a":1},{}]}`, `{"l":[{},{"b":1}]}`, true},
	} {
		fields, _ := group(c.entries)
		if got := fields.Differs(parse(t, c.before), parse(t, c.after), path(c.path)); got != c.want {
			t.Errorf("with %s, Differs(%s, %s, %s) = %t, want %t", c.entries, c.before, c.after, c.path, got, c.want)
		}
	}
}

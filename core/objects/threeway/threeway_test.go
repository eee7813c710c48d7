package threeway_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/slicesx"
)

func parse(t *testing.T, text string) canon.Value {
	t.Helper()
	v, f := canon.ParseObjects([]byte(text))
	if f != nil {
		t.Fatal(f)
	}
	return v
}

func dotted(path []string) string { return strings.Join(path, ".") }

func TestMerge(t *testing.T) {
	for _, c := range []struct {
		name, base, draft, original string
		// conflicts are paths. ofOriginal is the result if the original wins, unless it equals ofDraft.
		conflicts, ofDraft, ofOriginal string
	}{
		{"different members", `{"a":1,"b":1,"c":1}`, `{"a":2,"b":1,"d":1}`, `{"a":1,"b":2,"c":1,"e":1}`, "", `{"a":2,"b":2,"d":1,"e":1}`, ""},
		{"equal texts", `{"a":"x"}`, `{"a":"y"}`, `{"a":"y"}`, "", `{"a":"y"}`, ""},
		{"different texts", `{"a":"x"}`, `{"a":"y","b":1}`, `{"a":"z"}`, "a", `{"a":"y","b":1}`, `{"a":"z","b":1}`},
		{"equal numbers", `{"n":1}`, `{"n":2}`, `{"n":2}`, "n", `{"n":2}`, ""},
		{"equal new numbers", `{}`, `{"n":1}`, `{"n":1}`, "n", `{"n":1}`, ""},
		{"equal numbers in maps", `{"m":{"n":1}}`, `{"m":{"n":2}}`, `{"m":{"n":2}}`, "m.n", `{"m":{"n":2}}`, ""},
		{"the digits of numbers", `{"n":1}`, `{"n":9007199254740993}`, `{"m":1.10,"n":1}`, "", `{"m":1.10,"n":9007199254740993}`, ""},
		{"equal lists", `{"l":[1]}`, `{"l":[2]}`, `{"l":[2]}`, "", `{"l":[2]}`, ""},
		{"lists as a whole", `{"l":[1,1]}`, `{"l":[2,1]}`, `{"l":[1,2]}`, "l", `{"l":[2,1]}`, `{"l":[1,2]}`},
		{"new maps", `{}`, `{"m":{"a":1}}`, `{"m":{"b":1}}`, "", `{"m":{"a":1,"b":1}}`, ""},
		{"maps in place of a text", `{"m":"x"}`, `{"m":{"a":1}}`, `{"m":{"b":1}}`, "", `{"m":{"a":1,"b":1}}`, ""},
		{"both remove", `{"a":1}`, `{}`, `{}`, "", `{}`, ""},
		{"the draft removes a changed map", `{"m":{"a":1}}`, `{}`, `{"m":{"a":1,"b":1}}`, "m", `{}`, `{"m":{"a":1,"b":1}}`},
		{"the original removes a changed member", `{"a":1}`, `{"a":2}`, `{}`, "a", `{"a":2}`, `{}`},
		{"null is a value", `{"a":1,"b":null}`, `{"a":null}`, `{"a":1,"b":null}`, "", `{"a":null}`, ""},
		{"null against absent", `{"a":1}`, `{"a":null}`, `{}`, "a", `{"a":null}`, `{}`},
	} {
		if c.ofOriginal == "" {
			c.ofOriginal = c.ofDraft
		}
		for winner, want := range []string{threeway.Original: c.ofOriginal, threeway.Draft: c.ofDraft} {
			merged, conflicts := threeway.Merge(parse(t, c.base), parse(t, c.draft), parse(t, c.original), threeway.Side(winner))
			got, _ := canon.Canonical(merged.Append(nil))
			paths := strings.Join(slicesx.Map(conflicts, func(c threeway.Conflict) string { return dotted(c.Path) }), " ")
			if string(got) != want || paths != c.conflicts {
				t.Errorf("%s, winner %d: got %s with the conflicts %q, want %s with %q", c.name, winner, got, paths, want, c.conflicts)
			}
		}
	}
}

func TestChanges(t *testing.T) {
	for _, c := range []struct{ base, draft, want string }{
		{`{"a":1,"l":[1]}`, `{"a":1,"l":[1]}`, ""},
		{`{"a":1,"b":1,"l":[1]}`, `{"a":2,"c":1,"l":[2]}`, "a b l c"},
		{`{"m":{"a":1,"b":1}}`, `{"m":{"a":1,"b":2}}`, "m.b"},
		{`{}`, `{"e":{},"m":{"a":{"b":1}}}`, "e m.a.b"},
		{`{"k":1,"m":{"a":1},"n":{"a":1}}`, `{"k":{"a":1},"n":1}`, "k m n"},
	} {
		if got := strings.Join(slicesx.Map(threeway.Changes(parse(t, c.base), parse(t, c.draft)), dotted), " "); got != c.want {
			t.Errorf("%s to %s: got %q, want %q", c.base, c.draft, got, c.want)
		}
	}
}

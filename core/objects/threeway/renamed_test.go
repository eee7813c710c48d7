package threeway_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
)

// fieldsOf returns the fields of some entries in the form old>new.
func fieldsOf(t *testing.T, entries string) rename.Fields {
	t.Helper()

	all, _, problem := rename.Group(slicesx.Map(strings.Fields(entries), func(entry string) rename.Entry {
		from, to, _ := strings.Cut(entry, ">")
		return rename.Entry{Old: strings.Split(from, "."), New: strings.Split(to, ".")}
	}))
	if problem != rename.None {
		t.Fatalf("the entries %s have the problem %d", entries, problem)
	}

	return all
}

// mergeTexts returns the canonical result of MergeRenamed, and the paths of its conflicts.
func mergeTexts(t *testing.T, all rename.Fields, winner threeway.Side, texts ...string) (result, conflicts string) {
	t.Helper()

	parsed := slicesx.Map(texts, func(text string) canon.Value {
		v, f := canon.Parse([]byte(text))
		if f != nil {
			t.Fatal(f)
		}

		return v
	})

	merged, found := threeway.MergeRenamed(all, parsed[0], parsed[1], parsed[2], winner)
	data, f := canon.Canonical(merged.Append(nil))
	if f != nil {
		t.Fatal(f)
	}

	paths := slicesx.Map(found, func(c threeway.Conflict) string { return dotted(c.Path) })

	return string(data), strings.Join(paths, " ")
}

func TestMergeRenamed(t *testing.T) {
	for _, c := range []struct {
		name, entries, base, draft, original string
		// ofOriginal is the result if the original wins, unless it equals ofDraft.
		conflicts, ofDraft, ofOriginal string
	}{
		{"a removal", "a>b", `{"a":1}`, `{}`, `{"b":1}`, "", `{}`, ""},
		{"a change", "a>b", `{"a":1}`, `{"a":2}`, `{"b":1}`, "", `{"b":2}`, ""},
		{"null", "a>b", `{"a":1}`, `{"a":null}`, `{"b":1}`, "", `{"b":null}`, ""},
		{"null beside the value", "a>b", `{"a":1}`, `{"a":2}`, `{"a":null,"b":1}`, "", `{"a":null,"b":2}`, ""},
		{"both clear", "a>b", `{"a":1}`, `{"a":null}`, `{"b":null}`, "", `{"b":null}`, ""},
		{"both add null at the old path", "a>b", `{}`, `{"a":null}`, `{"a":null}`, "", `{"a":null}`, ""},
		{"both add null at the new path", "a>b", `{}`, `{"b":null}`, `{"b":null}`, "", `{"b":null}`, ""},
		{"the draft moves", "a>b", `{"a":1}`, `{"b":1}`, `{"a":2}`, "", `{"b":2}`, ""},
		{"the draft moves a removed value", "a>b", `{"a":1}`, `{"b":1}`, `{}`, "", `{}`, ""},
		{"both move", "a>b", `{"a":1}`, `{"b":1}`, `{"b":1}`, "", `{"b":1}`, ""},
		{"a copy", "a>b", `{"a":1}`, `{"a":2}`, `{"a":1,"b":1}`, "", `{"a":2,"b":2}`, ""},
		{"each removes one copy", "a>b", `{"a":1,"b":1}`, `{"a":1}`, `{"b":1}`, "", `{"b":1}`, ""},
		{"both change", "a>b", `{"a":1}`, `{"a":2}`, `{"b":3}`, "b", `{"b":2}`, `{"b":3}`},
		{"both add", "a>b", `{}`, `{"a":2}`, `{"b":3}`, "b", `{"b":2}`, `{"b":3}`},
		{"a removal of a changed value", "a>b", `{"a":1}`, `{}`, `{"b":3}`, "b", `{}`, `{"b":3}`},
		{"a chain", "a>b b>c", `{"a":1}`, `{"b":2}`, `{"c":1}`, "", `{"b":2,"c":2}`, ""},
		{"different values in the base", "a>b", `{"a":1,"b":2}`, `{"a":1}`, `{"b":2}`, "a b", `{"a":1}`, `{"b":2}`},
		{
			"a map and its member", "m.a>m.b m>n", `{"m":{"a":1,"x":1}}`, `{"m":{"a":2,"x":1}}`, `{"n":{"b":1,"x":2}}`,
			"", `{"n":{"b":2,"x":2}}`, "",
		},
		{"out of a map", "m.a>a", `{"m":{"a":1}}`, `{"m":{"a":2}}`, `{"a":1}`, "", `{"a":2}`, ""},
		{"into a map", "a>m.a", `{"a":1}`, `{}`, `{"m":{"a":1,"x":1}}`, "", `{"m":{"x":1}}`, ""},
		{"into a map, after a removal", "a>m.a", `{"a":1}`, `{"m":{"a":1,"x":1}}`, `{}`, "", `{"m":{"x":1}}`, ""},
		{"a list", "l>k l.a>l.b", `{"l":[{"a":1}]}`, `{"l":[{"a":2}]}`, `{"k":[{"a":1}]}`, "", `{"k":[{"a":2}]}`, ""},
		{
			"within a list", "l.a>l.b", `{"l":[{"a":1}]}`, `{"l":[{}]}`, `{"l":[{"b":1}]}`,
			"l", `{"l":[{}]}`, `{"l":[{"b":1}]}`,
		},
		{"between lists", "l.a>k.b", `{"l":[{"a":1}]}`, `{}`, `{"k":[{"b":1}]}`, "k", `{}`, `{"k":[{"b":1}]}`},
	} {
		wants := []string{threeway.Original: cmp.Or(c.ofOriginal, c.ofDraft), threeway.Draft: c.ofDraft}
		for winner, want := range wants {
			got, conflicts := mergeTexts(t, fieldsOf(t, c.entries), threeway.Side(winner), c.base, c.draft, c.original)
			if got != want || conflicts != c.conflicts {
				t.Errorf("%s, with the winner %d: got %s and the conflicts %q, want %s and %q",
					c.name, winner, got, conflicts, want, c.conflicts)
			}
		}
	}
}

// For each combination of paths and values, the field merges like one that was never renamed.
func TestRenamedFieldMergesLikeAnyOther(t *testing.T) {
	type version struct{ data, plain string }

	all := []version{{`{}`, `{}`}}
	for _, value := range []string{`"x"`, `"y"`, `"z"`} {
		for _, form := range []string{`{"a":V}`, `{"m":{"b":V}}`, `{"a":V,"m":{"b":V}}`, `{"a":null,"m":{"b":V}}`} {
			all = append(all, version{strings.ReplaceAll(form, "V", value), `{"a":` + value + `}`})
		}
	}

	renamed := fieldsOf(t, "a>m.b")
	for i := range 2 * len(all) * len(all) * len(all) {
		winner := threeway.Side(i % 2)
		base := all[i/2%len(all)]
		draft := all[i/2/len(all)%len(all)]
		original := all[i/2/len(all)/len(all)]

		got, conflicts := mergeTexts(t, renamed, winner, base.data, draft.data, original.data)
		want, wantConflicts := mergeTexts(t, nil, winner, base.plain, draft.plain, original.plain)
		differs := renamed.Differs(parse(t, got), parse(t, want), rename.Path{"a"})
		if differs || (conflicts == "") != (wantConflicts == "") {
			t.Errorf("base %s, draft %s, original %s, winner %d: got %s with conflicts %q, want %s with %q",
				base.data, draft.data, original.data, winner, got, conflicts, want, wantConflicts)
		}
	}
}

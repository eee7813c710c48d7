package threeway_test

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/threeway"
)

// randomMap returns a map with few names and values, so that two of them often agree. The order of two of its names
// differs between UTF-8 and UTF-16.
func randomMap(random *rand.Rand, depth int) map[string]any {
	m := map[string]any{}
	for _, name := range []string{"a", "\uffee", "\U0001f600"} {
		switch n := random.IntN(7); {
		case n < 2 && depth > 0:
			m[name] = randomMap(random, depth-1)
		case n < 5:
			m[name] = []any{1, 1, "x", nil, []int{1}}[n]
		}
	}

	return m
}

func canonical(t *testing.T, text []byte) canon.Value {
	t.Helper()
	v, f := canon.Parse(text)
	if f != nil {
		t.Fatalf("Parse(%s) failed: %v", text, f)
	}

	return v
}

func TestRebaseKeepsTheMergeAndDeltaItsBase(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var sides [3]canon.Value
		for i := range sides {
			text, _ := json.Marshal(randomMap(random, 2)) // these values cannot fail
			sides[i] = canonical(t, text)
		}

		base := sides[0]
		draft := sides[1]
		original := sides[2]
		nextBase, nextDraft := threeway.Rebase(nil, base, draft, original)
		for _, winner := range []threeway.Side{threeway.Draft, threeway.Original} {
			want, wanted := threeway.Merge(base, draft, original, winner)
			got, found := threeway.Merge(nextBase, nextDraft, original, winner)
			if !canonical(t, got.Append(nil)).Equal(canonical(t, want.Append(nil))) || len(found) != len(wanted) {
				t.Fatalf("after Rebase(%s, %s, %s), Merge gives %s with %d conflicts, want %s with %d", base.Append(nil),
					draft.Append(nil), original.Append(nil), got.Append(nil), len(found), want.Append(nil), len(wanted))
			}
		}

		got := threeway.DeltaOf(original, nextBase).Apply(original)
		want := nextBase.Append(nil)
		if !bytes.Equal(got, want) {
			t.Fatalf("the delta from %s gives %s, want %s", original.Append(nil), got, want)
		}
	}
}

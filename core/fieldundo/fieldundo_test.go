package fieldundo_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
)

func TestMetadata(t *testing.T) {
	const conflict = "conflict"
	for _, c := range []struct{ before, after, now, want string }{
		{``, `{"a":1}`, `{"a":1}`, ``},
		{``, `{"a":1}`, `{"a":1,"b":2}`, `{"b":2}`},
		{`{"a":1.10}`, `{}`, `{"b":2}`, `{"a":1.10,"b":2}`},
		{`{"a":1}`, `{"a":1}`, `{"a":2}`, `{"a":2}`},
		{`{"a":1}`, `{"a":2}`, `{"a":3}`, conflict},
		{`{"a":1}`, `{"a":2}`, `{}`, conflict},
	} {
		var u fieldundo.Undo
		got := op.JSON(c.now)
		fieldundo.Metadata(&u, &got, op.JSON(c.before), op.JSON(c.after))
		if u.Err() != nil {
			got = op.JSON(conflict)
		}

		if string(got) != c.want {
			t.Errorf("the undo of %s to %s in %s: got %s, want %s", c.before, c.after, c.now, got, c.want)
		}
	}
}

func TestSet(t *testing.T) {
	got := fieldundo.Set([]string{"added", "later"}, []string{"removed", "lost"}, []string{"added", "lost"})
	if want := []string{"later", "removed"}; !slices.Equal(got, want) {
		t.Errorf("Set: got %q, want %q", got, want)
	}
}

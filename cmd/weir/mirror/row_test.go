package mirror

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/objects"
)

func TestRowOfAnOutdatedCopyIsMarked(t *testing.T) {
	t.Parallel()

	for _, outdated := range []bool{false, true} {
		var empty table
		r := empty.rowOf(&objects.Object{Data: []byte(`{}`), Origin: &objects.OriginInfo{Outdated: outdated}})

		if slices.Contains(r.nulled, outdatedMark) != outdated {
			t.Errorf("nulled is %q, want the mark: %t", r.nulled, outdated)
		}
	}
}

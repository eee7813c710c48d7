package branches

import (
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

func TestEachStepHasRoomForItsReferrers(t *testing.T) {
	t.Parallel()
	var deletions []*branch.Change
	for i := range 5 {
		deletions = append(deletions, &branch.Change{
			ID: urn.ID(strconv.Itoa(i)), Change: branch.Deleted, Referrers: &branch.Referrers{Count: 40_000},
		})
	}

	for resolve, want := range map[string][]int{"": {2, 2, 1}, branch.ResolveReject: {5}} {
		got := slicesx.Map(plan(deletions, resolve), func(step []branch.Item) int { return len(step) })
		if !slices.Equal(got, want) {
			t.Errorf("plan with resolve %q: got steps of %v items, want %v", resolve, got, want)
		}
	}
}

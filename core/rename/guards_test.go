package rename_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestGuardsFollowARename(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/guards.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

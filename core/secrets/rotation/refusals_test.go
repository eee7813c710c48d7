package rotation_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestRefusedStepsChangeNothing(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/refusals.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

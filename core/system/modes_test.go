package system_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestModesAndSettings(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/modes.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

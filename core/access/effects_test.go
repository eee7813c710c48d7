package access_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestRulesApplyToEffects(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/effects.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

func TestRulesProtectPaths(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/protected.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

package guards_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestContractsAndConstraints(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/model.txt", func(t *testing.T, solo *testkit.Solo) *story.Store { return story.New(t, solo) })
}

func TestLikelyMistakes(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/mistakes.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		return story.New(t, solo)
	})
}

func TestGrants(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/grants.txt", func(t *testing.T, solo *testkit.Solo) *story.Store { return story.New(t, solo) })
}

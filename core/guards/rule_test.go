package guards_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestFindingsOfRules(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/rules.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		return story.New(t, solo)
	})
}

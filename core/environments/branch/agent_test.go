package branch_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit/story"
)

func TestAgentsWithABranch(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/agents.txt", newWorld)
}

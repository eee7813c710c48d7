package references_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func newStory(t *testing.T, solo *testkit.Solo) *story.Store {
	s := story.New(t, solo)
	s.Callers["system"] = solo.Gateway.System()

	return s
}

func TestBuilds(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/builds.txt", newStory)
}

func TestIgnoredReferrers(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/ignored.txt", newStory)
}

func TestTargetsAndDeletions(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/references.txt", newStory)
}

func TestIDsInBatches(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/batches.txt", newStory)
}

package marketplace_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/pluginstore"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestStories(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/marketplace.txt", func(t *testing.T, s *testkit.Solo) *story.Store {
		return pluginstore.New(t, s).Store
	})
}

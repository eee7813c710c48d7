package integrations_test

import (
	"testing"

	"github.com/weir-store/weir/tests/fixture/pluginstore"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestStories(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"before", "rights"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story.Run(t, "testdata/"+name+".txt", func(t *testing.T, s *testkit.Solo) *story.Store { return pluginstore.New(t, s).Store })
		})
	}
}

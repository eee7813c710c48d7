package notifications_test

import (
	"log/slog"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
	"github.com/weir-store/weir/worker/notify"
)

func TestInbox(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/inbox.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		s := story.New(t, solo)
		solo.Lead(notify.Task(solo.Gateway, new(notify.Totals), slog.New(slog.DiscardHandler)))

		return s
	})
}

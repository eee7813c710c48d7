package runner_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/runner"
)

func panickingPart(context.Context) error { panic("test") }

func TestPanicOfAPartIsLoggedWithItsStack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		var log strings.Builder
		task := runner.Task{Name: "test", Run: runner.Together(panickingPart)}
		runner.New(testkit.New(t).Gateway, slog.New(slog.NewTextHandler(&log, nil)), task).Run(ctx)
		if !strings.Contains(log.String(), "panickingPart") {
			t.Errorf("the log has no stack: %s", &log)
		}
	})
}

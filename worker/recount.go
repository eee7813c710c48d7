package worker

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/worker/runner"
)

// recountPause is the time between two steps, which leaves room for other commands.
const recountPause = 20 * time.Millisecond

// Recount returns the task that adds the objects of earlier feature levels to stored_objects and stored_bytes.
func Recount(s runner.Store) runner.Task {
	return runner.Task{
		Name:     "recount",
		Progress: func(v state.View) uint64 { return stored.ProgressOf(v).Objects },
		Run: runner.OnChange(s, recountPause, func(ctx context.Context) (time.Time, error) {
			var possible, complete bool
			err := s.Look(func(v state.View) error {
				possible, complete = system.LevelOf(v) >= billing.Since, stored.ProgressOf(v).Complete
				return nil
			})
			switch {
			case err != nil || !possible:
				return time.Time{}, err
			case complete:
				return time.Time{}, runner.ErrDone
			}
			if _, err := billing.Recount.Call(ctx, s.System(), op.Nothing{}); err != nil {
				return time.Time{}, fmt.Errorf("count earlier objects: %w", err)
			}
			return time.Time{}, nil
		}),
	}
}

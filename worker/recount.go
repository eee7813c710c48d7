package worker

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/worker/runner"
)

// Recount returns the task that adds the objects of earlier feature levels to stored_objects and stored_bytes.
func Recount(s runner.Store) runner.Task {
	var steps runner.Steps
	return runner.Task{
		Name:     "recount",
		Progress: func(v state.View) uint64 { return stored.ProgressOf(v).Objects },
		Run: func(ctx context.Context) error {
			return steps.Run(ctx, s, func() (more bool, due time.Time, err error) {
				var possible, complete bool
				err = s.Look(func(v state.View) error {
					possible = feature.StoredBytes.Enabled(v)
					complete = stored.ProgressOf(v).Complete
					return nil
				})

				switch {
				case err != nil || !possible:
					return false, due, err
				case complete:
					return false, due, runner.ErrDone
				}

				return true, due, steps.Do(ctx, s, func() error { return recountNext(ctx, s) })
			})
		},
	}
}

func recountNext(ctx context.Context, s runner.Store) error {
	if _, err := billing.Recount.Call(ctx, s.System(), op.Nothing{}); err != nil {
		return fmt.Errorf("count earlier objects: %w", err)
	}
	return nil
}

// Package sealing seals the content from before sealing was switched on.
package sealing

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

// pause is the shortest time between two looks for work.
const pause = 250 * time.Millisecond

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	return runner.Task{
		Name:     "sealing",
		Progress: func(v state.View) uint64 { return objects.SealingOf(v).Rows },
		Run: runner.OnChange(store, pause, func(ctx context.Context) (time.Time, error) {
			for {
				s, err := runner.Read(store, objects.SealingOf)
				switch {
				case err != nil || !s.On:
					return time.Time{}, err
				case s.Complete:
					return time.Time{}, runner.ErrDone
				}
				if err := Step(ctx, store); err != nil {
					return time.Time{}, err
				}
				runner.Report(ctx, nil)
			}
		}),
	}
}

// Step seals the next rows. If others wrote meanwhile, it then waits twice as long as the step took.
func Step(ctx context.Context, store runner.Store) error {
	start, seen := time.Now(), store.Published()
	var in objects.RewriteInput
	err := store.Confirmed(ctx, func(v *op.View) (err error) {
		in, err = objects.PlanRewrite(v)
		return err
	})
	busy := store.Published() > seen
	if err == nil {
		_, err = objects.Rewrite.Call(ctx, store.System(), in)
	}
	if err != nil {
		return fmt.Errorf("seal earlier content: %w", err)
	}
	if busy {
		sleep.For(ctx, 2*time.Since(start))
	}
	return nil
}

// Package sealing seals the content from before sealing was switched on.
package sealing

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// steps gives sealing at most a third of the time while others write, as the manual promises.
var steps = runner.Steps{PauseFactor: 2}

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	return runner.Task{
		Name:     "sealing",
		Progress: func(v state.View) uint64 { return objects.SealingOf(v).Rows },
		Run: func(ctx context.Context) error {
			return steps.Run(ctx, store, func() (more bool, due time.Time, err error) {
				s, err := runner.Read(store, objects.SealingOf)
				switch {
				case err != nil || !s.On:
					return false, due, err
				case s.Complete:
					return false, due, runner.ErrDone
				}
				return true, due, steps.Do(ctx, store, func() error { return Step(ctx, store) })
			})
		},
	}
}

// Step seals the next rows.
func Step(ctx context.Context, store runner.Store) error {
	in, err := runner.Plan(ctx, store, objects.PlanRewrite)
	if err == nil {
		_, err = objects.Rewrite.Call(ctx, store.System(), in)
	}
	if err != nil {
		return fmt.Errorf("seal earlier content: %w", err)
	}
	return nil
}

// Package unique builds unique constraints on the leader, and removes the rows of former ones.
package unique

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

// pause is the shortest time between two looks for work.
const pause = 50 * time.Millisecond

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	var turns unique.Turns // outlasts an error, so that the others still get their turn
	return runner.Task{Name: "unique", Run: func(ctx context.Context) error {
		if err := restart(ctx, store); err != nil {
			return fmt.Errorf("compare the keys of unique constraints: %w", err)
		}
		return runner.OnChange(store, pause, func(ctx context.Context) (time.Time, error) {
			for {
				if more, err := Step(ctx, store, &turns); err != nil || !more {
					return time.Time{}, err
				}
			}
		})(ctx)
	}}
}

// restart builds the constraints again whose key the cluster has lost.
func restart(ctx context.Context, store runner.Store) error {
	if some, err := runner.Read(store, unique.Exist); err != nil || !some {
		return err
	}
	var steps []unique.BuildInput
	err := store.Confirmed(ctx, func(v *op.View) (err error) {
		steps, err = unique.Restarts(v)
		return err
	})
	for i := 0; i < len(steps) && err == nil; i++ {
		_, err = unique.Build.Call(ctx, store.System(), steps[i])
	}
	return err
}

// Step commits one step of the work whose turn it is, and reports whether there was any. If others wrote meanwhile, it then
// waits as long as the step took.
func Step(ctx context.Context, store runner.Store, turns *unique.Turns) (more bool, err error) {
	start, seen := time.Now(), store.Published()
	w, err := runner.Read(store, func(v state.View) *unique.Work {
		w, _ := turns.Next(v)
		return w
	})
	if w == nil {
		return false, err
	}
	var in unique.BuildInput
	err = store.Confirmed(ctx, func(v *op.View) (err error) {
		in, err = w.Plan(v)
		return err
	})
	busy := store.Published() > seen
	if err == nil {
		_, err = unique.Build.Call(ctx, op.CausedBy(store.System(), w.OrgID), in)
	}
	if err != nil {
		return false, fmt.Errorf("build a unique constraint: %w", err)
	}
	if busy {
		sleep.For(ctx, time.Since(start))
	}
	return true, nil
}

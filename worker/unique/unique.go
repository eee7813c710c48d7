// Package unique builds unique constraints on the leader, and removes the rows of former ones.
package unique

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/worker/backfill"
	"github.com/weir-store/weir/worker/runner"
)

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	var turns unique.Turns // outlasts an error, so that the others still get their turn
	return runner.Task{Name: "unique", Run: func(ctx context.Context) error {
		if err := restart(ctx, store); err != nil {
			return fmt.Errorf("compare the keys of unique constraints: %w", err)
		}
		return backfill.Run(ctx, store, func() (bool, error) { return Step(ctx, store, &turns) })
	}}
}

// restart builds the constraints again whose key the cluster has lost.
func restart(ctx context.Context, store runner.Store) error {
	if some, err := runner.Read(store, unique.Exist); err != nil || !some {
		return err
	}
	restarts, err := runner.Plan(ctx, store, unique.Restarts)
	for i := 0; i < len(restarts) && err == nil; i++ {
		_, err = unique.Build.Call(ctx, store.System(), restarts[i])
	}
	return err
}

// Step commits one step of the work whose turn it is, and reports whether there was any.
func Step(ctx context.Context, store runner.Store, turns *unique.Turns) (more bool, err error) {
	if more, err = backfill.Step(ctx, store, turns.Next, unique.Build); err != nil {
		return false, fmt.Errorf("build a unique constraint: %w", err)
	}

	return more, nil
}

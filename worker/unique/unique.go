// Package unique builds unique constraints on the leader, and removes the rows of former ones.
package unique

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// steps looks for work often, because callers wait for a new constraint to become active.
var steps = runner.Steps{Interval: 50 * time.Millisecond}

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	var turns unique.Turns // outlasts an error, so that the others still get their turn
	return runner.Task{Name: "unique", Run: func(ctx context.Context) error {
		if err := restart(ctx, store); err != nil {
			return fmt.Errorf("compare the keys of unique constraints: %w", err)
		}
		return steps.Run(ctx, store, func() (more bool, due time.Time, err error) {
			more, err = Step(ctx, store, &turns)
			return more, due, err
		})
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
	w, err := runner.Read(store, func(v state.View) *unique.Work {
		w, _ := turns.Next(v)
		return w
	})
	if w == nil {
		return false, err
	}
	if err := steps.Do(ctx, store, func() error { return build(ctx, store, w) }); err != nil {
		return false, fmt.Errorf("build a unique constraint: %w", err)
	}
	return true, nil
}

// build plans and commits the next part of some work.
func build(ctx context.Context, store runner.Store, w *unique.Work) error {
	in, err := runner.Plan(ctx, store, w.Plan)
	if err == nil {
		_, err = unique.Build.Call(ctx, op.CausedBy(store.System(), w.OrgID), in)
	}
	return err
}

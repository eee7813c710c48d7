// Package references applies references with existing: true to the objects that exist already, on the leader.
package references

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/worker/backfill"
	"github.com/weir-store/weir/worker/runner"
)

// Turns is the state that the calls of Step share.
type Turns = references.Turns

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	var turns Turns // outlasts an error, so that the others still get their turn
	return runner.Task{Name: "references", Run: func(ctx context.Context) error {
		return backfill.Run(ctx, store, func() (bool, error) { return Step(ctx, store, &turns) })
	}}
}

// Step commits one step of the build whose turn it is, and reports whether there was any.
func Step(ctx context.Context, store runner.Store, turns *Turns) (more bool, err error) {
	if more, err = backfill.Step(ctx, store, turns.Next, references.BuildStep); err != nil {
		return false, fmt.Errorf("build a reference: %w", err)
	}

	return more, nil
}

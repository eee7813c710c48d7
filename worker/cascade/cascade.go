// Package cascade deletes the referrers of deleted objects on the leader.
package cascade

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/runner"
)

// steps looks for work often, because users expect the referrers to go with their target.
var steps = runner.Steps{Interval: 50 * time.Millisecond}

// Task returns the leader task.
func Task(store runner.Store) runner.Task {
	var last urn.ID // outlasts an error, so that the others still get their turn
	return runner.Task{Name: "cascade", Run: func(ctx context.Context) error {
		return steps.Run(ctx, store, func() (more bool, due time.Time, err error) {
			last, err = Step(ctx, store, last)
			return last != "", due, err
		})
	}}
}

// Step commits one step for the tenant that follows another one, and returns that tenant; empty if no cascade has work left.
func Step(ctx context.Context, store runner.Store, after urn.ID) (urn.ID, error) {
	tenant, err := runner.Read(store, func(v state.View) urn.ID { return references.NextTenant(v, after) })
	if tenant == "" {
		return "", err
	}
	err = steps.Do(ctx, store, func() error {
		in, err := runner.Plan(ctx, store, func(v *op.View) (references.StepInput, error) {
			return references.PlanStep(v, tenant), nil
		})
		if err != nil {
			return err
		}

		_, err = references.Step.Call(ctx, op.CausedBy(store.System(), tenant), in)

		return err
	})
	if err != nil {
		return tenant, fmt.Errorf("continue a cascade: %w", err)
	}
	return tenant, nil
}

// Package backfill commits the steps that apply a new guard to existing objects; see core/objects/backfill.
package backfill

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/runner"
)

// steps looks for work often, because callers wait for the end of a build.
var steps = runner.Steps{Interval: 50 * time.Millisecond}

// Work is an unfinished build, whose steps are inputs of the type In.
type Work[In any] interface {
	// Tenant returns the organization for which the build runs; empty for the cluster.
	Tenant() urn.ID
	// Plan returns the next step.
	Plan(v *op.View) (In, error)
}

// Run calls step while it reports more work, and again after each change of the state.
func Run(ctx context.Context, store runner.Store, step func() (more bool, err error)) error {
	return steps.Run(ctx, store, func() (more bool, due time.Time, err error) {
		more, err = step()
		return more, due, err
	})
}

// Step plans and commits one step of the work that next selects, and reports whether there was any.
func Step[In any, W Work[In]](
	ctx context.Context, store runner.Store, next func(v state.View) (W, bool), command op.Command[In, op.Nothing],
) (more bool, err error) {
	w, err := runner.Read(store, func(v state.View) (w W) {
		w, more = next(v)
		return w
	})
	if err != nil || !more {
		return false, err
	}

	err = steps.Do(ctx, store, func() error {
		in, err := runner.Plan(ctx, store, w.Plan)
		if err == nil {
			_, err = command.Call(ctx, op.CausedBy(store.System(), w.Tenant()), in)
		}

		return err
	})

	return err == nil, err
}

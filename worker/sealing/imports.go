package sealing

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// ImportsTask returns the leader task that gives each import its own key, and destroys the keys that they have shared.
func ImportsTask(store runner.Store) runner.Task {
	return runner.Task{Name: "import_keys", Run: func(ctx context.Context) error {
		var position exchange.Resealing

		return steps.Run(ctx, store, func() (more bool, due time.Time, err error) {
			isEnabled := false
			err = store.Look(func(v state.View) error {
				isEnabled = feature.PartnerRecords.Enabled(v)
				more = exchange.NeedsResealing(v)

				return nil
			})

			switch {
			case err != nil || !isEnabled:
				return false, due, err
			case !more:
				return false, due, runner.ErrDone
			}

			return true, due, steps.Do(ctx, store, func() error { return ImportsStep(ctx, store, &position) })
		})
	}}
}

// ImportsStep moves the next imports after a position to their own keys.
func ImportsStep(ctx context.Context, store runner.Store, position *exchange.Resealing) error {
	in, err := runner.Plan(ctx, store, position.Next)
	if err == nil && in != nil {
		_, err = objects.Rewrite.Call(ctx, store.System(), *in)
	}

	if err != nil {
		return fmt.Errorf("give imports their own keys: %w", err)
	}

	return nil
}

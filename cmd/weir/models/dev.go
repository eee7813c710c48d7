package models

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
)

// Prepare checks the model of a development node, and returns the function that applies it.
func Prepare(c *cobra.Command, name string) (func(context.Context, op.Runner) error, error) {
	m, err := model.Load(c.Context(), model.Source{Name: name})
	if err != nil {
		return nil, explain(err, fault.ExitUsage)
	}

	return func(ctx context.Context, runner op.Runner) error {
		run := model.Run{Runner: runner, RequestID: verbs.Random()}
		plan, err := m.Apply(ctx, run)
		if _, refused := errors.AsType[model.Problems](err); refused {
			c.PrintErrln("The model does not fit the stored data. Start without --model, and use weir model apply.")
		}

		if err != nil {
			return explainApply(c, err, run.RequestID)
		}

		warn(c, plan.Findings)
		warnOfRest(c, plan)

		return nil
	}, nil
}

package models

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
)

// planner has the flags that diff and apply share.
type planner struct {
	target  *remote.Target
	file    *source
	options model.Options
}

func newPlanner(c *cobra.Command, target *remote.Target) *planner {
	p := &planner{target: target, file: newSource(c)}
	flags := c.Flags()
	flags.BoolVar(&p.options.Prune, "prune", false, "remove the application's records that the file lacks")
	flags.BoolVar(&p.options.AllowMisfits, "allow-misfits", false, "accept a schema that stored objects break")

	return p
}

func (p *planner) plan(c *cobra.Command, name string) (*model.Plan, op.Runner, error) {
	m, err := p.file.load(c, name)
	if err != nil {
		return nil, nil, explain(err, fault.ExitUsage)
	}

	runner, err := connect(p.target)
	if err != nil {
		return nil, nil, err
	}

	plan, err := m.Diff(c.Context(), runner, p.options)
	if err != nil {
		return nil, nil, &failure.CallError{Err: err}
	}

	return plan, runner, nil
}

func newDiff(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "diff FILE", Short: "Show what an apply would do",
		Long: "Diff compares a model with the cluster. It marks each change that widens access, and counts the stored\n" +
			"objects that would not fit a new schema. It exits with 1 if anything differs; the field differs of\n" +
			"-o json distinguishes that from a failure.",
		Example: "  weir model diff model.yaml",
	}

	p := newPlanner(c, target)
	c.RunE = func(c *cobra.Command, args []string) error {
		plan, _, err := p.plan(c, args[0])
		if err != nil {
			return err
		}

		if err := target.Report(c, plan, describe(plan, target.Output != output.Table)); err != nil {
			return err
		}

		warn(c, plan.Findings)
		for _, problem := range plan.Errors {
			c.PrintErrln("apply would refuse:", output.Clean(problem.String()))
		}

		if plan.Differs {
			return &failure.ExitError{Status: fault.ExitFailure}
		}

		return nil
	}

	return c
}

// applied is the output of weir model apply.
type applied struct {
	*model.Plan
	// Applied reports whether the cluster was changed.
	Applied   bool   `json:"applied"`
	RequestID string `json:"request_id,omitempty"`
}

func newApply(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "apply FILE", Short: "Make the cluster match a model",
		Long: "Apply shows the diff, asks, and makes the changes under one request ID. New guards are in force before\n" +
			"old ones end. It never removes a scope or an object. If it is interrupted, run it again.",
		Example: "  weir model apply model.yaml\n  weir model apply model.yaml --prune --yes",
	}

	p := newPlanner(c, target)
	yes := c.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	c.RunE = func(c *cobra.Command, args []string) error {
		plan, runner, err := p.plan(c, args[0])
		if err != nil {
			return err
		}

		if err := p.confirm(c, plan, *yes); err != nil {
			warn(c, plan.Findings)
			return err
		}

		run := model.Run{Runner: runner, RequestID: verbs.Random()}
		run.Waiting = func(what string) { c.PrintErrln("waiting for the build of the", output.Clean(what)) }

		err = plan.Apply(c.Context(), run)
		warn(c, plan.Findings)
		if err != nil {
			return explainApply(c, err, run.RequestID)
		}

		return p.report(c, plan, run.RequestID)
	}

	return c
}

// confirm shows a plan, and returns an error unless it is to be applied.
func (p *planner) confirm(c *cobra.Command, plan *model.Plan, yes bool) error {
	asks := !yes && plan.Writes() && plan.Errors == nil
	text := describe(plan, p.target.Output == output.Wide)

	switch {
	case p.target.Output.ForPeople():
		if _, err := fmt.Fprint(c.OutOrStdout(), text); err != nil {
			return err
		}
	case asks:
		c.PrintErr(text)
	case plan.Errors != nil:
		if err := p.target.Print(c, applied{Plan: plan}); err != nil {
			return err
		}
	}

	if plan.Errors != nil {
		return explain(plan.Errors, fault.ExitFailure)
	}

	if !asks {
		return nil
	}

	err := terminal.Confirm(c, "Apply these changes?")
	if errors.Is(err, terminal.ErrCancelled) && !terminal.Is(c.InOrStdin()) {
		c.PrintErrln()
		return &failure.UsageError{Problem: "nothing was changed without a confirmation", Fix: "pass --yes in a script"}
	}

	return err
}

func (p *planner) report(c *cobra.Command, plan *model.Plan, requestID string) error {
	out := applied{Plan: plan}
	text := ""
	if plan.Writes() {
		out.Applied = true
		out.RequestID = requestID
		text = "Applied as the request " + requestID + ".\n"
	}

	warnOfRest(c, plan)

	return p.target.Report(c, out, text)
}

// warnOfRest warns of the differences that an apply has left.
func warnOfRest(c *cobra.Command, plan *model.Plan) {
	if left := len(plan.Changes) - count(plan, (*model.Change).IsApplied); left > 0 {
		c.PrintErrf("warning: the cluster still differs from the file in %s; see weir model diff\n",
			plural(left, "record"))
	}
}

// explainApply returns the error of a command for one of an apply, and prints the record at which it has stopped.
func explainApply(c *cobra.Command, err error, requestID string) error {
	step, ok := errors.AsType[*model.StepError](err)
	if !ok {
		return explain(err, fault.ExitFailure)
	}

	c.PrintErrf("stopped at %s\nThe changes before it are in effect. Run the command again to complete them.\n",
		output.Clean(step.Place.String()))

	return &failure.CallError{Err: step.Err, RequestID: requestID}
}

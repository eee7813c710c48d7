package verbs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const (
	// The pause between two requests of --wait doubles from the first to the second value.
	firstWaitPause, lastWaitPause = 50 * time.Millisecond, time.Second
	// namedObjects is the number of objects that a warning names for each cause.
	namedObjects = 10
)

// awaitDeployment adds --wait to a command that creates a deployment. Without it, the command warns if the deployment is blocked.
func (v *verb) awaitDeployment() {
	waits := v.command.Flags().Bool("wait", false,
		"wait for approvals, for a busy target and for the end of the run, but no longer than a given --timeout; exit with 1 unless the deployment succeeds")
	v.check = warnIfBlocked
	v.command.PreRun = func(*cobra.Command, []string) {
		if *waits {
			v.perform = v.deployAndWait
		}
	}
}

// warnIfBlocked prints a warning for each pending deployment in the output of a call or a batch.
func warnIfBlocked(c *cobra.Command, answer op.JSON) error {
	var out struct {
		deployments.Deployment
		Results []deployments.Deployment `json:"results"`
	}
	if err := op.Unmarshal(answer, &out); err != nil {
		return fmt.Errorf("read the deployment: %w", err)
	}
	for _, d := range append(out.Results, out.Deployment) {
		if d.Status == deployments.Pending {
			printWarning(c, describeBlocked(&d))
		}
	}
	return nil
}

// describeBlocked returns a sentence with the items of blocked_by and their objects.
func describeBlocked(d *deployments.Deployment) string {
	causes := slices.Clone(d.BlockedBy)
	for i, cause := range causes {
		var ids []string
		if d.BlockedByObjects != nil {
			for _, o := range *d.BlockedByObjects {
				if o.Cause == cause {
					ids = append(ids, string(o.ID))
				}
			}
		}
		if len(ids) > namedObjects {
			ids = append(ids[:namedObjects], "and others")
		}
		switch {
		case len(ids) > 0:
			causes[i] += " (" + strings.Join(ids, ", ") + ")"
		case cause == deployments.BlockedByObject:
			causes[i] += " (an object that you cannot read)"
		case cause == deployments.BlockedByRun && d.RollbackTo != "":
			causes[i] += " (a rollback is tried again when the run ends)"
		}
	}
	return fmt.Sprintf("deployment %d is pending, blocked by %s; see weir deployment get %s", d.Number, strings.Join(causes, ", "), d.ID)
}

// deployAndWait creates a deployment, and prints its last known state when the wait is over.
func (v *verb) deployAndWait(c *cobra.Command, runner op.Runner, call *op.Call) error {
	if call.Items != nil {
		return &failure.UsageError{Key: "--wait", Problem: "cannot apply to several deployments", Fix: "create them one by one"}
	}
	ctx := c.Context()
	if c.Flags().Changed("timeout") {
		var cancel context.CancelFunc
		ctx, cancel = v.target.Context(ctx)
		defer cancel()
	}
	reply, err := runner.Run(ctx, call)
	if err != nil {
		return err
	}
	Warn(c, reply)
	w := deploymentWait{command: c, runner: runner}
	if err := op.Unmarshal(reply.Output, &w.last.Deployment); err != nil {
		return fmt.Errorf("read the deployment: %w", err)
	}
	failed := w.run(ctx)
	if err := v.layout.Print(c.OutOrStdout(), v.target.Output, w.last.Deployment); err != nil {
		return err
	}
	if failed != nil { // only its text, since a fault would determine the status and the advice
		return errors.New(output.Clean(failed.Error()))
	}
	return nil
}

// deploymentWait follows a deployment until it ends, or can no longer start without a change.
type deploymentWait struct {
	command *cobra.Command
	runner  op.Runner
	last    deployments.Details
	// reported is the last line of progress.
	reported string
}

// run returns nil if the deployment has succeeded.
func (w *deploymentWait) run(ctx context.Context) error {
	id := w.last.ID
	for pause := firstWaitPause; ; pause = min(2*pause, lastWaitPause) {
		d, err := deployments.Get.Call(ctx, w.runner, deployments.Input{ID: id})
		if err == nil {
			w.last = d
			if over, result := outcomeOf(&d); over {
				return result
			}
			err = w.proceed(ctx)
		}
		if f, _ := fault.Of(err); err != nil && ctx.Err() == nil && !retryable(f, err) {
			return fmt.Errorf("cannot wait for deployment %s, which was not cancelled: %w", id, err)
		}
		if !wait(ctx, pause, nil) {
			return fmt.Errorf("the wait has ended while deployment %d is %s; it was not cancelled; see weir deployment get %s", w.last.Number, w.last.Status, id)
		}
	}
}

// proceed reports what a deployment waits for, and starts it if nothing blocks it any more.
func (w *deploymentWait) proceed(ctx context.Context) error {
	d := &w.last.Deployment
	if d.Status == deployments.Pending && len(d.BlockedBy) == 0 {
		_, err := deployments.Start.Call(ctx, w.runner, deployments.Input{ID: d.ID})
		if fault.Is(err, fault.TargetBusy) || fault.Is(err, fault.DeploymentGateFailed) || fault.Is(err, fault.InvalidTransition) && w.hasLeftPending(ctx) {
			return nil // the next request shows what has changed
		}
		return err
	}
	line := fmt.Sprintf("deployment %d is %s", d.Number, d.Status)
	if d.Status == deployments.Pending {
		line = describeBlocked(d)
	}
	if line != w.reported {
		w.reported = line
		w.command.PrintErrln("waiting:", output.Clean(line))
	}
	return nil
}

func (w *deploymentWait) hasLeftPending(ctx context.Context) bool {
	d, err := deployments.Get.Call(ctx, w.runner, deployments.Input{ID: w.last.ID})
	return err != nil || d.Status != deployments.Pending
}

// outcomeOf reports whether the wait for a deployment is over. The error is nil if it has succeeded.
func outcomeOf(d *deployments.Details) (over bool, _ error) {
	switch {
	case d.DeployedAt != 0:
		return true, nil
	case d.Status == deployments.Deploying:
		return false, nil
	case d.Status != deployments.Pending:
		return true, fmt.Errorf("deployment %d has not succeeded: it is %s (%s); see weir deployment get %s", d.Number, d.Status, d.EndReason, d.ID)
	}
	for _, cause := range d.BlockedBy {
		awaitsApproval := slices.ContainsFunc(d.Gates, func(g deployments.Verdict) bool {
			return g.Name == cause && g.Type == deployments.GateApproval && g.Rejections == 0
		})
		if !awaitsApproval && cause != deployments.BlockedByRun {
			return true, errors.New(describeBlocked(&d.Deployment))
		}
	}
	return false, nil
}

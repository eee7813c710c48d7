// Package undo contains weir undo, and the parts that weir agent undo also uses.
package undo

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/transport/sample"
)

// Command returns weir undo, a form of rollback.create.
func Command(target *remote.Target) *cobra.Command {
	var yes bool
	c := verbs.Form{
		Name: "undo", Example: "weir undo --mode fields --dry-run\n" +
			"  weir undo 01890a5d-0c1e-7000-a000-000000000007 --mode fields --reason 'wrong folder'",
		Perform: func(c *cobra.Command, runner op.Runner, call *op.Call) error {
			u := &undo{command: c, target: target, runner: runner, call: call, yes: yes}
			return u.run()
		},
	}.Command(temporal.Create.Operation, target)
	c.Use = "undo [REQUEST_ID]"
	c.Short = "Show and undo your last request"
	c.Long = c.Short + ", or the one that you name.\n\nAll changes of the request are undone, including shares and members. Your last request is the newest one whose " +
		"changes are still in effect, so a second weir undo goes further back. Reads, logins, earlier undos and the requests of your agents " +
		"do not count. If the last request cannot be undone, the command fails and changes nothing.\n\n" +
		"With --mode fields, only the changed fields are reverted, so later changes of other fields stay.\n\n" +
		"To repeat the changes, name the request of the undo. weir audit entries -o wide shows the IDs of requests."

	target.Register(c)
	flags := c.Flags()
	OfferFlags(c, "request_id", "reason", "dry_run", "mode", "split", "partial", "all_data")
	flags.Lookup("request-id").Usage = "same as the argument REQUEST_ID"
	flags.BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	c.Args = func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) > 1 || len(args) == 1 && flags.Changed("request-id"):
			return &failure.UsageError{Key: "undo", Problem: "takes one REQUEST_ID", Fix: "undo each request with a command of its own"}
		case len(args) == 1:
			return flags.Set("request-id", args[0])
		}
		return nil
	}

	run := c.RunE
	c.RunE = func(c *cobra.Command, _ []string) error {
		if flags.Changed("request-id") && flags.Lookup("request-id").Value.String() == "" { // an empty variable must not select another request
			return &failure.UsageError{Key: "REQUEST_ID", Problem: "is empty", Fix: "omit it to undo your last request"}
		}
		return run(c, nil)
	}
	return c
}

// OfferFlags hides the flags of a form of rollback.create, except those for some fields of its input.
func OfferFlags(c *cobra.Command, fields ...string) {
	c.Flags().Lookup("file").Hidden = true
	for _, f := range temporal.Create.Input.Fields {
		if flag := c.Flags().Lookup(sample.Word(f.Name)); flag != nil {
			flag.Hidden = !slices.Contains(fields, f.Name)
		}
	}
}

// maxRanges returns the number of ranges that rollback.create accepts on each cluster that has the mode. Restored
// referrers can add more.
func (u *undo) maxRanges() int {
	if u.byField() {
		return 1000
	}

	return 500
}

// undo is one run of the command.
type undo struct {
	command *cobra.Command
	target  *remote.Target
	runner  op.Runner
	// trail makes the calls other than rollbacks.
	trail op.Runner
	// seesOtherOrgs reports that trail also returns entries that the rollback does not select.
	seesOtherOrgs bool
	// call is the rollback as the flags describe it, and input has its members.
	call  *op.Call
	input map[string]any
	yes   bool
}

// result is the output for programs.
type result struct {
	RequestID string `json:"request_id"`
	// UndoRequestID is the request of the rollback, whose undo repeats the changes.
	UndoRequestID string `json:"undo_request_id,omitempty"`
	temporal.Outcome
}

func (u *undo) run() error {
	ctx := u.command.Context()
	u.input = map[string]any{"content_only": false}
	if u.call.Items != nil || json.Unmarshal(u.call.Input, &u.input) != nil {
		return &failure.UsageError{Key: "undo", Problem: "takes one request", Fix: "use weir rollback create for a file"}
	}

	if err := u.connectTrail(); err != nil {
		return err
	}

	r, err := u.find(ctx)
	if err != nil {
		return err
	}

	if r, err = u.advise(ctx, r); err != nil {
		return err
	}

	if u.input["dry_run"] == true {
		return u.target.Report(u.command, result{RequestID: r.id, Outcome: r.preview}, r.describe()+Summary(r.preview))
	}

	if u.input["partial"] != true {
		if err := r.checkSteps(u.byField()); err != nil {
			return err
		}
	}
	if err := u.confirm(r); err != nil {
		return err
	}

	input := u.inputFor(r.id)
	if r.oneStep && len(r.preview.Ranges) <= u.maxRanges() { // the call then fails if it differs from the preview
		input["ranges"] = r.preview.Ranges
	}

	out := result{RequestID: r.id}
	out.Outcome, err = rollBack(ctx, u.allSteps(), *u.call, input)
	if err != nil {
		return r.explain(err)
	}

	r.correctAdvice(&out.Outcome)
	text := Summary(out.Outcome)
	if len(out.RolledBack) > 0 {
		out.UndoRequestID = u.call.RequestID
		text += "to repeat the changes: weir undo " + out.UndoRequestID + u.modeFlag() + u.repeatedFlags() + "\n"
	}
	return u.target.Report(u.command, out, text)
}

// repeatedFlags returns the flags of this run that a suggested command needs too, each after a space. They select the
// caller, its rights, and the changes that it sees.
func (u *undo) repeatedFlags() string {
	var flags strings.Builder
	if u.input[op.AllData] == true {
		flags.WriteString(" --all-data")
	}

	for _, name := range []string{"context", "act-as", "impersonation", "org", "branch"} {
		if flag := u.command.Flag(name); flag != nil && flag.Changed {
			fmt.Fprintf(&flags, " --%s %s", name, output.Clean(sample.Quote(flag.Value.String())))
		}
	}

	return flags.String()
}

// connectTrail sets trail. With all_data, the caller need not be a member of the organization that it names.
func (u *undo) connectTrail() error {
	u.trail = u.runner
	if u.input[op.AllData] != true {
		return nil
	}

	_, endpoint, err := u.target.Connect(false)
	if err != nil || endpoint.Org == "" {
		return err
	}

	u.trail, err = u.target.Unrestricted(endpoint)
	u.seesOtherOrgs = true

	return err
}

// confirm shows the request, and asks whether to undo it if a user has typed the command.
func (u *undo) confirm(r *request) error {
	asks := u.asks() && len(r.preview.WouldRollback)+len(r.preview.Warnings) > 0
	switch {
	case asks:
		u.command.PrintErr(r.describe() + Summary(r.preview))
		return terminal.Confirm(u.command, "Undo the request "+output.Clean(r.id)+"?")
	case u.target.Output.ForPeople():
		_, err := fmt.Fprint(u.command.OutOrStdout(), r.describe())
		return err
	}
	return nil
}

// preview sets the result of a dry run for a request.
func (u *undo) preview(ctx context.Context, r *request) (err error) {
	input := u.inputFor(r.id)
	input["dry_run"] = true
	call := *u.call
	call.RequestID, call.IdempotencyKey = verbs.Random(), verbs.Random()

	isWhole := u.needsWholePreview(r.id)
	r.oneStep = true
	steps := verbs.PreviewSteps(u.command, u.runner, func(step *temporal.Outcome) bool {
		r.oneStep = false // only a step with a cursor is tested

		return !isWhole && hasEffect(step)
	})
	r.preview, err = rollBack(ctx, steps, call, input)
	r.oneStep = r.oneStep && !r.preview.HasMore

	return err
}

func (u *undo) inputFor(requestID string) map[string]any {
	input := maps.Clone(u.input)
	input["request_id"] = requestID
	return input
}

func (u *undo) allSteps() op.Runner {
	return verbs.AllSteps(u.command, temporal.Create.Operation, u.runner)
}

// rollBack makes a call of rollback.create with an input.
func rollBack(ctx context.Context, runner op.Runner, call op.Call, input map[string]any) (o temporal.Outcome, err error) {
	call.Input, err = op.Marshal(input)
	if err != nil {
		return o, err
	}
	reply, err := runner.Run(ctx, &call)
	if err != nil {
		return o, err
	}
	if err := op.Unmarshal(reply.Output, &o); err != nil {
		return o, fmt.Errorf("read the response: %w", err)
	}
	return o, nil
}

package agents

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/undo"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// newUndo returns the form of rollback.create that undoes the changes of an agent.
func newUndo(target *remote.Target) *cobra.Command {
	form := verbs.Form{
		Name: "undo", Args: []string{"actor_id"}, Words: map[string]string{"actor_id": "name"},
		Example: "weir agent undo assistant --mode fields --since 2h --dry-run",
		Printer: func(c *cobra.Command, raw op.JSON) error { return printOutcome(c, target.Output, raw) },
	}.Command(temporal.Create.Operation, target)
	form.Short = "Undo the changes of an agent, also after it has ended."
	form.Long = form.Short + "\n\nThis includes its shares and scopes. Objects that others have changed since are kept and listed, " +
		"and so is everything to which others have added a file, an object or a member. " +
		"With --mode fields, only the agent's fields are reverted, so later changes of other fields stay. " +
		"NAME is the name of one of your agents, or the ID of an agent."

	flags := form.Flags()
	flags.Lookup("since").Usage = "only changes from this time on, such as 2h (default: since the agent was created)"
	undo.OfferFlags(form, "since", "until", "scope_id", "reason", "dry_run", "mode", "split", "cursor")

	run := form.RunE
	form.RunE = target.RunE(func(c *cobra.Command, args []string, runner op.Runner) error {
		if len(args) == 0 {
			return &failure.UsageError{Key: "agent undo", Problem: "takes NAME", Fix: "see weir agent list"}
		}
		a, err := find(c, runner, args[0])
		if err != nil {
			return err
		}
		for flag, value := range map[string]string{"since": a.CreatedAt.String(), "partial": "true", "content-only": "false"} {
			if flags.Changed(flag) {
				continue
			}
			if err := flags.Set(flag, value); err != nil {
				return err
			}
		}
		if err := run(c, []string{string(a.ID)}); err != nil {
			return err
		}
		noteMerges(c, runner, a)
		return nil
	})
	return form
}

// find returns the agent with an ID or a name. If the caller cannot list it, it has only its ID and its time of creation.
func find(c *cobra.Command, runner op.Runner, text string) (agent.Agent, error) {
	if !isID(text) {
		found, err := named(c, runner, text)
		if err != nil {
			return agent.Agent{}, err
		}
		return only(found)
	}
	p, err := identity.Get.Call(c.Context(), runner, identity.GetInput{ID: urn.ID(text)})
	switch {
	case err != nil:
		return agent.Agent{}, &failure.CallError{Err: err}
	case p.UserID == "":
		return agent.Agent{}, &failure.UsageError{Key: "NAME", Problem: "is not the agent of a user", Fix: "use weir rollback create --actor-id"}
	}
	for a, err := range client.Pages(c.Context(), runner, agent.List, agent.ListInput{Name: p.DisplayName, UserID: p.UserID}) {
		if err == nil && a.ID == p.ID {
			return a, nil
		}
	}
	return agent.Agent{ID: p.ID, CreatedAt: p.CreatedAt}, nil
}

// printOutcome prints the output of the rollback; for people, a count and the entities that stay.
func printOutcome(c *cobra.Command, format output.Format, raw op.JSON) error {
	if !format.ForPeople() {
		return output.Show(c.OutOrStdout(), format, raw)
	}
	var o temporal.Outcome
	if err := op.Unmarshal(raw, &o); err != nil {
		return fmt.Errorf("read the response: %w", err)
	}

	for _, f := range optional.Or(o.Findings, nil) { // the standard error has them
		o.Warnings = slices.DeleteFunc(o.Warnings, func(text string) bool { return text == f.Warning() })
	}

	_, err := fmt.Fprint(c.OutOrStdout(), undo.Summary(o))
	return err
}

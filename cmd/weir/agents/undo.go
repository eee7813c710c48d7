package agents

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/sample"
)

// undoFields are the fields of rollback.create that weir agent undo offers as flags.
var undoFields = []string{"since", "until", "scope_id", "reason", "dry_run", "cursor"}

// newUndo returns the form of rollback.create that undoes the changes of an agent.
func newUndo(target *remote.Target) *cobra.Command {
	undo := verbs.Form{
		Name: "undo", Args: []string{"actor_id"}, Words: map[string]string{"actor_id": "name"},
		Example: "weir agent undo assistant --since 2h --dry-run",
		Printer: func(c *cobra.Command, raw op.JSON) error { return printOutcome(c, target.Output, raw) },
	}.Command(temporal.Create.Operation, target)
	undo.Short = "Undo the changes of an agent, also after it has ended."
	undo.Long = undo.Short + "\n\nThis includes its shares and scopes. Objects that others have changed since are kept and listed. " +
		"NAME is the name of one of your agents, or the ID of an agent."
	flags := undo.Flags()
	flags.Lookup("since").Usage = "only changes from this time on, such as 2h (default: since the agent was created)"
	flags.Lookup("file").Hidden = true
	for _, f := range temporal.Create.Input.Fields {
		if flag := flags.Lookup(sample.Word(f.Name)); flag != nil {
			flag.Hidden = !slices.Contains(undoFields, f.Name)
		}
	}
	run := undo.RunE
	undo.RunE = target.RunE(func(c *cobra.Command, args []string, runner op.Runner) error {
		if len(args) == 0 {
			return &failure.UsageError{Key: "agent undo", Problem: "takes NAME", Fix: "see weir agent list"}
		}
		a, err := find(c, runner, args[0])
		if err == nil && !flags.Changed("since") {
			err = flags.Set("since", a.CreatedAt.String())
		}
		if err := errors.Join(err, flags.Set("partial", "true"), flags.Set("content-only", "false")); err != nil {
			return err
		}
		return run(c, []string{string(a.ID)})
	})
	return undo
}

// find returns the ID and the time of creation of the agent with an ID or a name.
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
	objects, others := map[urn.ID]bool{}, map[urn.ID]bool{}
	for _, r := range o.Ranges {
		if r.Entity == op.EntityObject {
			objects[r.TargetID] = true
		} else {
			others[r.TargetID] = true
		}
	}
	verb := "undone"
	if o.DryRun {
		verb = "would be undone"
	}
	text := fmt.Sprintf("%s: %s, and %s\n", verb, count(len(objects), "object"), count(len(others), "other change"))
	if rows := kept(o.Reasons); len(rows) > 0 {
		text += fmt.Sprintf("kept: %d\n\n", len(rows)) + output.Columns(append([][]string{{"TYPE", "ID", "REASON"}}, rows...))
	}
	if o.HasMore {
		text += "to continue: --cursor " + output.Clean(o.NextCursor) + "\n"
	}
	_, err := fmt.Fprint(c.OutOrStdout(), text)
	return err
}

// kept returns a row for each entity whose changes stay.
func kept(reasons []temporal.Reason) (rows [][]string) {
	seen := map[urn.ID]bool{"": true} // skipped entries have no target
	for _, r := range reasons {
		if seen[r.TargetID] {
			continue
		}
		seen[r.TargetID] = true
		r.Detail, _, _ = strings.Cut(r.Detail, "; ") // the advice names options of rollback.create
		rows = append(rows, []string{output.Clean(r.Entity), output.Clean(string(r.TargetID)), output.Clean(r.Detail)})
	}
	return rows
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

package plugins

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
)

func newRuns(target *remote.Target) *cobra.Command {
	return verbs.Printing(webhook.Runs.Operation, target, func(c *cobra.Command, raw op.JSON) error {
		w := c.OutOrStdout()
		if !target.Output.ForPeople() {
			return output.Show(w, target.Output, raw, webhook.Run{}.Columns()...)
		}
		var runs webhook.PluginRuns
		if err := json.Unmarshal(raw, &runs); err != nil {
			return err
		}
		_, err := fmt.Fprintf(w, "%sFailed before-hooks: %d\n\nRuns of after-hooks (events waiting: %d, dead: %d):\n", problems(runs.Problems), runs.Failures, runs.Waiting, runs.Dead)
		if err == nil {
			err = output.Print(w, target.Output, runs.Items, webhook.Run{}.TableColumns()...)
		}
		if err != nil || len(runs.Failed) == 0 {
			return err
		}
		if _, err := io.WriteString(w, "\nEvents whose last run has failed (weir plugin retry runs them again):\n"); err != nil {
			return err
		}
		return output.Print(w, target.Output, runs.Failed, webhook.FailedEvent{}.Columns()...)
	})
}

// problems returns the paragraph about the problems of a plugin; empty if it has none.
func problems(all []webhook.PluginProblem) string {
	if len(all) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("Problems:\n")
	for _, p := range all {
		fmt.Fprintf(&b, "  %s: %s\n", output.Clean(strings.TrimSpace(p.Reason+" "+p.Grant)), output.Clean(p.Detail))
	}
	return b.String() + "\n"
}

func newRetry(target *remote.Target) *cobra.Command {
	return verbs.Form{
		Example: "weir plugin retry chat\n  weir plugin retry chat --event-id evt_01890a5d0c1e7000a000000000000051",
		Printer: func(c *cobra.Command, raw op.JSON) error {
			var out webhook.RetriedRuns
			if err := json.Unmarshal(raw, &out); err != nil {
				return err
			}
			text := fmt.Sprintf("Events that run again: %d. weir plugin runs shows the results.\n", len(out.EventIDs))
			if out.Remaining > 0 {
				text += fmt.Sprintf("Further failed events: %d. Repeat the command when these have run.\n", out.Remaining)
			}
			return target.Report(c, out, text)
		},
	}.Command(webhook.RetryRuns.Operation, target)
}

package verbs

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/op"
)

// showDifferences replaces the table of deployment.diff by a text with all pages and whole values, since an approver must miss nothing.
func (v *verb) showDifferences() {
	v.command.PreRun = func(*cobra.Command, []string) {
		if v.target.Output == output.Table && len(v.chosen) == 0 {
			v.perform = printDifferences
		}
	}
}

func printDifferences(c *cobra.Command, runner op.Runner, call *op.Call) error {
	whole, err := allPages(c.Context(), runner, call)
	if err != nil {
		return err
	}
	printWarning(c, whole.Warning)
	var lines []string
	for _, item := range whole.Items {
		var d deployments.Difference
		if err := op.Unmarshal(item, &d); err != nil {
			return fmt.Errorf("read the differences: %w", err)
		}
		lines = append(lines, linesOfDifference(&d)...)
	}
	if len(lines) == 0 && whole.Warning == "" {
		lines = []string{"the current deployment has the same versions"}
	}
	return printLines(c, lines)
}

func linesOfDifference(d *deployments.Difference) []string {
	versions := fmt.Sprintf("version %d", max(d.FromVersion, d.ToVersion))
	if d.Change == deployments.Changed {
		versions = fmt.Sprintf("version %d to %d", d.FromVersion, d.ToVersion)
	}
	lines := []string{fmt.Sprintf("%s %s %s, %s", d.Change, d.Type, d.ID, versions)}
	if d.Fields == nil {
		return append(lines, "  its content is erased, or your credential may not read objects")
	}
	return append(lines, linesOfDiff(d.Fields)...)
}

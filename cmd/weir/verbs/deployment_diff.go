package verbs

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/names"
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

	all := make([]deployments.Difference, len(whole.Items))
	subjects := make([]names.Subject, len(all))
	for i, item := range whole.Items {
		if err := op.Unmarshal(item, &all[i]); err != nil {
			return fmt.Errorf("read the differences: %w", err)
		}

		subjects[i] = SubjectOf(all[i].ID, all[i].Type, all[i].Fields)
	}

	var lines []string
	labels := LabelsOf(c.Context(), runner, subjects)
	for _, d := range all {
		lines = append(lines, linesOfDifference(&d, labels[d.ID])...)
	}

	if len(lines) == 0 && whole.Warning == "" {
		lines = []string{"the current deployment has the same versions"}
	}
	return printLines(c, lines)
}

func linesOfDifference(d *deployments.Difference, label string) []string {
	versions := fmt.Sprintf("version %d", max(d.FromVersion, d.ToVersion))
	if d.Change == deployments.Changed {
		versions = fmt.Sprintf("version %d to %d", d.FromVersion, d.ToVersion)
	}

	name := string(d.ID)
	if label != "" {
		name += " " + strconv.Quote(label)
	}

	lines := []string{fmt.Sprintf("%s %s %s, %s", d.Change, d.Type, name, versions)}
	if d.Fields == nil {
		return append(lines, "  its content is erased, or your credential may not read objects")
	}
	return append(lines, linesOfDiff(d.Fields)...)
}

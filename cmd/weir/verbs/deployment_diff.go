package verbs

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/op"
)

// showDifferences replaces the table of deployment.diff by a text with all pages and whole values, since an approver must miss nothing.
func (v *verb) showDifferences() {
	v.command.PreRun = func(*cobra.Command, []string) {
		if v.target.Output == output.Table {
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
	for _, line := range lines {
		if _, err := io.WriteString(c.OutOrStdout(), output.Clean(line)+"\n"); err != nil {
			return err
		}
	}
	return nil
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
	before, after := map[string]op.JSON{}, map[string]op.JSON{}
	maps.Copy(before, d.Fields.Removed)
	maps.Copy(after, d.Fields.Added)
	for name, change := range d.Fields.Changed {
		before[name], after[name] = change.Old, change.New
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if value, ok := before[name]; ok {
			lines = append(lines, fmt.Sprintf("  - %s: %s", name, value))
		}
		if value, ok := after[name]; ok {
			lines = append(lines, fmt.Sprintf("  + %s: %s", name, value))
		}
	}
	if len(d.Fields.Redacted) > 0 {
		lines = append(lines, "  hidden from you: "+strings.Join(d.Fields.Redacted, ", "))
	}
	return lines
}

package verbs

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/op"
)

// printReportText prints the text of a compliance report in place of its tables, from which a terminal would cut the counts and the violations.
func (v *verb) printReportText() {
	v.printer = func(c *cobra.Command, reply op.JSON) error {
		if v.target.Output != output.Table {
			return v.layout.Show(c.OutOrStdout(), v.target.Output, reply)
		}
		var report struct {
			Text string `json:"text"`
		}
		if err := json.Unmarshal(reply, &report); err != nil {
			return fmt.Errorf("the response is not a report: %w", err)
		}
		for line := range strings.SplitSeq(strings.TrimSuffix(report.Text, "\n"), "\n") {
			if _, err := fmt.Fprintln(c.OutOrStdout(), output.Clean(line)); err != nil {
				return err
			}
		}
		return nil
	}
}

package verbs

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/op"
)

// warnOfFindings prints each finding of the backup health in full, because its table cuts the names and the fix.
func (v *verb) warnOfFindings() {
	v.check = func(c *cobra.Command, reply op.JSON) error {
		if !v.target.Output.ForPeople() {
			return nil
		}

		var health struct {
			Findings []struct {
				Detail string `json:"detail"`
				Fix    string `json:"fix"`
			} `json:"findings"`
		}
		if err := json.Unmarshal(reply, &health); err != nil {
			return fmt.Errorf("the response is not a health report: %w", err)
		}

		for _, finding := range health.Findings {
			printWarning(c, finding.Detail+"; "+finding.Fix)
		}

		return nil
	}
}

package verbs

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// examined is an output, or a result of a batch, with the findings of a guard.
type examined struct {
	Findings []struct {
		op.GuardFinding
		// Pointer is nil for the findings of other checks, such as backup.health, whose commands print them themselves.
		Pointer *string `json:"pointer"`
	} `json:"findings"`
}

// warnOfFindings prints the findings in an answer, or in the results of a batch. It adds their problems to printed,
// since the field warnings repeats some of them.
func warnOfFindings(c *cobra.Command, reply *op.Reply, printed map[string]bool) {
	var answer struct {
		examined
		Results []examined `json:"results"`
	}

	if !bytes.Contains(reply.Output, []byte(`"findings"`)) || json.Unmarshal(reply.Output, &answer) != nil {
		return
	}

	for _, result := range append(answer.Results, answer.examined) {
		for _, x := range result.Findings {
			text := x.Warning()
			if x.Pointer != nil && !printed[text] {
				WarnOf(c, &[]op.GuardFinding{x.GuardFinding})
			}

			printed[text] = true
		}
	}
}

// WarnOf prints the findings of an output, which may be nil.
func WarnOf(c *cobra.Command, found *[]op.GuardFinding) {
	for _, f := range optional.Or(found, nil) {
		printWarning(c, fmt.Sprintf("%s (%s)", f.Warning(), f.Code))
	}
}

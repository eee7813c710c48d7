package verbs

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
)

// shownFailures limits the objects whose errors a table shows.
const shownFailures = 20

// contractCheck is the command of contract.check.
type contractCheck struct{ target *remote.Target }

func (v *verb) checkAllPages() { v.perform = contractCheck{v.target}.run }

// run follows the cursor to the last page. The timeout applies to each page.
func (v contractCheck) run(c *cobra.Command, runner op.Runner, call *op.Call) error {
	whole, failed := contract.CheckPage{Items: []contract.FailingObject{}}, 0
	input, _ := canon.ParseLarge(call.Input) // the flags were valid JSON
	for next := *call; ; {
		ctx, cancel := v.target.Context(c.Context())
		reply, err := runner.Run(ctx, &next)
		cancel()
		if err != nil {
			return err
		}

		var page contract.CheckPage
		if err := json.Unmarshal(reply.Output, &page); err != nil {
			return fmt.Errorf("the response is not a page: %w", err)
		}

		whole.Checked, whole.Revision, whole.Items = whole.Checked+page.Checked, page.Revision, append(whole.Items, page.Items...)
		whole.Covers = page.Covers
		whole.Denied += page.Denied
		failed += len(page.Items)
		whole.SetFindings(MergeFindings(optional.Or(whole.Findings, nil), optional.Or(page.Findings, nil)))
		if v.target.Output == output.Table {
			whole.Items = whole.Items[:min(len(whole.Items), shownFailures)]
		}

		if !page.HasMore {
			return v.show(c, whole, failed)
		}
		next.Input = input.With("cursor", canon.Value{Kind: canon.String, Text: string(page.NextCursor)}).Append(nil)
	}
}

// MergeFindings appends the new findings of a page, up to shownFailures for each code.
func MergeFindings(all, more []op.GuardFinding) []op.GuardFinding {
	count := map[string]int{}
	for _, x := range all {
		count[x.Code]++
	}

	for _, x := range more {
		if count[x.Code] < shownFailures && !slices.Contains(all, x) {
			count[x.Code]++
			all = append(all, x)
		}
	}

	return all
}

// coverageOf returns a line about the objects that a check leaves out; empty if there are none.
func coverageOf(whole *contract.CheckPage) string {
	if whole.Covers == contract.CoversReadable {
		return "the check covers only the objects that you can read; --all-data covers all owners\n"
	}

	if whole.Denied > 0 {
		return fmt.Sprintf("the check leaves out %d objects that a rule denies you to read\n", whole.Denied)
	}

	return ""
}

func (v contractCheck) show(c *cobra.Command, whole contract.CheckPage, failed int) (err error) {
	WarnOf(c, whole.Findings)

	totals := coverageOf(&whole) + fmt.Sprintf("%d of %d objects would fail\n", failed, whole.Checked)
	if v.target.Output.ForPeople() {
		var text strings.Builder
		for _, o := range whole.Items {
			for _, e := range o.Errors {
				fmt.Fprintf(&text, "%s  %s\n", output.Clean(string(o.ID)), output.Clean(e.Pointer+" "+e.Detail))
			}
		}
		if more := failed - len(whole.Items); more > 0 {
			fmt.Fprintf(&text, "and %d more; -o wide shows all\n", more)
		}
		_, err = fmt.Fprint(c.OutOrStdout(), text.String(), totals)
	} else {
		c.PrintErr(totals)
		err = output.Print(c.OutOrStdout(), v.target.Output, struct {
			contract.CheckPage
			Failed int `json:"failed"`
		}{whole, failed})
	}
	if err == nil && failed > 0 {
		return &failure.ExitError{Status: 1}
	}
	return err
}

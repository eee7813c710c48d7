package offline

import (
	"context"
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
)

// Progress shows how much of a step is done, with a text. It may be nil.
type Progress func(done, whole int64, text string)

func (p Progress) show(done, whole int64, text string) {
	if p != nil {
		p(done, whole, text)
	}
}

// CheckReport is the merged result of all pages.
type CheckReport struct {
	Passed   bool                `json:"passed"`
	Revision uint64              `json:"revision"`
	Checks   []compliance.Result `json:"checks"`
}

// RunChecks fetches all pages of a run, which refer to the same revision.
func RunChecks(ctx context.Context, runner op.Runner, names string, progress Progress) (report CheckReport, err error) {
	report.Passed = true
	in, at := compliance.RunInput{Checks: names}, ""
	for {
		input, err := op.Marshal(in)
		if err != nil {
			return report, err
		}
		reply, err := runner.Run(ctx, &op.Call{Op: compliance.Run.Name, Operation: compliance.Run.Operation, Input: input, At: at})
		if err != nil {
			return report, err
		}
		var page op.Page[compliance.Result]
		if err := op.Unmarshal(reply.Output, &page); err != nil {
			return report, err
		}
		for _, r := range page.Items {
			report.Add(r)
			progress.show(int64(len(report.Checks)), int64(len(compliance.Names())), fmt.Sprintf("%s: %d", r.Check, report.Checks[len(report.Checks)-1].Checked))
		}
		report.Revision = reply.Revision
		if !page.HasMore {
			return report, nil
		}
		in.Cursor, at = string(page.NextCursor), strconv.FormatUint(reply.Revision, 10)
	}
}

// Add merges a result into the report.
func (r *CheckReport) Add(x compliance.Result) {
	if n := len(r.Checks); n > 0 && r.Checks[n-1].Check == x.Check {
		r.Checks[n-1].Merge(x)
	} else {
		r.Checks = append(r.Checks, x)
	}
	r.Passed = r.Passed && x.Found == 0
}

// Problems returns the violations and warnings of a check, each after its name.
func Problems(x compliance.Result) (violations, warnings []string) {
	named := func(text string) string { return x.Check + ": " + text }
	violations, warnings = x.Problems()
	return slicesx.Map(violations, named), slicesx.Map(warnings, named)
}

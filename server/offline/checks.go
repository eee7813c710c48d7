package offline

import (
	"context"
	"fmt"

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
func RunChecks(ctx context.Context, runner op.Runner, names string, progress Progress) (CheckReport, error) {
	results, revision, err := compliance.RunAll(ctx, runner, names, func(results []compliance.Result) {
		last := results[len(results)-1]
		progress.show(int64(len(results)), int64(len(compliance.Names())), fmt.Sprintf("%s: %d", last.Check, last.Checked))
	})
	report := CheckReport{Passed: true, Revision: revision}
	for _, r := range results {
		report.Add(r)
	}
	return report, err
}

// Checks runs all checks on the state of the backup.
func (u *Unpacked) Checks(ctx context.Context, progress Progress) (CheckReport, error) {
	all := int64(len(compliance.Names()))
	show := func(complete int, r *compliance.Result) {
		progress.show(int64(complete), all, fmt.Sprintf("%s: %d", r.Check, r.Checked))
	}

	report := CheckReport{Passed: true}
	runner := queryRunner{u.engine, u.catalog}
	err := runner.withView(ctx, "", func(v *op.View) error {
		report.Revision = v.Revision()
		for _, r := range compliance.RunInterleaved(v, show) {
			report.Add(r)
		}
		return nil
	})
	return report, err
}

// Add merges a result into the report.
func (r *CheckReport) Add(x compliance.Result) {
	r.Checks = compliance.Append(r.Checks, x)
	r.Passed = r.Passed && x.Found == 0
}

// Problems returns the violations and warnings of a check, each after its name.
func Problems(x compliance.Result) (violations, warnings []string) {
	named := func(text string) string { return x.Check + ": " + text }
	violations, warnings = x.Problems()
	return slicesx.Map(violations, named), slicesx.Map(warnings, named)
}

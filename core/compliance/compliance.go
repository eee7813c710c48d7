// Package compliance verifies the invariants of a live store. Its checks compare the rows of one
// revision with each other, with the audit trail, and with an independent computation of access
// rights.
package compliance

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
)

// Ops contains the compliance operations.
var Ops = &op.Set{Noun: "compliance", Group: "Compliance", Short: "Check the invariants of stored data", Doc: "Compliance checks verify the invariants of the live store."}

// Outcomes of a check.
const (
	Passed        = "passed"
	Failed        = "failed"
	NotApplicable = "not_applicable"
	// Unfinished checks continue on the next page.
	Unfinished = "unfinished"
)

// Result is the result of a check, or of a part of it.
type Result struct {
	Check   string `json:"check" doc:"the name of the check"`
	Outcome string `json:"outcome" doc:"passed, failed, not_applicable, or unfinished if the check continues on the next page and has found nothing so far"`
	Done    bool   `json:"done" doc:"whether the check is complete"`
	Checked uint64 `json:"checked" doc:"the number of rows, entries or decisions checked"`
	Empty   bool   `json:"empty,omitempty" doc:"true if the check has passed without examining a row; for a check that spans pages, add up checked instead"`
	Details string `json:"details" doc:"what the check verifies, or why it does not apply"`
	// Warnings never make a check fail.
	Warnings   []string `json:"warnings" doc:"problems that need attention but violate no invariant; the first 100"`
	Violations []string `json:"violations" doc:"violations of an invariant; the first 100"`
	// Found also counts violations that are not listed.
	Found uint64 `json:"violations_found" doc:"the total number of violations"`
	// Omitted makes it visible that many warnings, which any user can cause, hide others.
	Omitted uint64 `json:"warnings_omitted,omitempty" doc:"the number of warnings that are not listed"`
}

// maxShown is the maximum number of listed warnings and of listed violations.
const maxShown = 100

func (r *Result) violation(text string) {
	r.Found++
	if r.Found <= maxShown {
		r.Violations = append(r.Violations, text)
	}
}

func (r *Result) warning(text string) {
	if len(r.Warnings) < maxShown {
		r.Warnings = append(r.Warnings, text)
	} else {
		r.Omitted++
	}
}

// Merge adds the result of the next part of the same check.
func (r *Result) Merge(more Result) {
	r.Checked += more.Checked
	r.Found += more.Found
	r.Omitted += more.Omitted
	for _, text := range more.Warnings {
		r.warning(text)
	}
	r.Violations = head(append(r.Violations, more.Violations...))
	r.Done = more.Done
	r.settle()
}

func head(texts []string) []string { return texts[:min(len(texts), maxShown)] }

func (r *Result) settle() {
	switch {
	case r.Found > 0:
		r.Outcome = Failed
	case r.Outcome == NotApplicable:
	case r.Done:
		r.Outcome = Passed
	default:
		r.Outcome = Unfinished
	}
	r.Empty = r.Outcome == Passed && r.Checked == 0
}

// Problems returns the violations and warnings for a text. A list that is incomplete ends with the number of the missing ones.
func (r *Result) Problems() (violations, warnings []string) {
	violations, warnings = slices.Clone(r.Violations), slices.Clone(r.Warnings)
	if omitted := r.Found - uint64(len(violations)); omitted > 0 {
		violations = append(violations, fmt.Sprintf("and %d more", omitted))
	}
	if r.Omitted > 0 {
		warnings = append(warnings, fmt.Sprintf("warnings that are not listed: %d", r.Omitted))
	}
	return violations, warnings
}

// NoRows follows the outcome of an empty result in texts.
const NoRows = " (no rows)"

// Names returns the names of all checks, in the order in which they run.
func Names() []string { return slicesx.Map(checks, func(c *check) string { return c.name }) }

// IsIntegrityCheck reports whether a violation of the named check means that stored data is damaged. The other checks
// judge content, configuration and policy, which an intact copy has in common with its original.
func IsIntegrityCheck(name string) bool {
	return slices.ContainsFunc(checks, func(c *check) bool { return c.name == name && c.kind == integrity })
}

// selectChecks returns the checks in a comma-separated list of names, or all checks for an empty
// list, in the order in which they run.
func selectChecks(list string) ([]*check, *fault.Fault) {
	if list == "" {
		return checks, nil
	}
	asked := strings.Split(list, ",")
	for _, name := range asked {
		if !slices.Contains(Names(), name) {
			detail := "must be a comma-separated list of the names " + strings.Join(Names(), ", ")
			return nil, fault.New(fault.ValidationFailed, "unknown check; %s", detail).At(fault.Item{Pointer: "/checks", Code: "unknown-check", Detail: detail})
		}
	}
	return slices.DeleteFunc(slices.Clone(checks), func(c *check) bool { return !slices.Contains(asked, c.name) }), nil
}

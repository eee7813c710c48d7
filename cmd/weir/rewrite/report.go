package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/urn"
)

// The causes for which the command itself skips an object. The others are the codes of faults.
const (
	causeHidden        = "hidden-paths"
	causeNoContent     = "no-content"
	causeUnreadable    = "read-denied"
	causeFailed        = "transform-failed"
	causeNotOneObject  = "not-one-object"
	causeNullMember    = "null-member"
	causeInvalidResult = "invalid-result"
	causeExposure      = "exposes-redacted"
)

const (
	// maxSamples limits the diffs of a dry run, and maxNamed the objects that the text names for each cause.
	maxSamples  = 5
	maxNamed    = 10
	maxWarnings = 10
)

const notChecked = "a dry run tries the changes in small batches, each on the current data; it misses quotas, rate " +
	"limits, and conflicts between batches, such as two objects that get the same unique value"

// reason is the cause for which an object is skipped.
type reason struct{ cause, detail string }

func reasonOf(f *fault.Fault) *reason { return &reason{string(f.Code), f.Detail} }

func hiddenPaths(paths []string) *reason {
	return &reason{causeHidden, "a rule hides " + strings.Join(paths, ", ") + " from you"}
}

// summary is the output for programs.
type summary struct {
	// RequestID is absent in a dry run, and if there was no object.
	RequestID string `json:"request_id,omitempty"`
	DryRun    bool   `json:"dry_run"`
	AllData   bool   `json:"all_data"`
	// Complete is false if the rewrite has stopped before its last object.
	Complete         bool           `json:"complete"`
	Changed          int            `json:"changed"`
	Unchanged        int            `json:"unchanged"`
	Skipped          int            `json:"skipped"`
	ChangedEarlier   int            `json:"changed_earlier"`
	NoLongerSelected int            `json:"no_longer_selected"`
	SkippedByCause   map[string]int `json:"skipped_by_cause"`
	SkippedObjects   []skipped      `json:"skipped_objects"`
	Samples          []sample       `json:"samples,omitempty"`
	Warnings         []string       `json:"warnings,omitempty"`
	// NotChecked is notChecked in a dry run.
	NotChecked string `json:"not_checked,omitempty"`
}

type skipped struct {
	ID     urn.ID `json:"id"`
	Cause  string `json:"cause"`
	Detail string `json:"detail"`
}

// sample is a change of a dry run.
type sample struct {
	ID     urn.ID  `json:"id"`
	Before op.JSON `json:"before"`
	Patch  op.JSON `json:"patch"`
}

// report collects the results. It is safe for concurrent use.
type report struct {
	command *cobra.Command
	mu      sync.Mutex // guards summary
	summary
}

func newReport(c *cobra.Command, o *options) *report {
	s := summary{DryRun: o.dryRun, AllData: o.list.AllData, SkippedByCause: map[string]int{}, SkippedObjects: []skipped{}}
	if o.dryRun {
		s.NotChecked = notChecked
	}

	return &report{command: c, summary: s}
}

// start prints the request ID before the first change, so that it is known even if the process is killed.
func (r *report) start(requestID string) {
	if !r.DryRun {
		r.RequestID = requestID
		r.command.PrintErrf("request %s; after an interruption, repeat the command with --resume %[1]s\n", requestID)
	}
}

// add adds to one of the numbers of the summary.
func (r *report) add(number *int, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	*number += n
}

func (r *report) skip(id urn.ID, why *reason) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Skipped++
	r.SkippedByCause[why.cause]++
	r.SkippedObjects = append(r.SkippedObjects, skipped{id, why.cause, why.detail})
}

func (r *report) warn(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if text != "" && len(r.Warnings) < maxWarnings && !slices.Contains(r.Warnings, text) {
		r.Warnings = append(r.Warnings, text)
	}
}

// warnLast adds a warning after the last page, however many there are.
func (r *report) warnLast(text string) {
	if text != "" {
		r.Warnings = append(r.Warnings, text)
	}
}

// addPage adds the warnings of a list, and the objects that it has left out.
func (r *report) addPage(page *op.Page[objects.Object]) {
	if page.OffersOmitted {
		r.warn("objects that are only offered to you were left out; accept the offers first")
	}

	for _, f := range optional.Or(page.Findings, nil) {
		r.warn(f.Warning())
	}

	if page.Denied == 0 {
		r.warn(page.Warning) // with denied objects, it only repeats their number
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.Skipped += int(page.Denied)
	r.SkippedByCause[causeUnreadable] += int(page.Denied)
}

// addReply adds a batch that has succeeded.
func (r *report) addReply(changes int, reply *op.Reply) {
	r.add(&r.Changed, changes)
	if len(reply.Exceeded) > 0 {
		r.warn("the changes exceed a soft quota; see weir quota get")
	}

	var out struct {
		Results []struct {
			Warning  string            `json:"warning"`
			Findings []op.GuardFinding `json:"findings"`
		} `json:"results"`
	}
	if bytes.Contains(reply.Output, []byte(`"warning":`)) && op.Unmarshal(reply.Output, &out) == nil {
		for _, patched := range out.Results {
			r.warn(withoutKeptValues(patched.Warning, patched.Findings))
		}
	}
}

// withoutKeptValues returns the warning of a patch without the findings about the values of renamed fields, which the
// node has appended. A migration removes an old path on purpose.
func withoutKeptValues(warning string, found []op.GuardFinding) string {
	for _, f := range slices.Backward(found) {
		if f.Code == objects.CodeRenamedKept {
			warning = strings.TrimSuffix(strings.TrimSuffix(warning, f.Warning()), "; ")
		}
	}

	return warning
}

// addPlanned adds a batch that a dry run has tried. Its samples are the oldest objects, whichever page is done first.
func (r *report) addPlanned(changes []*change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Changed += len(changes)

	for _, c := range changes[:min(len(changes), maxSamples)] {
		r.Samples = append(r.Samples, sample{c.id, c.before, c.patch})
	}
	slices.SortFunc(r.Samples, func(a, b sample) int { return cmp.Compare(a.ID, b.ID) })
	r.Samples = r.Samples[:min(len(r.Samples), maxSamples)]
}

// progress returns the number of objects with a result, and the text for a progress bar.
func (r *report) progress() (done int64, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	return int64(r.objects()), r.numbers()
}

// print prints the summary of a rewrite that has ended with an error or nil, and returns the error of the command.
func (r *report) print(target *remote.Target, stop error) error {
	if stop != nil && r.RequestID == "" && r.objects() == 0 {
		return r.explain(stop)
	}

	r.Complete = stop == nil
	if r.Complete && r.objects() == 0 {
		r.warn("no object was selected; check the type and the filter")
	}
	slices.SortFunc(r.SkippedObjects, func(a, b skipped) int { return cmp.Compare(a.ID, b.ID) })

	if err := target.Report(r.command, r.summary, r.text()); err != nil {
		return err
	}
	r.printNotes()

	switch {
	case stop != nil:
		return r.explain(stop)
	case r.Skipped > 0:
		return &failure.ExitError{Status: fault.ExitFailure}
	}

	return nil
}

func (r *report) printNotes() {
	for _, text := range r.Warnings {
		r.command.PrintErrln("warning:", output.Clean(text))
	}

	if !r.AllData {
		r.command.PrintErrln("note: this covered only the objects that you can read; use --all-data for all users")
	}

	switch {
	case r.DryRun:
		r.command.PrintErrln("note: nothing was changed;", r.NotChecked)
	case r.Complete && r.Skipped > 0 && r.RequestID != "":
		r.command.PrintErrln("note: to try the skipped objects again, repeat the command with --resume", r.RequestID)
	}
}

var flagNames = map[string]string{
	"type": "TYPE", "filter": "--filter", "scope_id": "--scope-id", "environment_id": "--environment-id",
	"owned_only": "--owned-only", "all_data": "--all-data",
}

// explain returns the error for the cause that has stopped a rewrite.
func (r *report) explain(stop error) error {
	if _, ok := errors.AsType[*failure.UsageError](stop); ok {
		return stop
	}

	if errors.Is(stop, context.Canceled) {
		stop = errors.New("the rewrite was interrupted")
	}

	if r.RequestID == "" {
		return &failure.CallError{Flags: flagNames, Err: stop}
	}

	// Without --resume, the command would change objects a second time.
	r.command.PrintErrln("note: the rewrite is not complete; to continue, repeat the command with --resume", r.RequestID)

	return &failure.CallError{RequestID: r.RequestID, Flags: flagNames, Err: stop}
}

func (s *summary) objects() int {
	return s.Changed + s.Unchanged + s.Skipped + s.ChangedEarlier + s.NoLongerSelected
}

func (s *summary) numbers() string {
	text := fmt.Sprintf("%d changed, %d unchanged, %d skipped", s.Changed, s.Unchanged, s.Skipped)
	if s.ChangedEarlier > 0 {
		text += fmt.Sprintf(", %d changed earlier", s.ChangedEarlier)
	}
	if s.NoLongerSelected > 0 {
		text += fmt.Sprintf(", %d no longer selected", s.NoLongerSelected)
	}

	return text
}

// text returns the summary for people.
func (s *summary) text() string {
	var lines []string
	for _, x := range s.Samples {
		lines = append(lines, x.diff()...)
	}

	if s.DryRun {
		lines = append(lines, "dry run: "+s.numbers())
	} else {
		lines = append(lines, s.numbers())
	}

	for _, cause := range slices.Sorted(maps.Keys(s.SkippedByCause)) {
		lines = append(lines, s.linesOfCause(cause)...)
	}

	if !s.DryRun && s.Changed+s.ChangedEarlier > 0 {
		undo := "to undo the changes: weir undo " + s.RequestID
		if s.AllData {
			undo += " --all-data"
		}
		lines = append(lines, undo)
	}

	for i, line := range lines {
		lines[i] = output.Clean(line) + "\n"
	}

	return strings.Join(lines, "")
}

func (s *summary) linesOfCause(cause string) []string {
	count := s.SkippedByCause[cause]
	lines := []string{fmt.Sprintf("  %s: %d", cause, count)}
	if cause == causeUnreadable {
		return append(lines, "    a rule denies you to read them, so their IDs are unknown")
	}

	for _, o := range s.SkippedObjects {
		if o.Cause == cause && len(lines) <= maxNamed {
			lines = append(lines, fmt.Sprintf("    %s  %.300s", o.ID, o.Detail))
		}
	}

	if count > maxNamed {
		lines = append(lines, fmt.Sprintf("    and %d more, which -o json lists", count-maxNamed))
	}

	return lines
}

// diff returns the ID, and a line for the old and the new value of each field that changes, like weir object diff.
func (x sample) diff() []string {
	before, _ := canon.Parse(x.Before) // both were parsed before
	patch, _ := canon.Parse(x.Patch)

	lines := []string{string(x.ID)}
	for _, m := range patch.Members {
		was, had := before.Get(m.Name)
		if had {
			lines = append(lines, fmt.Sprintf("  - %s: %s", m.Name, was.Append(nil)))
		}
		if m.Value.Kind != canon.Null {
			lines = append(lines, fmt.Sprintf("  + %s: %s", m.Name, canon.Merge(was, m.Value).Append(nil)))
		}
	}

	return lines
}

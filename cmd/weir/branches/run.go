package branches

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// run makes the calls of one merge. They share a request ID, so that one rollback undoes all of them.
type run struct {
	command *cobra.Command
	target  *remote.Target
	runner  op.Runner
	// call is the merge as the flags describe it, and input has its members.
	call  *op.Call
	input branch.MergeInput
	// done has the results of the successful calls.
	done outcome
	// merged has the objects whose whole change the steps take.
	merged map[urn.ID]bool
	// mergesAll reports that these are all changes of the diff.
	mergesAll bool
	// leftOut has the objects that the review has reported as the missing part of a command.
	leftOut []urn.ID
}

// expect notes the changes that the steps will have. resolve is the value of the flag.
func (r *run) expect(changes []*branch.Change, resolve string) {
	r.merged = map[urn.ID]bool{}
	for _, c := range changes {
		loses := resolve == branch.ResolveOriginal && len(c.Conflicts) > 0
		r.merged[c.ID] = resolve != branch.ResolveReject && !loses
	}
}

// isBetweenSteps reports whether a finding is about a command whose other part is in another step.
func (r *run) isBetweenSteps(f op.GuardFinding) bool {
	return f.Code == branch.CodeSplit && (r.merged[f.ObjectID] || (f.ObjectID == "" && r.mergesAll))
}

// warn prints the warnings of a call, and removes the findings that hold only for its step.
func (r *run) warn(reply op.Reply, merged *branch.Merged) {
	found := slices.DeleteFunc(optional.Or(merged.Findings, nil), r.isBetweenSteps)
	merged.SetFindings(found)

	var printed op.Examined
	printed.SetFindings(slices.DeleteFunc(slices.Clone(found), func(f op.GuardFinding) bool {
		return f.Code == branch.CodeSplit && slices.Contains(r.leftOut, f.ObjectID)
	}))
	reply.Output, _ = op.Marshal(printed) // it has only texts
	verbs.Warn(r.command, &reply)
}

// outcome is the output for programs.
type outcome struct {
	branch.Merged
	// RequestID is the argument of weir undo; empty if nothing was changed, or if an earlier request has changed it.
	RequestID string `json:"request_id,omitempty"`
	// State is the value of --state for the diff of a dry run.
	State string `json:"state,omitempty"`
}

// mergeItems merges the items of the input in one call.
func (r *run) mergeItems() error {
	merged, replayed, err := r.send(*r.call)
	if err != nil {
		return err
	}
	r.add(merged, replayed)
	return r.report()
}

// mergeSteps merges the steps of some changes in their order, and halves those that are too large. After a failure it reports the earlier ones.
func (r *run) mergeSteps(changes []*branch.Change, steps [][]branch.Item) error {
	rehearsal := newRehearsal(r, changes)
	if r.input.DryRun {
		return rehearsal.dryRun(steps)
	}
	r.done.Items = []branch.MergeResult{}
	for len(steps) > 0 {
		if len(r.done.Items) == 0 {
			if err := rehearsal.checkLater(steps); err != nil {
				return err
			}
		}
		merged, replayed, err := r.sendStep(steps[0], false)
		switch {
		case r.isTooLarge(steps[0], merged, err):
			steps = halveFirst(steps)
		case err != nil:
			return r.stop(steps, err)
		default:
			r.add(merged, replayed)
			steps = steps[1:]
		}
	}
	return r.report()
}

// sendStep merges some items. The idempotency key depends on them, since a repeated command divides the remaining changes anew.
func (r *run) sendStep(items []branch.Item, dryRun bool) (_ branch.Merged, replayed bool, _ error) {
	call, err := r.callFor(items, dryRun)
	if err != nil {
		return branch.Merged{}, false, err
	}

	return r.send(call)
}

func (r *run) callFor(items []branch.Item, dryRun bool) (_ op.Call, err error) {
	call, input := *r.call, r.input
	input.Items, input.DryRun = items, dryRun
	if call.Input, err = op.Marshal(input); err != nil {
		return call, err
	}

	call.Input = withNewFields(call.Input, r.call.Input)
	call.IdempotencyKey = fmt.Sprintf("%x", sha256.Sum256(append([]byte(call.IdempotencyKey), call.Input...)))

	return call, nil
}

// splitsByField returns the findings for commands of which only some fields lose a conflict. The diff does not show the
// fields of each command, so it makes a dry run of each step that has such a conflict.
func (r *run) splitsByField(steps [][]branch.Item) (found []op.GuardFinding) {
	loses := func(item branch.Item) bool { return item.Resolve == branch.ResolveOriginal && !r.merged[item.ID] }
	for _, step := range steps {
		if !slices.ContainsFunc(step, loses) {
			continue
		}

		for _, f := range r.findingsOf(step) {
			isLosing := func(item branch.Item) bool { return item.ID == f.ObjectID && loses(item) }
			if f.Code == branch.CodeSplit && slices.ContainsFunc(step, isLosing) {
				found = append(found, f)
			}
		}
	}

	return found
}

// findingsOf returns the findings of a dry run of a step; none after an error, which the merge itself reports.
func (r *run) findingsOf(step []branch.Item) []op.GuardFinding {
	call, err := r.callFor(step, true)
	if err != nil {
		return nil
	}

	call.IdempotencyKey = verbs.Random()
	call.RequestID = verbs.Random()

	var merged branch.Merged
	if reply, err := r.runner.Run(r.command.Context(), &call); err != nil || op.Unmarshal(reply.Output, &merged) != nil {
		return nil
	}

	return optional.Or(merged.Findings, nil)
}

// withNewFields adds those fields of the user's input to a step that only a newer node has.
func withNewFields(step, given op.JSON) op.JSON {
	input, _ := canon.ParseLarge(given) // it was decoded before
	for _, m := range input.Members {
		if _, known := branch.Merge.Input.Field(m.Name); !known {
			value, _ := canon.ParseLarge(step) // op.Marshal has written it
			step = value.With(m.Name, m.Value).Append(nil)
		}
	}
	return step
}

func (r *run) send(call op.Call) (merged branch.Merged, replayed bool, _ error) {
	reply, err := r.runner.Run(r.command.Context(), &call)
	if err != nil {
		return merged, false, err
	}
	if err := op.Unmarshal(reply.Output, &merged); err != nil {
		return merged, false, fmt.Errorf("read the response: %w", err)
	}

	r.warn(*reply, &merged)

	return merged, reply.Replayed, nil
}

func (r *run) add(merged branch.Merged, replayed bool) {
	r.done.Items = append(r.done.Items, merged.Items...)
	r.done.DryRun, r.done.Public = merged.DryRun, cmp.Or(merged.Public, r.done.Public)
	r.done.SetFindings(slices.Concat(optional.Or(r.done.Findings, nil), optional.Or(merged.Findings, nil)))
	if !merged.DryRun && !replayed {
		r.done.RequestID = r.call.RequestID
	}
}

// isTooLarge reports whether smaller steps can succeed where a step was refused. They cannot if one item exceeds a limit by itself.
func (r *run) isTooLarge(step []branch.Item, merged branch.Merged, err error) bool {
	at := slices.IndexFunc(merged.Items, func(result branch.MergeResult) bool { return isLimit(result.Code) })
	if f, ok := fault.Of(err); ok && isLimit(string(f.Code)) {
		at = max(0, slices.IndexFunc(step, func(item branch.Item) bool { return string(item.ID) == objectOf(f) }))
	}
	if at < 0 || len(step) == 1 {
		return false
	}
	alone, _, err := r.sendStep(step[at:at+1], true)
	return err == nil && !slices.ContainsFunc(alone.Items, func(result branch.MergeResult) bool { return isLimit(result.Code) })
}

func isLimit(code string) bool {
	return code == string(fault.PayloadTooLarge) || code == string(fault.LimitExceeded)
}

// stop reports what was merged before the first of the remaining steps failed, and returns its error.
func (r *run) stop(remaining [][]branch.Item, cause error) error {
	merged, total := len(r.done.Items), len(r.done.Items)+len(slices.Concat(remaining...))
	if merged > 0 {
		if err := r.print(true); err != nil {
			r.command.PrintErrln("weir:", err)
		}
	}
	if f, ok := fault.Of(cause); ok && f.Status() < http.StatusInternalServerError {
		r.command.PrintErrf("stopped after %d of %s; the others are still in the branch\n", merged, count(total, "change"))
		if id := objectOf(f); id != "" {
			r.command.PrintErrln("to merge them without the refused one, add --except " + output.Clean(id))
		}
	} else {
		r.command.PrintErrf("stopped after %d of %s; the next %d may have been merged too, which weir environment diff shows\n", merged, count(total, "change"), len(remaining[0]))
		r.done.RequestID = r.call.RequestID
	}
	r.printUndo()
	return nameObject(cause)
}

// report prints the results after the last call.
func (r *run) report() error {
	verbs.NotePublic(r.command, r.done.Public)
	if err := r.print(r.done.DryRun); err != nil {
		return err
	}
	if r.target.Output.ForPeople() {
		r.printUndo()
	}
	return nil
}

// print prints the results. People get their numbers, and with each a table too.
func (r *run) print(each bool) error {
	w, format := r.command.OutOrStdout(), r.target.Output
	if !format.ForPeople() {
		return output.IgnoreNoID(r.target.Print(r.command, r.done))
	}
	if len(r.done.Items) == 0 {
		return nil
	}
	if each || format == output.Wide {
		if err := r.target.Print(r.command, r.done); err != nil {
			return err
		}
	}
	title := "done"
	if r.done.DryRun {
		title = "dry run, nothing was changed"
	}
	results := slicesx.Map(r.done.Items, func(result branch.MergeResult) string { return cmp.Or(result.Result, "refused") })
	_, err := fmt.Fprintf(w, "%s: %s\n", title, tally(results))
	return err
}

func (r *run) printUndo() {
	if r.done.RequestID != "" {
		r.command.PrintErrln("to undo the merge: weir undo " + r.done.RequestID)
	}
}

// nameObject replaces the index of an item in an error by its object, since the user has not written the items.
func nameObject(err error) error {
	f, ok := fault.Of(err)
	if !ok || objectOf(f) == "" {
		return err
	}
	for i, item := range f.Items {
		if rest, ok := strings.CutPrefix(item.Pointer, "/items/"); ok {
			f.Items[i].Pointer, f.Items[i].Parameter = "", objectOf(f)
			if _, field, ok := strings.Cut(rest, "/"); ok {
				f.Items[i].Parameter += fmt.Sprintf(" (/%s)", field)
			}
		}
	}
	f.Members = slices.DeleteFunc(f.Members, func(m fault.Member) bool { return m.Name == "index" })
	return err
}

// objectOf returns the object of the item that a fault refuses; empty if it refuses the whole call.
func objectOf(f *fault.Fault) (id string) {
	for _, m := range f.Members {
		if m.Name == "object_id" {
			id, _ = m.Value.(string)
		}
	}
	return id
}

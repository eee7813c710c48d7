package verbs

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// The node suggests the mode fields for each object with later changes. The command line suggests it only if a dry run
// in that mode undoes one of them.

const (
	// wholeObjects is the code of the finding that suggests the mode.
	wholeObjects = "whole-objects"
	modePointer  = "/mode"
)

var fieldsFinding = op.GuardFinding{
	Code: wholeObjects, Pointer: modePointer,
	Detail: "this mode restores whole objects, and keeps some that the mode fields can undo",
	Fix:    "add --mode fields to undo only the changed fields, and to keep all later work",
}

// FieldsAdvisor checks whether the mode fields undoes objects that a call of rollback.create keeps.
type FieldsAdvisor struct {
	Command *cobra.Command
	// Runner makes single calls.
	Runner op.Runner
	Call   op.Call
}

// Advise corrects the findings of the outcome of the call, and reports whether they suggest the mode.
func (a FieldsAdvisor) Advise(ctx context.Context, o *temporal.Outcome) bool {
	if !a.applies() {
		return false
	}

	helps := a.undoesAny(ctx, keptObjects(o))
	SetFieldsFinding(o, helps)

	return helps
}

// SetFieldsFinding adds the suggestion of the mode fields to an outcome, or removes it.
func SetFieldsFinding(o *temporal.Outcome, helps bool) {
	found := optional.Or(o.Findings, nil)
	if at := slices.IndexFunc(found, func(f op.GuardFinding) bool { return f.Code == wholeObjects }); at >= 0 {
		o.Warnings = slices.DeleteFunc(o.Warnings, func(text string) bool { return text == found[at].Warning() })
		found = slices.Delete(found, at, at+1)
	}

	if helps {
		found = append(found, fieldsFinding)
		o.Warnings = append(o.Warnings, fieldsFinding.Warning())
	}

	o.Examined.SetFindings(found)
}

// adviseOn is Advise for the error of the call.
func (a FieldsAdvisor) adviseOn(ctx context.Context, err error) bool {
	f, ok := fault.Of(err)
	if !ok || !a.applies() || !MayYieldToFields(f) {
		return false
	}

	first := a.dryRun(ctx, "", func(*temporal.Outcome) bool { return true })
	kept := keptObjects(&first)
	if id, ok := f.Member("target_id").(string); ok {
		kept[urn.ID(id)] = true
	}

	helps := a.undoesAny(ctx, kept)
	SuggestFields(f, helps)

	return helps
}

// MayYieldToFields reports whether the mode fields can avoid the fault of a rollback in another mode. A caller with
// hidden fields gets permission-denied.
func MayYieldToFields(f *fault.Fault) bool {
	return f.Code == fault.RollbackConflict || f.Code == fault.RollbackDenied || f.Code == fault.PermissionDenied
}

// SuggestFields adds the suggestion of the mode fields to the fault of a rollback in another mode, or removes it.
func SuggestFields(f *fault.Fault, helps bool) {
	f.Items = slices.DeleteFunc(f.Items, func(item fault.Item) bool { return item.Pointer == modePointer })
	if helps {
		f.Items = append(f.Items, fault.Item{Pointer: modePointer, Code: wholeObjects, Detail: fieldsFinding.Fix})
	}
}

// applies reports whether the call could have the mode fields instead of its own.
func (a FieldsAdvisor) applies() bool {
	mode := modeOf(&a.Call)

	return a.Call.Items == nil && canon.Peek(a.Call.Input, "target") == nil && (mode == "" || mode == temporal.Strict)
}

func modeOf(call *op.Call) (mode string) {
	_ = json.Unmarshal(canon.Peek(call.Input, "mode"), &mode) // empty if it is absent

	return mode
}

// keptObjects returns the objects with a denied change.
func keptObjects(o *temporal.Outcome) map[urn.ID]bool {
	kept := map[urn.ID]bool{}
	for _, why := range o.Reasons {
		if why.Entity == op.EntityObject {
			kept[why.TargetID] = true
		}
	}

	return kept
}

// undoesAny reports whether the mode fields undoes changes of one of some objects.
func (a FieldsAdvisor) undoesAny(ctx context.Context, kept map[urn.ID]bool) bool {
	if len(kept) == 0 {
		return false
	}

	undoes := func(o *temporal.Outcome) bool {
		return slices.ContainsFunc(o.Ranges, func(r temporal.Range) bool { return kept[r.TargetID] })
	}
	preview := a.dryRun(ctx, temporal.Fields, undoes)

	return undoes(&preview)
}

// dryRun returns the steps of a dry run in a mode, up to the first one that is enough. It is empty after an error,
// as below the feature level of the mode.
func (a FieldsAdvisor) dryRun(ctx context.Context, mode string, enough func(*temporal.Outcome) bool) temporal.Outcome {
	var o temporal.Outcome
	call, err := a.inMode(mode, true)
	if err != nil {
		return o
	}

	steps := stepper{Runner: a.Runner, output: temporal.Create.Output, enough: onOutcome(enough)}
	if reply, err := steps.Run(ctx, call); err == nil {
		_ = op.Unmarshal(reply.Output, &o) // the advice is optional
	}

	return o
}

// inMode returns the call for the whole selection in a mode, or in its own for "".
func (a FieldsAdvisor) inMode(mode string, isDryRun bool) (_ *op.Call, err error) {
	input := map[string]op.JSON{}
	if err := json.Unmarshal(a.Call.Input, &input); err != nil {
		return nil, fmt.Errorf("input: %w", err)
	}

	delete(input, "cursor")
	delete(input, "ranges")
	if mode != "" {
		input["mode"] = op.JSON(`"` + mode + `"`)
	}

	call := a.Call
	call.IdempotencyKey = Random()
	if isDryRun {
		input["dry_run"] = op.JSON("true")
		call.RequestID = Random()
	}

	call.Input, err = op.Marshal(input)

	return &call, err
}

// advisedRollback runs all steps of a rollback, and corrects the suggestion of the mode fields in its result.
type advisedRollback struct {
	advisor FieldsAdvisor
	// helps reports that the last result suggests the mode.
	helps bool
}

// Run implements op.Runner.
func (r *advisedRollback) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	a := r.advisor
	a.Call = *call
	reply, err := AllSteps(a.Command, temporal.Create.Operation, a.Runner).Run(ctx, call)
	if err != nil {
		r.helps = a.adviseOn(ctx, err)
		return nil, err
	}

	var o temporal.Outcome
	r.helps = false
	if !a.applies() || op.Unmarshal(reply.Output, &o) != nil || len(keptObjects(&o)) == 0 {
		return reply, nil
	}

	r.helps = a.Advise(ctx, &o)
	reply.Output, err = op.Marshal(o)

	return reply, err
}

// rollBack runs a rollback and prints its result. If a user has typed the command, it then offers the mode fields.
func (v *verb) rollBack(c *cobra.Command, runner op.Runner, call *op.Call) error {
	advised := &advisedRollback{advisor: FieldsAdvisor{Command: c, Runner: runner, Call: *call}}
	result := v.once(c.Context(), c, advised, call, nil)
	isDryRun := string(canon.Peek(call.Input, "dry_run")) == "true"
	if !advised.helps || isDryRun || modeOf(call) != "" || !v.target.Output.ForPeople() || !terminal.Typed(c) {
		return result
	}

	if !advised.advisor.offer(c.Context(), result) {
		return result
	}

	byField, err := advised.advisor.inMode(temporal.Fields, false)
	if err != nil {
		return err
	}

	*call = *byField // an error then names its idempotency key

	return v.once(c.Context(), c, advised, call, nil)
}

// offer shows what the mode fields would undo after the call and its failure, if any.
// It reports whether the user agrees.
func (a FieldsAdvisor) offer(ctx context.Context, failure error) bool {
	preview := a.dryRun(ctx, temporal.Fields, nil)
	isPartial := string(canon.Peek(a.Call.Input, "partial")) == "true"
	if len(preview.WouldRollback) == 0 || (len(preview.WouldDeny) > 0 && !isPartial) {
		return false
	}

	if f, ok := fault.Of(failure); ok {
		printWarning(a.Command, "the rollback has stopped: "+f.Detail)
	}

	const format = "\nwith --mode fields, changes to undo: %d; changes that stay: %d; objects in cascades: %d\n"
	a.Command.PrintErrf(format, len(preview.WouldRollback), len(preview.WouldDeny), len(preview.Cascades))
	for _, text := range preview.Warnings {
		printWarning(a.Command, text)
	}

	return terminal.Confirm(a.Command, "Undo these changes by field, and keep all later work?") == nil
}

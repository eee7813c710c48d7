package mcp

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// The store suggests the mode fields for each object with later changes. The tool undo passes that on unless a dry run
// shows that the mode keeps these objects too.

const byField = "fields"

// targeted is a reason or a range in the result of a rollback.
type targeted struct {
	TargetID urn.ID `json:"target_id"`
}

// checkAdvice removes a useless suggestion of the mode fields from the result of a rollback.
func (r *request) checkAdvice(in invocation, out object, err error) {
	if textOf(in.input, "mode") == byField {
		return
	}

	if f, ok := fault.Of(err); ok {
		r.adviseOn(in, f)
		return
	}

	found := decoded[[]op.GuardFinding](out["findings"])
	at := slices.IndexFunc(found, func(f op.GuardFinding) bool { return f.Code == "whole-objects" })
	reasons := decoded[[]targeted](out["reasons"])
	isKept := func(id urn.ID) bool {
		return slices.ContainsFunc(reasons, func(why targeted) bool { return why.TargetID == id })
	}
	if at < 0 || r.fieldsMayUndo(in, isKept) {
		return
	}

	isAdvice := func(text string) bool { return text == found[at].Warning() }
	setList(out, "warnings", slices.DeleteFunc(decoded[[]string](out["warnings"]), isAdvice))
	setList(out, "findings", slices.Delete(found, at, at+1))
}

// adviseOn is checkAdvice for a fault. It adds the suggestion to a refusal for rights or hidden fields.
func (r *request) adviseOn(in invocation, f *fault.Fault) {
	isAdvice := func(item fault.Item) bool {
		return item.Pointer == "/mode" && item.Code == string(fault.RollbackConflict)
	}
	hasAdvice := slices.ContainsFunc(f.Items, isAdvice)
	if !hasAdvice && f.Code != fault.RollbackDenied && fault.Explain(f.Detail) != fault.Explain(op.HasHiddenPaths) {
		return
	}

	if !r.fieldsMayUndo(in, func(urn.ID) bool { return true }) {
		f.Items = slices.DeleteFunc(f.Items, isAdvice)
	} else if !hasAdvice {
		const advice = "use the mode fields to undo only the changed fields, and to keep the others"
		f.Items = append(f.Items, fault.Item{Pointer: "/mode", Code: string(f.Code), Detail: advice})
	}
}

// fieldsMayUndo reports whether the first step of a dry run in the mode fields undoes a kept object, or has a cursor.
func (r *request) fieldsMayUndo(in invocation, isKept func(urn.ID) bool) bool {
	input := in.input.With("mode", text(byField)).With("dry_run", canon.Value{Kind: canon.Bool, Bool: true})
	if has(input, "cursor") { // it belongs to the other mode
		return true
	}

	out, err := r.run(in.tool.op, input, "")
	undoesKept := func(undone targeted) bool { return isKept(undone.TargetID) }

	ranges := decoded[[]targeted](out["ranges"])

	return err == nil && (decoded[bool](out["has_more"]) || slices.ContainsFunc(ranges, undoesKept))
}

// setList sets a member of a result, which is absent while it is empty.
func setList[T any](out object, name string, list []T) {
	delete(out, name)
	if len(list) > 0 {
		out[name] = encode(list)
	}
}

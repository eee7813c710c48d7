package verbs

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// This file handles inputs that are saved outputs, as in weir webhook get -o yaml > file; weir webhook update -f file.

// setAsideNames handles the members that are a map in the input and a list in the output. An output lists only the
// names of values that are secret, such as the headers of a webhook, so such a list cannot be sent.
func (v *verb) setAsideNames(r *record) {
	var kept []canon.Member
	for _, m := range r.Members {
		in := memberShape(v.op.Input, m.Name)
		out := memberShape(v.op.Output.Row(), m.Name)

		switch {
		case in == nil || out == nil || in.Form != op.FormMap || out.Form != op.FormArray:
		case m.Value.Kind == canon.Null:
			r.unsent = append(r.unsent, m)
		case m.Value.Kind != canon.Array:
		case len(m.Value.Elems) == 0:
			m.Value = canon.Value{Kind: canon.Object}
		case v.isOutput(m):
			r.unsent = append(r.unsent, m)
			continue
		}

		kept = append(kept, m)
	}

	r.Members = kept
}

// isOutput reports whether a member of the output has only the fields that this program or the node knows there.
func (v *verb) isOutput(m canon.Member) bool {
	if !hasUnknown(m.Value, memberShape(v.op.Output.Row(), m.Name)) {
		return true
	}

	v.askNode()
	onNode := memberShape(v.nodeRecord, m.Name)
	return onNode != nil && !hasUnknown(m.Value, onNode)
}

// warnOfSaved warns of each record that may have had another effect than its text suggests.
func (v *verb) warnOfSaved(records []*record, call *op.Call, reply *op.Reply) {
	if len(records) == 0 {
		return
	}

	output, _ := canon.Parse(reply.Output) // an empty output has no members
	results := []canon.Value{output}
	if call.Items != nil {
		list, _ := output.Get("results")
		results = list.Elems
	}

	for i, r := range records[:min(len(records), len(results))] {
		v.warnOfUnsent(r, results[i])
		v.warnOfMasks(r, call)
		v.warnOfLostChanges(r, results[i], call)
	}
}

// warnOfUnsent warns if the result differs from a member that setAsideNames has withheld.
func (v *verb) warnOfUnsent(r *record, result canon.Value) {
	for _, m := range r.unsent {
		if stored, _ := result.Get(m.Name); stored.Equal(m.Value) || v.hasFlagValue(m.Name) {
			continue
		}

		const format = "%s: the %s now differ from the file, which cannot set them without their values; " +
			"write {NAME: VALUE} with all of them, or {} for none"
		printWarning(v.command, fmt.Sprintf(format, r.place("/"+m.Name), m.Name))
	}
}

// warnOfMasks warns if a record was saved with redacted fields, unless a flag has replaced its data.
func (v *verb) warnOfMasks(r *record, call *op.Call) {
	fields, _ := r.Get("redacted")
	if len(fields.Elems) == 0 || !v.isInput("data") || v.hasFlagValue("data") {
		return
	}

	const format = "%s: the data were read with the redacted fields %.200s, which were sent as the file has them; " +
		"if they are masked or missing there, run weir undo %s"
	printWarning(v.command, fmt.Sprintf(format, r.place("/redacted"), fields.Append(nil), call.RequestID))
}

// warnOfLostChanges warns if the result is more than one version ahead of a record. An operation with the input version
// refuses such a file. The others must accept it, because scripts apply one file repeatedly.
func (v *verb) warnOfLostChanges(r *record, result canon.Value, call *op.Call) {
	if !v.op.Versioned || v.isInput("version") || v.ifMatch != "" {
		return
	}

	saved := versionOf(r.Value)
	if saved == 0 || versionOf(result) <= saved+1 {
		return
	}

	const format = "%s: the file has version %d, and may have overwritten later changes; weir undo %s reverts this call"
	text := fmt.Sprintf(format, r.place("/version"), saved, call.RequestID)
	if call.Items == nil {
		text += fmt.Sprintf(", and --if-match v%d refuses an outdated file", saved)
	}
	printWarning(v.command, text)
}

// hasFlagValue reports whether a flag sets a field, and so overrides the file.
func (v *verb) hasFlagValue(name string) bool {
	return slices.ContainsFunc(v.inputs, func(in *input) bool { return in.field.Name == name && in.json != nil })
}

// versionOf returns the member version of an object, or 0.
func versionOf(object canon.Value) uint64 {
	member, _ := object.Get("version")
	version, _ := strconv.ParseUint(string(member.Append(nil)), 10, 63) // 0 for other values
	return version
}

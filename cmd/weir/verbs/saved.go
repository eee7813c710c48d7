package verbs

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// This file handles inputs that are saved outputs, as in weir webhook get -o yaml > file; weir webhook update -f file.

// isListOfNames reports whether a member is the output's list for a map of the input. An output lists only the names of
// values that are secret, such as the headers of a webhook.
func (v *verb) isListOfNames(m canon.Member) bool {
	in := memberShape(v.op.Input, m.Name)
	out := memberShape(v.op.Output.Row(), m.Name)
	return in != nil && out != nil && in.Form == op.FormMap && out.Form == op.FormArray && m.Value.Kind == canon.Array
}

// warnOfMasks warns of each record that was saved with redacted fields, unless a flag replaces its data.
func (v *verb) warnOfMasks(records []*record) {
	replacesData := func(in *input) bool { return in.field.Name == "data" && in.json != nil }
	if !v.isInput("data") || slices.ContainsFunc(v.inputs, replacesData) {
		return
	}

	for _, r := range records {
		if fields, _ := r.Get("redacted"); len(fields.Elems) > 0 {
			const format = "%s: the data were read with the redacted fields %.200s, which are sent as the file has them; " +
				"if they are masked or missing there, run weir undo after the change"
			printWarning(v.command, fmt.Sprintf(format, r.place("/redacted"), fields.Append(nil)))
		}
	}
}

// warnOfLostChanges warns of each record whose result is more than one version ahead of it. An operation with the input
// version refuses such a file. The others must accept it, because scripts apply one file repeatedly.
func (v *verb) warnOfLostChanges(records []*record, call *op.Call, reply *op.Reply) {
	if len(records) == 0 || !v.op.Versioned || v.isInput("version") || v.ifMatch != "" {
		return
	}

	output, _ := canon.Parse(reply.Output) // an empty output has no version
	results := []canon.Value{output}
	if call.Items != nil {
		list, _ := output.Get("results")
		results = list.Elems
	}

	for i, r := range records[:min(len(records), len(results))] {
		saved := versionOf(r.Value)
		if saved == 0 || versionOf(results[i]) <= saved+1 {
			continue
		}

		const format = "%s: the file has version %d, and may have overwritten later changes; weir undo reverts this call"
		text := fmt.Sprintf(format, r.place("/version"), saved)
		if call.Items == nil {
			text += fmt.Sprintf(", and --if-match v%d refuses an outdated file", saved)
		}
		printWarning(v.command, text)
	}
}

// versionOf returns the member version of an object, or 0.
func versionOf(object canon.Value) uint64 {
	member, _ := object.Get("version")
	version, _ := strconv.ParseUint(string(member.Append(nil)), 10, 63) // 0 for other values
	return version
}

package guards

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
)

// A patch that removes one path of a renamed field leaves the value at the others. A migration does that on purpose,
// and an old client by mistake. The functions of this file report it.

// mayKeepValue returns the precondition for a command that has a merge patch in a member of its input.
func mayKeepValue(member string) func(call op.Applied) bool {
	return func(call op.Applied) bool {
		patch, _ := call.Input.Get(member)
		if !HasNull(patch) {
			return false
		}

		var renamed rename.Fields
		typ, _ := canon.Parse(canon.Peek(call.Output, "type"))
		call.Peek(func(v state.View) { renamed = contract.RenamedFields(v, typ.Text) })
		if renamed == nil {
			return false
		}

		patch, _ = canon.Parse(patch.Append(nil)) // the decoder may have kept it encoded

		return slices.ContainsFunc(renamed, func(f rename.Field) bool { return len(missedPaths(f, patch)) > 0 })
	}
}

// HasNull reports whether a patch may remove a member.
func HasNull(patch canon.Value) bool {
	if patch.Kind == canon.Object && patch.Text != "" {
		return strings.Contains(patch.Text, ":null")
	}

	return slices.ContainsFunc(patch.Members, func(m canon.Member) bool {
		return m.Value.Kind == canon.Null || HasNull(m.Value)
	})
}

// missedPaths returns the paths of a field that a patch does not name, if it removes the field at all others.
func missedPaths(f rename.Field, patch canon.Value) rename.Field {
	missed := slices.DeleteFunc(slices.Clone(f), func(path rename.Path) bool {
		return redaction.Named(datapath.Of(path...), patch)
	})
	if len(missed) == len(f) || len(f.Present(patch)) > 0 {
		return nil
	}

	return missed
}

func ofPatch(v *op.View, in objects.PatchInput, out objects.Object) []finding {
	return ofKeptValues(v, in.Patch, "/patch", &out, in.AllData)
}

func ofModify(v *op.View, in objects.ModifyInput, out objects.Object) []finding {
	e, f := edit.Parse(edit.Parts{Set: in.Set, Add: in.Add, Insert: in.Insert, Remove: in.Remove})
	if f != nil {
		return nil
	}

	named, _ := e.Named() // the command has succeeded with it

	return ofKeptValues(v, named, "/set", &out, in.AllData)
}

func mayExamineUpsert(call op.Applied) bool {
	return (call.ID("scope_id") != "" && mayCreatePersonal(call)) || mayKeepValue("data")(call)
}

func ofUpsertedData(v *op.View, in portable.UpsertInput, out portable.Upserted) (found []finding) {
	if in.ScopeID != "" {
		found = ofUpsert(v, in, out)
	}

	return append(found, ofKeptValues(v, in.Data, "/data", &out.Object, false)...)
}

func mayExamineImport(call op.Applied) bool {
	return (call.ID("scope_id") != "" && mayCreatePersonal(call)) || mayMergeNull(call)
}

// mayMergeNull reports whether an import with a key has a null in an item whose type has renamed fields.
func mayMergeNull(call op.Applied) (possible bool) {
	if _, ok := call.Input.Get("key"); !ok {
		return false
	}

	items, _ := call.Input.Get("items")
	call.Peek(func(v state.View) {
		possible = slices.ContainsFunc(items.Elems, func(item canon.Value) bool {
			typ, _ := item.Get("type")
			data, _ := item.Get("data")

			return HasNull(data) && contract.RenamedFields(v, typ.Text) != nil
		})
	})

	return possible
}

func ofImportedData(v *op.View, in portable.ImportInput, out portable.ImportOutput) (found []finding) {
	if in.ScopeID != "" {
		found = ofImport(v, in, out)
	}

	for _, path := range missedByImport(v, in, out) {
		found = append(found, finding{
			Code: objects.CodeRenamedKept, Pointer: "/items",
			Detail: "an item removes a renamed field at one path, so its object keeps any value at " + path,
			Fix:    fmt.Sprintf("to clear the field, also set %s to null", path),
		})
	}

	return found
}

// missedByImport returns the distinct missedPaths of the items that were merged into existing objects. It reads no
// stored data, since the reply of an import shows none.
func missedByImport(v *op.View, in portable.ImportInput, out portable.ImportOutput) []string {
	if in.Key == "" {
		return nil
	}

	results := slices.Clone(out.Items)
	for _, r := range slices.Backward(in.Refused) { // they have a result, but no item
		results = slices.Delete(results, int(r.Index), int(r.Index)+1)
	}

	missed := map[string]bool{}
	for i, item := range in.Items {
		renamed := contract.RenamedFields(v, item.Type)
		isMerged := item.ID == "" && (results[i].Status == portable.Updated || results[i].Status == portable.Unchanged)
		if renamed == nil || !isMerged {
			continue
		}

		patch, _ := canon.Parse(canon.OrEmptyObject(item.Data))
		if !HasNull(patch) {
			continue
		}

		var paths rename.Field
		for _, f := range renamed {
			op.TurnOf(v).Yield()
			paths = append(paths, missedPaths(f, patch)...)
		}

		for _, path := range paths.Outermost() {
			missed[datapath.Spell(datapath.Of(path...))] = true
		}
	}

	return slices.Sorted(maps.Keys(missed))
}

// ofKeptValues returns a finding for each path at which the reply of a patch shows a field that the patch has removed
// at another one.
func ofKeptValues(v *op.View, text op.JSON, pointer string, out *objects.Object, allData bool) []finding {
	renamed := contract.RenamedFields(v, out.Type)
	if renamed == nil {
		return nil
	}

	reader := *v
	reader.Caller.AllData = allData
	shown := out.Reread(&reader)
	data, _ := canon.Parse(canon.OrEmptyObject(shown.Data))
	patch, _ := canon.Parse(canon.OrEmptyObject(text))

	var kept rename.Field
	for _, f := range renamed {
		op.TurnOf(v).Yield() // each field can walk all of the data
		kept = append(kept, missedPaths(f, patch).Present(data)...)
	}

	isHidden := func(path rename.Path) bool { return shown.Mask.Affects(path) }

	return keptFindings(slices.DeleteFunc(kept.Outermost(), isHidden), pointer)
}

// PredictKeptValues returns the findings that object.patch would report for some data, since it has no dry run.
func PredictKeptValues(renamed rename.Fields, data, patch canon.Value) []op.GuardFinding {
	if renamed == nil || !HasNull(patch) {
		return nil
	}

	merged := canon.Merge(data, patch)
	var kept rename.Field
	for _, f := range renamed {
		kept = append(kept, missedPaths(f, patch).Present(merged)...)
	}

	return keptFindings(kept.Outermost(), "/patch")
}

func keptFindings(kept rename.Field, pointer string) (found []finding) {
	for _, path := range kept {
		spelled := datapath.Spell(datapath.Of(path...))
		found = append(found, finding{
			Code: objects.CodeRenamedKept, Pointer: pointer,
			Detail: "a renamed field was removed at one path, and still has its value at " + spelled,
			Fix:    fmt.Sprintf("to clear the field, also set %s to null", spelled),
		})
	}

	return found
}

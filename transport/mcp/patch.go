package mcp

import (
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// patchItems declares the argument items of update_objects. The operation checks each item.
func patchItems() *op.Field {
	item := &op.Shape{Form: op.FormObject, Fields: []*op.Field{
		{Name: "id", Shape: &op.Shape{Form: op.FormString}, Required: true},
		{Name: "patch", Shape: &op.Shape{Form: op.FormJSON}, Required: true},
		{Name: "version", Shape: &op.Shape{Form: op.FormInteger}},
	}}
	return &op.Field{Name: "items", Shape: &op.Shape{Form: op.FormArray, Elem: item}, Required: true, Max: wire.MaxBatch, Doc: "each as in update_object"}
}

// updateObjects patches objects in one batch, so that they succeed or fail together and share a request ID.
func updateObjects(r *request, in invocation) (object, error) {
	items, _ := in.extra.Get("items")
	if n := len(items.Elems); n == 0 || n > wire.MaxBatch {
		detail := fmt.Sprintf("items must have 1 to %d elements, but has %d", wire.MaxBatch, n)
		return nil, refuse(fault.ValidationFailed, "items", detail, "Pass one item for each object, and split a longer list into several calls.")
	}
	call := r.newCall(in.tool.op, canon.Value{})
	call.Op, call.IdempotencyKey = "", in.key // the items name the operation
	var ids []string
	for _, item := range items.Elems {
		ids = append(ids, textOf(item, "id"))
		if reason, given := in.input.Get("reason"); given && item.Kind == canon.Object && !has(item, "reason") {
			item = item.With("reason", reason)
		}
		item = withoutInvalidBlanks(in.tool.op, item)
		call.Items = append(call.Items, op.Item{Op: in.tool.op.Name, Input: item.Append(nil), Parsed: item})
	}
	out, err := r.runCall(call)
	if err != nil {
		return nil, atItem(err, ids)
	}
	patched := decoded[[]object](out["results"])
	for i, result := range patched {
		patched[i] = result.only("id", "version", "warning")
	}
	delete(out, "results")
	out["items"] = encode(patched)
	return out, nil
}

// atItem makes the fault of a batch name the item that has caused it, and the ID of its object.
func atItem(err error, ids []string) error {
	f, ok := fault.Of(err)
	if !ok {
		return err
	}
	index, ok := fault.BatchIndex(f, len(ids))
	if !ok {
		return err
	}
	item := "items/" + strconv.Itoa(index)
	if len(f.Items) == 0 {
		f = f.At(fault.Item{Code: string(f.Code), Detail: f.Detail})
	}
	for i := range f.Items {
		f.Items[i].Pointer = "/" + item + f.Items[i].Pointer
	}
	f.Detail = "no object was changed, because " + item + " failed: " + f.Detail
	return f.With("id", ids[index])
}

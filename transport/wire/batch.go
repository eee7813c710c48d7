package wire

import (
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// MaxBatch is the maximum number of operations in a batch.
const MaxBatch = 100

// batch is the body of a batch request.
type batch struct {
	Operations []op.Item `json:"operations"`
}

// EncodeBatch returns the body of a batch request.
func EncodeBatch(items []op.Item) ([]byte, error) { return op.Marshal(batch{items}) }

// DecodeBatch parses the body of a batch request.
func DecodeBatch(body []byte) ([]op.Item, *fault.Fault) {
	v, f := canon.Parse(body)
	if f != nil {
		return nil, f
	}
	if f := checkMembers(v, "", "operations"); f != nil {
		return nil, f
	}
	list, _ := v.Get("operations")
	if list.Kind != canon.Array || len(list.Elems) == 0 {
		return nil, invalid("/operations", "must be an array of at least one operation")
	}
	if len(list.Elems) > MaxBatch {
		return nil, fault.New(fault.LimitExceeded, "a batch can have at most %d operations; split it", MaxBatch).
			At(fault.Item{Pointer: "/operations", Code: string(fault.LimitExceeded), Detail: "too many operations"})
	}

	items := make([]op.Item, len(list.Elems))
	for i, e := range list.Elems {
		at := "/operations/" + strconv.Itoa(i)
		if f = checkMembers(e, at, "op", "input", "ids"); f != nil {
			return nil, f.With("index", int64(i))
		}
		name, _ := e.Get("op")
		if name.Kind != canon.String {
			return nil, invalid(at+"/op", "must be the name of a command").With("index", int64(i))
		}
		items[i].Op = name.Text
		if input, ok := e.Get("input"); ok {
			items[i].Input, items[i].Parsed = input.Append(make([]byte, 0, input.MinSize())), input
		}

		ids, _ := e.Get("ids")
		if items[i].IDs, f = decodeIDs(ids, at+"/ids"); f != nil {
			return nil, f.With("index", int64(i))
		}
	}

	return items, nil
}

// decodeIDs parses the member ids of an item, which may be null.
func decodeIDs(v canon.Value, at string) (map[string]int, *fault.Fault) {
	if v.Kind == canon.Null {
		return nil, nil
	}

	if v.Kind != canon.Object {
		return nil, invalid(at, `must be an object such as {"/data/invoice_id": 0}`)
	}

	ids := make(map[string]int, len(v.Members))
	for _, m := range v.Members {
		index, err := strconv.Atoi(m.Value.Text)
		if m.Value.Kind != canon.Number || err != nil {
			return nil, invalid(at+"/"+canon.Pointer(m.Name), "must be the index of an earlier operation, counted from 0")
		}

		ids[m.Name] = index
	}

	return ids, nil
}

// UnknownInBatch returns the fault for an item that does not name a command.
func UnknownInBatch(index int) *fault.Fault {
	return fault.New(fault.ValidationFailed, "operation %d does not exist or is a query; a batch can contain only commands", index).With("index", int64(index)).
		At(fault.Item{Pointer: "/operations/" + strconv.Itoa(index) + "/op", Code: "unknown-operation", Detail: "not the name of a command"})
}

func invalid(at, why string) *fault.Fault {
	return fault.InvalidInput(at, string(fault.ValidationFailed), why)
}

// checkMembers checks that a value is an object without other members than the given names.
func checkMembers(v canon.Value, at string, names ...string) *fault.Fault {
	if v.Kind != canon.Object {
		return fault.New(fault.ValidationFailed, "must be an object").
			At(fault.Item{Pointer: at, Code: string(fault.ValidationFailed), Detail: "must be an object"})
	}
	for _, m := range v.Members {
		known := false
		for _, name := range names {
			known = known || name == m.Name
		}
		if !known {
			return fault.New(fault.ValidationFailed, "unknown field").
				At(fault.Item{Pointer: at + "/" + canon.Pointer(m.Name), Code: "unknown-field", Detail: "unknown field"})
		}
	}
	return nil
}

// RelocateBatch changes the pointers of a failed operation to pointers into the body of the
// batch. The member index of the fault identifies the operation.
func RelocateBatch(f *fault.Fault) {
	for _, m := range f.Members {
		index, ok := m.Value.(int64)
		if m.Name != "index" || !ok {
			continue
		}
		for i := range f.Items {
			if f.Items[i].Parameter == "" && f.Items[i].Header == "" {
				f.Items[i].Pointer = "/operations/" + strconv.FormatInt(index, 10) + "/input" + f.Items[i].Pointer
			}
		}
	}
}

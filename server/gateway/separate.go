package gateway

import (
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const (
	refusedMember = "refused"
	// maxItemProblems bounds the problems that the log stores for a refused item.
	maxItemProblems = 3
)

// separate checks the input of a command with op.SeparateItems. It returns the input without the items that are invalid or
// contain a secret, and the reasons for these.
func (v *validator) separate(ctx context.Context, search *leakSearch, o *op.Operation, input canon.Value, first bool) (canon.Value, []op.RefusedItem, error) {
	field := o.Items
	firstItem := "/" + field.Name + "/0" // the pointer of the item in an input that has only one
	items, _ := input.Get(field.Name)
	if len(items.Elems) == 0 || int64(len(items.Elems)) > field.Max {
		input, err := search.checkInput(o, input, first)
		return input, nil, err
	}
	if _, err := search.checkInput(o, input.With(field.Name, canon.Value{Kind: canon.Array}), first); err != nil {
		return input, nil, err
	}
	required := canon.Value{Kind: canon.Object, Members: slices.DeleteFunc(slices.Clone(input.Members), func(m canon.Member) bool {
		f, known := o.Input.Field(m.Name)
		return !known || !f.Required
	})}
	var refused []op.RefusedItem
	kept := make([]canon.Value, 0, len(items.Elems))
	for i, item := range items.Elems {
		alone := required.With(field.Name, canon.Value{Kind: canon.Array, Elems: items.Elems[i : i+1]})
		err := search.checkItem(alone, item)
		if err == nil {
			_, err = v.decode(ctx, search.call, search.caller, o, alone)
		}
		switch f, ok := fault.Of(err); {
		case err == nil:
			kept = append(kept, item)
		case ok && len(f.Items) > 0 && strings.HasPrefix(f.Items[0].Pointer, firstItem):
			refused = append(refused, op.RefusedItem{Index: uint64(i), Error: itemError(f, firstItem)})
		default:
			return input, nil, err
		}
	}
	return input.With(field.Name, canon.Value{Kind: canon.Array, Elems: kept}), refused, nil
}

// itemError converts the fault of an input with one item.
func itemError(f *fault.Fault, firstItem string) op.ItemError {
	f.Items = slices.Clip(f.Items[:min(len(f.Items), maxItemProblems)])
	for i := range f.Items {
		f.Items[i].Pointer = strings.TrimPrefix(f.Items[i].Pointer, firstItem)
	}
	f.Detail = strings.TrimLeft(strings.TrimPrefix(f.Detail, firstItem[1:]), "/: ")
	return op.ItemErrorOf(f)
}

// withRefused adds the refused items to a logged input.
func withRefused(logged canon.Value, refused []op.RefusedItem) (canon.Value, error) {
	raw, err := op.Marshal(refused)
	if err != nil {
		return logged, err
	}
	list, f := canon.Parse(raw)
	if f != nil {
		return logged, f
	}
	return logged.With(refusedMember, list), nil
}

package client

import (
	"context"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// Pages returns an iterator over the items of a list, which fetches pages as needed. It stops after
// the first error. Access is checked when a page is fetched. The iterator returns no included objects.
func Pages[In, T any](ctx context.Context, r op.Runner, list op.Query[In, op.Page[T]], in In) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var none T
		input, err := parsed(in)
		if err != nil {
			yield(none, err)
			return
		}
		for {
			var page op.Page[T]
			reply, err := r.Run(ctx, &op.Call{Op: list.Name, Operation: list.Operation, Input: input.Append(nil)})
			if err == nil {
				err = op.Unmarshal(reply.Output, &page)
			}
			if err != nil {
				yield(none, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if page.NextCursor == "" {
				return
			}
			input.Members = slices.DeleteFunc(input.Members, isOffset)
			input = input.With("cursor", canon.Value{Kind: canon.String, Text: string(page.NextCursor)})
		}
	}
}

// isOffset reports whether a member of an input skips items, which only the first page does.
func isOffset(m canon.Member) bool { return m.Name == "offset" }

func parsed(in any) (canon.Value, error) {
	raw, err := op.Marshal(in)
	if err != nil {
		return canon.Value{}, err
	}
	v, f := canon.Parse(raw)
	if f != nil {
		return v, f
	}
	return v, nil
}

package gateway

import (
	"context"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

const (
	// maxCountedPages bounds how far a list is read to count it.
	maxCountedPages = 100
	// countCost is the cost of counting a list, as a multiple of the cost of one page.
	countCost = 10
)

// count returns a page with the length of the whole list in the same state. Only the
// page itself is recorded in the audit trail.
func (r *queryRunner) count(ctx context.Context, s *openState, q *query, page any) (any, error) {
	if list, ok := page.(interface{ IsCounted() bool }); ok && list.IsCounted() {
		return page, nil
	}
	input := filtersOf(q.operation, q.input).With("limit", canon.Value{Kind: canon.Number, Text: "200"})
	total := int64(0)
	for range maxCountedPages {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		in, f := op.Decode(q.operation, input, r.catalog.Exists(s.view))
		if f != nil {
			return nil, f
		}
		result, err := r.answer(ctx, s, q, in)
		if err != nil {
			return nil, err
		}
		list, ok := result.out.(interface{ Length() (int, op.Cursor) })
		if !ok {
			return nil, fault.New(fault.MalformedRequest, "this list can't be counted; omit count")
		}
		items, next := list.Length()
		total += int64(items)
		if next == "" {
			return page.(interface{ Counted(total int64) any }).Counted(total), nil
		}
		input = input.With("cursor", canon.Value{Kind: canon.String, Text: string(next)})
	}
	return nil, fault.New(fault.LimitExceeded, "the list is too long to be counted; add filters, or omit count")
}

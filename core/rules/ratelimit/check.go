package ratelimit

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// CheckOperation returns a check that rejects limits on unknown operations. It runs on the node
// that receives the call, because nodes with different releases may know different operations.
func CheckOperation(catalog *op.Catalog) func(context.Context, any) (bool, error) {
	return func(_ context.Context, in any) (acted bool, err error) {
		l := Limit{Operation: in.(SetInput).Operation}
		if slices.ContainsFunc(catalog.Operations(), func(o *op.Operation) bool { return !o.Internal && l.AppliesTo(o) }) {
			return false, nil
		}
		return false, fault.InvalidAs("/operation", "unknown-operation", "is unknown; see x-operation in the OpenAPI document")
	}
}

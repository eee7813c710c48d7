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
		detail := "is unknown; see x-operation in the OpenAPI document"
		return false, fault.New(fault.ValidationFailed, "operation %s", detail).
			At(fault.Item{Pointer: "/operation", Code: "unknown-operation", Detail: detail})
	}
}

// Package naming converts between IDs and UUIDs, for applications that store the UUIDs of entities.
// It checks the syntax only, not whether an entity exists.
package naming

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Ops contains the operations on IDs.
var Ops = &op.Set{Noun: "id", Group: "Data model", Short: "Encode, decode and validate IDs", Doc: "An ID consists of a prefix for its type, an " +
	"underscore and the 32 digits of a UUID."}

const (
	exampleID   = "org_01890a5d0c1e7000a000000000000001"
	exampleUUID = "01890a5d-0c1e-7000-a000-000000000001"
)

// at adds the input field that a fault is about.
func at(f *fault.Fault, field string) *fault.Fault {
	if f == nil {
		return nil
	}
	return f.At(fault.Item{Pointer: "/" + field, Code: string(f.Code), Detail: f.Detail})
}

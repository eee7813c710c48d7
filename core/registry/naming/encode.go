package naming

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// EncodeInput contains the parts of an ID.
type EncodeInput struct {
	Type string `json:"type" op:"required" doc:"the type prefix: usr, org, mem, ..."`
	UUID string `json:"uuid" op:"required" doc:"a UUID of version 1 to 8 in its text form of 36 characters, in upper or lower case"`
}

// EncodeOutput contains the ID.
type EncodeOutput struct {
	ID urn.ID `json:"id" doc:"the ID, in lower case"`
}

// Encode builds an ID from a prefix and a UUID. It does not check whether the entity exists.
var Encode = op.NewQuery(Ops, op.Spec[EncodeInput, EncodeOutput]{
	Name:    "encode",
	Summary: "Build an ID from a type prefix and a UUID.",
	Route:   "POST /v1/ids/encode",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.InvalidIDType, fault.InvalidID},
	Example: EncodeInput{Type: urn.PrefixOrg, UUID: exampleUUID},
	Result:  EncodeOutput{ID: exampleID},
}, func(_ *op.View, in EncodeInput) (EncodeOutput, error) {
	id, f := urn.Encode(in.Type, in.UUID)
	if f != nil {
		field := "uuid"
		if f.Code == fault.InvalidIDType {
			field = "type"
		}
		return EncodeOutput{}, at(f, field)
	}
	return EncodeOutput{ID: id}, nil
})

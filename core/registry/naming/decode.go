package naming

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// DecodeInput contains an ID.
type DecodeInput struct {
	ID string `json:"id" op:"required" doc:"the ID"`
}

// DecodeOutput contains the parts of an ID.
type DecodeOutput struct {
	Type string `json:"type" doc:"the prefix, which identifies the type"`
	UUID string `json:"uuid" doc:"the UUID in its text form of 36 characters"`
}

// Decode splits an ID into its parts. It does not check whether the entity exists.
var Decode = op.NewQuery(Ops, op.Spec[DecodeInput, DecodeOutput]{
	Name:    "decode",
	Summary: "Split an ID into its type prefix and its UUID.",
	Doc:     "The checks are, in this order: the separator, a known prefix, 32 digits of 0-9 a-f, and a UUID version from 1 to 8. Case and white space are significant.",
	Route:   "POST /v1/ids/decode",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.InvalidID, fault.InvalidIDType},
	Example: DecodeInput{ID: exampleID},
	Result:  DecodeOutput{Type: urn.PrefixOrg, UUID: exampleUUID},
}, func(_ *op.View, in DecodeInput) (DecodeOutput, error) {
	prefix, uuid, f := urn.Decode(urn.ID(in.ID))
	if f != nil {
		return DecodeOutput{}, at(f, "id")
	}
	return DecodeOutput{Type: prefix, UUID: uuid}, nil
})

package share

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// GetInput names a share link.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=shr" doc:"ID of the share link"`
}

// Get returns a share link without its token.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Share]{
	Name:    "get",
	Summary: "Show a share link, without its token.",
	Doc:     "For its creator, principals who can share the object, hosts and cluster administrators.",
	Route:   "GET /v1/shares/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: exampleID},
	Result:  example,
}, func(v *op.View, in GetInput) (Share, error) {
	r, err := findManaged(v, "read", in.ID)
	if err != nil {
		return Share{}, err
	}
	return r.shown(v), nil
})

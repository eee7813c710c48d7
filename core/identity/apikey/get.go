package apikey

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// GetInput selects a key.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=pat" doc:"the key"`
}

// Get returns a key without its secret, to its principal and to cluster administrators.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Key]{
	Name:    "get",
	Summary: "Show an API key without its secret.",
	Route:   "GET /v1/keys/{id}",
	Aliases: []string{"GET /v1/auth/api-keys/{id}"},
	Access:  op.May("read", op.Read, func(in GetInput) op.Target { return op.Credential(in.ID) }),
	Example: GetInput{ID: example.ID},
	Result:  Key{example, StatusActive},
}, func(v *op.View, in GetInput) (Key, error) {
	c, ok := Find(v, in.ID)
	if !ok && !v.Past() {
		c, ok = FindAny(v, in.ID)
	}
	if !ok {
		return Key{}, op.NotFound()
	}
	return c.withStatus(v, v.At), nil
})

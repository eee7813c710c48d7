package tenancy

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// ScopeInput names a scope.
type ScopeInput struct {
	ID urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
}

func target(in ScopeInput) op.Target { return op.Scope(in.ID) }

func scopeID(in ScopeInput) urn.ID { return in.ID }

// Get returns a scope. Its members, members of the scopes above it and cluster administrators
// can see it.
var Get = op.NewQuery(Ops, op.Spec[ScopeInput, Scope]{
	Name:    "get",
	Summary: "Show a scope.",
	Route:   "GET /v1/scopes/{id}",
	Access:  op.May("read", op.Read, target),
	Example: ScopeInput{ID: sample.Scope},
	Result:  example,
}, func(v *op.View, in ScopeInput) (Scope, error) {
	h, ok := Find(v, in.ID)
	if !ok {
		return Scope{}, op.NotFound()
	}
	return h.shown(), nil
})

package org

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// GetInput names an organization.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
}

// Get returns an organization. Members, hosts and cluster administrators can see it.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Org]{
	Name:    "get",
	Summary: "Show an organization.",
	Route:   "GET /v1/orgs/{id}",
	Access:  op.May("read", op.Read, func(in GetInput) op.Target { return op.Scope(in.ID) }),
	Example: GetInput{ID: sample.Org},
	Result:  example,
}, func(v *op.View, in GetInput) (Org, error) {
	h, ok := find(v, in.ID)
	if !ok {
		return Org{}, op.NotFound()
	}
	return show(v.Now, h), nil
})

// AdminGet returns any organization. It requires a permission in the cluster.
var AdminGet = op.AdminQuery(Ops, Get, "GET /v1/admin/tenants/{id}", op.ReadOrgs, op.ActAsHost, op.Administer)

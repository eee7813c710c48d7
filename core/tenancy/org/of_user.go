package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// OfUserInput is the input of OfUser.
type OfUserInput struct {
	ID urn.ID `json:"id" op:"path,id=usr" doc:"ID of the user"`
	op.Paging
}

// OfUser returns all memberships of a user in organizations, including ended ones.
var OfUser = op.NewQuery(account.Ops, op.Spec[OfUserInput, op.Page[Membership]]{
	Name:    "memberships",
	Summary: "List the memberships of a user in organizations, including ended ones.",
	Doc:     "For the user, hosts and cluster administrators.",
	Route:   "GET /v1/users/{id}/memberships",
	Access:  op.May("list", op.Read, func(in OfUserInput) op.Target { return op.Principal(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied},
	Example: OfUserInput{ID: exampleNext.UsrID},
	Result:  op.NewPage([]Membership{exampleNext}, ""),
	Cursor:  []string{urn.PrefixMembership},
}, func(v *op.View, in OfUserInput) (op.Page[Membership], error) {
	if in.ID != v.Caller.ID && !v.Caller.HoldsAny(op.ActAsHost, op.Administer) {
		return op.Page[Membership]{}, fault.New(fault.PermissionDenied, "only the user, hosts and cluster administrators can see this")
	}
	show := func(row *tenancy.Membership) (Membership, bool) {
		return Shown(v, row, v.At), v.InOrg(op.Scope(row.ScopeID)) && !row.RefusedByCaller(v)
	}
	return op.PageOf(tenancy.InOrgs(v, in.ID, urn.ID(in.Cursor)), in.Paging, show), nil
})

package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// SuspendMember suspends a membership. It grants nothing until it is reinstated.
var SuspendMember = op.NewCommand(tenancy.Memberships, op.Spec[MembershipInput, Membership]{
	Name:    "suspend",
	Summary: "Suspend a membership; the member loses all access through it until it is reinstated.",
	Doc:     "For owners and administrators, who can suspend members up to their own role, and for hosts. Only the owner or a host can suspend an owner, and never the last one.",
	Route:   "POST /v1/memberships/{id}/suspend",
	Access:  op.May("membership_change", op.Read, membershipTarget),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.RoleHierarchy, fault.MembershipNotActive, fault.SoleOwner, fault.PreconditionFailed,
	},
	Example: MembershipInput{ID: exampleNext.ID},
	Result:  exampleSuspended(),
	Undo:    op.Reversible("membership.reinstate"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in MembershipInput) (Membership, error) {
	return apply(tx, in.ID, func(m *tenancy.Membership, h *tenancy.Header) error { return m.Suspend(tx, h) })
})

// ReinstateMember ends the suspension of a membership.
var ReinstateMember = op.NewCommand(tenancy.Memberships, op.Spec[MembershipInput, Membership]{
	Name:    "reinstate",
	Summary: "End the suspension of a membership.",
	Doc:     "For owners and administrators, who can reinstate members up to their own role, and for hosts. The organization must be active.",
	Route:   "POST /v1/memberships/{id}/reinstate",
	Access:  op.May("membership_change", op.Read, membershipTarget),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.RoleHierarchy, fault.InvalidTransition, fault.OrgNotActive, fault.ScopeFrozen,
		fault.PreconditionFailed,
	},
	Example: MembershipInput{ID: exampleNext.ID},
	Result:  exampleNext,
	Undo:    op.Reversible("membership.suspend"),
}, func(tx *op.Tx, in MembershipInput) (Membership, error) {
	return apply(tx, in.ID, func(m *tenancy.Membership, h *tenancy.Header) error { return m.Reinstate(tx, h) })
})

package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// LeaveInput is the input of Leave.
type LeaveInput struct {
	ID         urn.ID `json:"id" op:"path,id=mem" doc:"ID of your own membership"`
	TransferTo urn.ID `json:"transfer_to,omitempty" op:"id=usr" doc:"ID of an active member who becomes an owner before you leave; required if you are the last owner"`
	ObjectsTo  urn.ID `json:"objects_to,omitempty" op:"id=usr|svc,schema=2,since=7" doc:"member who becomes the owner of your objects of the organization; at most 500 objects"`
}

// Leave ends the caller's own membership, optionally after transferring ownership.
var Leave = op.NewCommand(tenancy.Memberships, op.Spec[LeaveInput, Membership]{
	Name:    "self_leave",
	Schema:  2,
	Summary: "Leave an organization.",
	Doc: "No rule prevents this. It also works for suspended members and in suspended and frozen organizations, but not with transfer_to or objects_to. A host can call it on behalf of a member. " +
		"The organization keeps your objects in it, which you cannot access any more.",
	Route: "POST /v1/memberships/{id}/self-leave",
	Access: op.Always(op.May("membership_change", op.Read, func(in LeaveInput) op.Target { return tenancy.TargetMembership(in.ID) }),
		func(v *op.View, in LeaveInput) bool { return tenancy.MayLeave(v, in.ID) }),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.MembershipNotActive, fault.SoleOwner, fault.SelfTransfer, fault.FromNotOwner,
		fault.OrgNotActive, fault.ScopeFrozen, fault.PreconditionFailed, fault.OrgMismatch,
	},
	Example: LeaveInput{ID: exampleNext.ID},
	Result:  exampleLeft(),
	Undo:    op.Reversible("org.add_member, which starts a new membership"),
	Relief:  true,
	Frozen:  op.Only(op.EndsAccess, "without `transfer_to` and `objects_to`", onlyLeaves),
}, func(tx *op.Tx, in LeaveInput) (Membership, error) {
	m, err := apply(tx, in.ID, func(m *tenancy.Membership, h *tenancy.Header) error {
		if in.ObjectsTo != "" && tenancy.Barred(tx, h, m.PrincipalID, tx.Time()) {
			return fault.New(fault.MembershipNotActive, "the member has no access to the objects of the organization; omit objects_to").With("status", tenancy.StatusSuspended)
		}
		if in.ObjectsTo == "" {
			return m.Leave(tx, h, in.TransferTo)
		}
		if err := checkUnredacted(tx, h.ID); err != nil {
			return err
		}
		if err := m.Leave(tx, h, in.TransferTo); err != nil {
			return err
		}
		return handOver(tx, m.PrincipalID, in.ObjectsTo, h.ID)
	})
	if err == nil && feature.Leaving.Enabled(tx) {
		m.StillBy = tenancy.GroupsIn(tx, m.OrgID, m.UsrID, tx.Time())
	}
	return m, err
})

func onlyLeaves(_ *op.Tx, in LeaveInput) bool { return in.TransferTo == "" && in.ObjectsTo == "" }

func onlyRemoves(_ *op.Tx, in MembershipInput) bool { return in.ObjectsTo == "" }

// Remove ends the membership of another member.
var Remove = op.NewCommand(tenancy.Memberships, op.Spec[MembershipInput, Membership]{
	Name:    "admin_remove",
	Schema:  2,
	Summary: "Remove a member from an organization; effective immediately on all nodes.",
	Doc: "For owners and administrators, who can remove members up to their own role but no owners. A host can remove anyone except the last owner. " +
		"Also works in suspended and frozen organizations. The organization keeps the member's objects in it. With objects_to, which requires an owner " +
		"and an active organization, another member becomes their owner in the same step; object.transfer_all does so later.",
	Route:  "POST /v1/memberships/{id}/admin-remove",
	Access: op.May("membership_change", op.Read, membershipTarget),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.RoleHierarchy, fault.MembershipNotActive, fault.UseSelfLeave, fault.SoleOwner,
		fault.PreconditionFailed, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen,
	},
	Example: MembershipInput{ID: exampleNext.ID},
	Result:  exampleRemoved(),
	Undo:    op.Reversible("org.add_member, which starts a new membership"),
	Relief:  true,
	Frozen:  op.Only(op.EndsAccess, "without `objects_to`", onlyRemoves),
}, func(tx *op.Tx, in MembershipInput) (Membership, error) {
	m, err := apply(tx, in.ID, func(m *tenancy.Membership, h *tenancy.Header) error {
		if err := m.Remove(tx, h); err != nil || in.ObjectsTo == "" {
			return err
		}
		// An administrator could otherwise get access to objects that were not shared with them.
		if err := tx.RequireLevel(actionTransfer, op.Own, op.Scope(h.ID)); err != nil {
			return err
		}
		return handOver(tx, m.PrincipalID, in.ObjectsTo, h.ID)
	})
	if err == nil {
		m.StillBy = tenancy.GroupsIn(tx, m.OrgID, m.UsrID, tx.Time())
	}
	return m, err
})

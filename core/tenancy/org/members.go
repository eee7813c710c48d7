package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// AddMemberInput is the input of AddMember.
type AddMemberInput struct {
	ID        urn.ID       `json:"id" op:"path,id=org" doc:"ID of the organization"`
	UsrID     urn.ID       `json:"usr_id" op:"required,id=usr|svc" doc:"ID of the new member"`
	Role      tenancy.Role `json:"role" op:"required" doc:"owner, admin, editor, member, viewer or guest"`
	ExpiresAt state.Time   `json:"expires_at,omitzero" doc:"when the membership expires; never if absent. Not allowed for owners"`
	Offer     bool         `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
}

// AddMember adds a user or service account to an organization without an invitation. A former
// member starts a new stay.
var AddMember = op.NewCommand(Ops, op.Spec[AddMemberInput, Membership]{
	Name:    "add_member",
	Schema:  2,
	Summary: "Add a member to an organization.",
	Doc:     "For owners and administrators, with roles up to their own, and for hosts. A principal has at most one active or suspended membership; use membership.change_role to change the role.",
	Route:   "POST /v1/orgs/{id}/members",
	Status:  201,
	Access:  op.May("membership_change", op.Admin, func(in AddMemberInput) op.Target { return op.Scope(in.ID) }),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.RoleHierarchy, fault.OrgNotActive, fault.ScopeFrozen, fault.PrincipalInactive,
		fault.DuplicateMembership, fault.InvalidRole, fault.ValidationFailed, fault.PreconditionFailed,
	},
	Example:  AddMemberInput{ID: sample.Org, UsrID: exampleNext.UsrID, Role: tenancy.Member},
	Result:   exampleNext,
	Undo:     op.Reversible("membership.admin_remove"),
	Validate: func(in *AddMemberInput) *fault.Fault { return tenancy.CheckExpiry(in.Role, in.ExpiresAt) },
}, func(tx *op.Tx, in AddMemberInput) (Membership, error) {
	h, ok := find(tx, in.ID)
	if !ok {
		return Membership{}, op.NotFound()
	}
	m, err := h.Admit(tx, in.UsrID, in.Role, in.ExpiresAt)
	if err != nil {
		return Membership{}, err
	}
	return Shown(tx, m, tx.Time()), nil
})

// MembersInput is the input of Members.
type MembersInput struct {
	ID     urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|revoked" doc:"only memberships with this status"`
	op.Paging
}

// Members returns all memberships of an organization, including ended ones, in order of
// creation.
var Members = op.NewQuery(Ops, op.Spec[MembersInput, op.Page[Membership]]{
	Name:    "members",
	Summary: "List the memberships of an organization, including ended ones.",
	Doc:     "For members other than guests, hosts and cluster administrators.",
	Route:   "GET /v1/orgs/{id}/members",
	Access:  op.May("list", op.Read, func(in MembersInput) op.Target { return op.Scope(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied},
	Example: MembersInput{ID: sample.Org, Status: tenancy.StatusActive},
	Result:  op.NewPage([]Membership{exampleMember, exampleNext}, ""),
	Cursor:  []string{urn.PrefixMembership},
}, func(v *op.View, in MembersInput) (op.Page[Membership], error) {
	none := op.Page[Membership]{}
	h, ok := find(v, in.ID)
	if !ok {
		return none, op.NotFound()
	}
	if f := h.CheckList(v); f != nil {
		return none, f
	}
	show := func(row *tenancy.Membership) (Membership, bool) {
		m := shownIn(v, h, row, v.At)
		return m, in.Status == "" || m.Status == in.Status
	}
	return op.PageOf(tenancy.MembersAfter(v, in.ID, urn.ID(in.Cursor)), in.Paging, show), nil
})

// Chain contains the memberships of one stay.
type Chain struct {
	Items []Membership `json:"items" doc:"the memberships, each replacing the one before; the last one is the newest"`
}

// GetChain returns all memberships of the stay that a membership belongs to.
var GetChain = op.NewQuery(tenancy.Memberships, op.Spec[MembershipInput, Chain]{
	Name:    "chain",
	Summary: "Show a membership with those that it replaced and those that replaced it.",
	Doc:     "Each change of a role ends a membership and creates the next one. The reply starts with the first one, regardless of which one you request.",
	Route:   "GET /v1/memberships/{id}/chain",
	Access:  op.May("read", op.Read, membershipTarget),
	Faults:  []fault.Code{fault.NotFound},
	Example: MembershipInput{ID: exampleNext.ID},
	Result:  Chain{Items: []Membership{exampleNext}},
}, func(v *op.View, in MembershipInput) (Chain, error) {
	m, ok := tenancy.FindMembership(v, in.ID)
	if !ok {
		return Chain{}, op.NotFound()
	}
	var c Chain
	for row := range tenancy.History(v, m.ScopeID, m.PrincipalID, "").Each {
		if row.ID == m.ID || row.Root != "" && row.Root == m.Root {
			c.Items = append(c.Items, Shown(v, row, v.At))
		}
	}
	return c, nil
})

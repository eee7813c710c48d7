package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Membership is the representation of a membership in replies about organizations.
type Membership struct {
	ID             urn.ID       `json:"id" doc:"ID of the membership"`
	UsrID          urn.ID       `json:"usr_id" doc:"ID of the member"`
	OrgID          urn.ID       `json:"org_id" doc:"ID of the organization, or of the scope if it is not an organization"`
	Role           tenancy.Role `json:"role" doc:"owner, admin, editor, member, viewer or guest"`
	Status         string       `json:"status" doc:"active, suspended or revoked"`
	Replaces       *urn.ID      `json:"replaces" doc:"ID of the membership that this one replaced after a change of role; null for the first one"`
	InvitedBy      *urn.ID      `json:"invited_by" doc:"who added or invited the member; null for the creator"`
	InvitedByActor urn.ID       `json:"invited_by_actor,omitempty" doc:"the agent or impersonator that acted for invited_by, if any"`
	RemovedBy      *urn.ID      `json:"removed_by" doc:"who removed the member; null while the membership is active, and if the member left"`
	RemovedByActor urn.ID       `json:"removed_by_actor,omitempty" doc:"the agent or impersonator that acted for removed_by, if any"`
	EndReason      *string      `json:"end_reason" doc:"self_leave, admin_remove, role_change, org_revoked, principal_revoked, expired or rollback; null while the membership is active"`
	ExpiresAt      *state.Time  `json:"expires_at" doc:"when the membership expires; null for never"`
	CreatedAt      state.Time   `json:"created_at" doc:"when it was created"`
	UpdatedAt      state.Time   `json:"updated_at" doc:"when it was last changed"`
	Version        uint64       `json:"version" doc:"incremented with each change"`
	Extends        bool         `json:"extends,omitempty" doc:"whether the member is a group whose members have the same access"`
	Accepted       *bool        `json:"accepted,omitempty" doc:"false for an offer, which gives access and nothing else; absent below feature level 11"`
	StillBy        []urn.ID     `json:"still_by,omitempty" doc:"after a removal or leaving, IDs of the groups by which the principal is still a member; absent if there are none"`
}

// TableColumns implements op.Listed.
func (Membership) TableColumns() []string {
	return []string{"usr_id", "role!", "status", "accepted?", "org_id", "id", "expires_at?", "end_reason?", "created_at"}
}

// ETagVersion returns the version for the ETag header.
func (m Membership) ETagVersion() uint64 { return m.Version }

// Shown returns the representation of a membership as in effect at a time.
func Shown(v state.View, row *tenancy.Membership, at state.Time) Membership {
	return view(row.Effective(v, at).Shown(v, at))
}

// shownIn is Shown for callers that already have the organization.
func shownIn(v state.View, h *tenancy.Header, row *tenancy.Membership, at state.Time) Membership {
	return view(row.EffectiveIn(v, h, at).Shown(v, at))
}

func view(m tenancy.Membership) Membership {
	return Membership{
		ID: m.ID, UsrID: m.PrincipalID, OrgID: m.ScopeID, Role: m.Role, Status: m.Status, Replaces: optional.Of(m.Replaces),
		InvitedBy: optional.Of(m.GrantedBy), RemovedBy: optional.Of(m.RemovedBy), EndReason: optional.Of(m.EndReason),
		CreatedAt: m.CreatedAt, UpdatedAt: m.UpdatedAt, Version: m.Version, Extends: m.Extends, Accepted: m.Accepted,
		ExpiresAt: optional.Of(m.ExpiresAt), InvitedByActor: m.GrantedByActor, RemovedByActor: m.RemovedByActor,
	}
}

// MembershipInput names a membership.
type MembershipInput struct {
	ID        urn.ID `json:"id" op:"path,id=mem" doc:"ID of the membership"`
	ObjectsTo urn.ID `json:"objects_to,omitempty" op:"id=usr|svc,only=admin_remove,schema=2,since=7" doc:"member who becomes the owner of the removed member's objects of the organization; at most 500 objects"`
}

func membershipTarget(in MembershipInput) op.Target { return tenancy.TargetMembership(in.ID) }

// GetMembership returns a membership. The member itself and other members of the organization
// can see it, except guests.
var GetMembership = op.NewQuery(tenancy.Memberships, op.Spec[MembershipInput, Membership]{
	Name:    "get",
	Summary: "Show a membership.",
	Route:   "GET /v1/memberships/{id}",
	Access:  op.May("read", op.Read, membershipTarget),
	Faults:  []fault.Code{fault.NotFound},
	Example: MembershipInput{ID: exampleMember.ID},
	Result:  exampleMember,
}, func(v *op.View, in MembershipInput) (Membership, error) {
	m, ok := tenancy.FindMembership(v, in.ID)
	if !ok {
		return Membership{}, op.NotFound()
	}
	return Shown(v, m, v.At), nil
})

var exampleMember = Membership{
	ID: "mem_01890a5d0c1e7000a000000000000008", UsrID: sample.User, OrgID: sample.Org, Role: tenancy.Owner, Status: tenancy.StatusActive,
	CreatedAt: sample.Time, UpdatedAt: sample.Time, Version: 1,
}

var exampleNext = Membership{
	ID: "mem_01890a5d0c1e7000a000000000000009", UsrID: "usr_01890a5d0c1e7000a00000000000000a", OrgID: sample.Org, Role: tenancy.Member,
	Status: tenancy.StatusActive, InvitedBy: new(sample.User), CreatedAt: sample.Time, UpdatedAt: sample.Time, Version: 1,
}

// exampleReplacement returns the example that replaces a membership.
func exampleReplacement(m Membership, role tenancy.Role) Membership {
	m.Replaces = new(m.ID)
	m.ID, m.Role = "mem_01890a5d0c1e7000a00000000000000b", role
	return m
}

func exampleAdmin() Membership { return exampleReplacement(exampleNext, tenancy.Admin) }

func exampleFormerOwner() Membership { return exampleReplacement(exampleMember, tenancy.Member) }

func exampleSuspended() Membership {
	m := exampleNext
	m.Status, m.Version = tenancy.StatusSuspended, 2
	return m
}

func exampleLeft() Membership {
	m := exampleNext
	m.Status, m.EndReason, m.Version = tenancy.StatusRevoked, new(tenancy.EndLeft), 2
	return m
}

func exampleRemoved() Membership {
	m := exampleLeft()
	m.EndReason, m.RemovedBy = new(tenancy.EndRemoved), new(sample.User)
	return m
}

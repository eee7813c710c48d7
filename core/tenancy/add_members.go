package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// MemberInput is one new member for AddMembers.
type MemberInput struct {
	PrincipalID urn.ID     `json:"principal_id" op:"required,id=principal" doc:"ID of the new member"`
	Role        Role       `json:"role,omitempty" doc:"owner, admin, editor, member, viewer or guest; viewer if absent"`
	ExpiresAt   state.Time `json:"expires_at,omitzero" doc:"when the membership expires; never if absent. Not allowed for owners"`
}

// AddMembersInput is the input of AddMembers.
type AddMembersInput struct {
	ID      urn.ID        `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	Members []MemberInput `json:"members" op:"required,max=100" doc:"the new members, at most 100"`
	Offer   bool          `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
}

// Added is the result of AddMembers.
type Added struct {
	Items []Membership `json:"items" doc:"the memberships, in the order of the request"`
}

// AddMembers adds several members to a scope, or none if one of them cannot be added.
var AddMembers = op.NewCommand(Ops, op.Spec[AddMembersInput, Added]{
	Name:    "add_members",
	Schema:  2,
	Summary: "Add several members to a scope, all or none.",
	Doc:     "If a member cannot be added, the request fails; index in the error is the member's position, counted from 0.",
	Route:   "POST /v1/scopes/{id}/members/bulk",
	Status:  201,
	Access:  op.May("membership_change", op.Admin, func(in AddMembersInput) op.Target { return op.Scope(in.ID) }),
	Faults:  Add.Faults,
	Example: AddMembersInput{ID: sample.Scope, Members: []MemberInput{{PrincipalID: "bob", Role: Viewer}}},
	Result:  Added{Items: []Membership{exampleMember}},
	Undo:    op.Reversible("scope.remove_member for each"),
	Validate: func(in *AddMembersInput) *fault.Fault {
		for i, m := range in.Members {
			one := m.input(in.ID)
			if f := one.validate(); f != nil {
				_ = op.AtItem(f, "members", i) // adds to the fault itself
				return f
			}
			in.Members[i].Role = one.Role
		}
		return nil
	},
}, func(tx *op.Tx, in AddMembersInput) (Added, error) {
	all := Added{Items: make([]Membership, len(in.Members))}
	for i, m := range in.Members {
		var err error
		if all.Items[i], err = addMember(tx, m.input(in.ID)); err != nil {
			return Added{}, op.AtItem(err, "members", i)
		}
	}
	return all, nil
})

func (m MemberInput) input(scope urn.ID) AddInput {
	return AddInput{ID: scope, PrincipalID: m.PrincipalID, Role: m.Role, ExpiresAt: m.ExpiresAt}
}

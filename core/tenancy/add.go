package tenancy

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// AddInput is the input of Add.
type AddInput struct {
	ID          urn.ID     `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	PrincipalID urn.ID     `json:"principal_id" op:"required,id=principal" doc:"ID of the new member"`
	Role        Role       `json:"role,omitempty" doc:"owner, admin, editor, member, viewer or guest; viewer if absent"`
	ExpiresAt   state.Time `json:"expires_at,omitzero" doc:"when the membership expires; never if absent. Not allowed for owners"`
	Offer       bool       `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
}

// Add makes a principal a member of a scope. If the principal already has the role, only the
// expiry changes; a revoked membership becomes active again under its old ID. Below an
// organization, only its active members can be added, and a member who leaves the organization
// and returns must be added again.
var Add = op.NewCommand(Ops, op.Spec[AddInput, Membership]{
	Name:    "add_member",
	Schema:  2,
	Summary: "Add a member to a scope.",
	Doc:     "If the member is a group (a principal of kind group or team), its members have the same access; it can have every role but owner. For an organization, this is org.add_member. In a scope below an organization, only active members of the organization can be added. The membership ends when they leave the organization and is not restored if they return.",
	Route:   "POST /v1/scopes/{id}/members",
	Status:  201,
	Access: op.Or(
		op.May("membership_change", op.Admin, func(in AddInput) op.Target { return op.Scope(in.ID) }).Delegable(),
		"cluster administrators, to name the owner of a scope with a model_key that has none left", decideSuccession,
	),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.PrincipalInactive, fault.InvalidRole, fault.ValidationFailed,
		fault.OrgNotActive, fault.RoleHierarchy, fault.DuplicateMembership, fault.InvalidIDType, fault.PreconditionFailed,
	},
	Example:  AddInput{ID: sample.Scope, PrincipalID: "bob", Role: Viewer},
	Result:   exampleMember,
	Undo:     op.Reversible("scope.remove_member"),
	Validate: func(in *AddInput) *fault.Fault { return in.validate() },
}, addMember)

func (in *AddInput) validate() *fault.Fault {
	in.Role = cmp.Or(in.Role, Viewer)
	return CheckExpiry(in.Role, in.ExpiresAt)
}

// CheckExpiry returns an error if a membership with the role cannot expire.
func CheckExpiry(role Role, expires state.Time) *fault.Fault {
	if role == Owner && expires != 0 {
		return badExpiry("an owner's membership cannot expire; omit expires_at, or choose another role")
	}
	return nil
}

// addMember adds a member to a scope or organization.
func addMember(tx *op.Tx, in AddInput) (Membership, error) {
	scope, ok := Find(tx, in.ID)
	if !ok {
		return Membership{}, op.NotFound()
	}

	if scope.Kind == KindOrg {
		m, err := scope.Admit(tx, in.PrincipalID, in.Role, in.ExpiresAt)
		if err != nil {
			return Membership{}, err
		}
		return m.Shown(tx, tx.Time()), nil
	}

	if f := scope.CheckOpen(tx); f != nil {
		return Membership{}, f
	}

	op.EndProbe(tx)
	if in.Role.OnScope() >= op.Admin && !namesSuccessor(tx.View(), in) {
		if err := tx.RequireLevel("membership_change", op.Own, op.Scope(in.ID)); err != nil {
			return Membership{}, err
		}
	}

	if f := checkPrincipal(tx, scope, in.PrincipalID); f != nil {
		return Membership{}, f
	}

	if f := checkGroupRole(tx, in.Role, in.PrincipalID); f != nil {
		return Membership{}, f
	}

	if in.ExpiresAt != 0 && in.ExpiresAt <= tx.Time() {
		return Membership{}, badExpiry("expires_at is in the past; set a later time, or omit it")
	}

	m := add(tx, scope, in).EffectiveIn(tx, scope, tx.Time())
	if m.Status == StatusRevoked {
		return Membership{}, fault.New(fault.PreconditionFailed, "the scope is below an organization that this principal is not a member of; add it to the organization first")
	}

	return m.Shown(tx, tx.Time()), nil
}

// checkPrincipal returns an error if a principal cannot become a member of a scope.
func checkPrincipal(tx *op.Tx, scope *Header, id urn.ID) *fault.Fault {
	p, ok := identity.Find(tx, id)
	unknown := fault.New(fault.NotFound, "unknown principal")
	if !ok {
		return unknown
	}
	org, _ := OrgOf(tx, scope.ID)
	if f := cmp.Or(p.CheckReceiver(), identity.CheckGrantee(tx.View(), id, org, unknown)); f != nil {
		return f
	}
	if p.Lifecycle != identity.Active {
		return fault.New(fault.PrincipalInactive, "only an active principal can become a member")
	}
	return nil
}

// add creates a membership, or updates the one that exists for the role.
func add(tx *op.Tx, scope *Header, in AddInput) *Membership {
	for _, m := range Held(tx, in.ID, in.PrincipalID) {
		if m.Role != in.Role {
			continue
		}
		before := *m
		extended := !m.Extends && extends(tx, in.Role, in.PrincipalID)
		offeredBy := giverOf(tx, m)
		switch {
		case m.EffectiveIn(tx, scope, tx.Time()).Status == StatusRevoked:
			m.setGranted(tx) // even if the stored status is active
			m.Status, m.RemovedBy, m.RemovedByActor, m.EndReason = StatusActive, "", "", ""
		case m.ExpiresAt == in.ExpiresAt && !extended && (offeredBy == "") == (m.OfferedBy == ""):
			return m
		}
		m.ExpiresAt, m.Extends, m.OfferedBy = in.ExpiresAt, m.Extends || extended, offeredBy
		m.save(tx, "membership_change", &before)
		return m
	}
	return grant(tx, in.ID, in.PrincipalID, in.Role, in.ExpiresAt)
}

func badExpiry(why string) *fault.Fault {
	return fault.InvalidInput("/expires_at", "bad-expiry", why)
}

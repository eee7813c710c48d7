package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// RemoveInput is the input of Remove.
type RemoveInput struct {
	ID          urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	PrincipalID urn.ID `json:"principal_id" op:"path,id=principal" doc:"ID of the member"`
	Role        Role   `json:"role,omitempty" op:"query" doc:"remove only this role; all roles if absent"`
	WhileFrozen bool   `json:"while_frozen,omitempty" op:"query" doc:"remove the member although the scope is frozen; requires owner"`
}

// Removed is the result of RemoveMember.
type Removed struct {
	StillBy []urn.ID `json:"still_by,omitempty" doc:"IDs of the groups by which the principal is still a member; absent if there are none"`
}

// RemoveMember ends the memberships of a principal in a scope, but not the memberships of its groups. Objects that
// the member has shared stay shared; their owner can stop sharing them. If the principal is not a
// member, nothing changes.
var RemoveMember = op.NewCommand(Ops, op.Spec[RemoveInput, Removed]{
	Name:    "remove_member",
	Summary: "Remove a member from a scope; effective immediately on all nodes.",
	Doc:     "Ends the principal's own membership. If it is also a member by groups, the response is 200 and lists them in still_by; to end that access, remove the principal from the groups, or the groups from the scope.",
	Route:   "DELETE /v1/scopes/{id}/members/{principal_id}",
	Status:  204,
	Access: op.Always(op.May("revoke", op.Read, func(in RemoveInput) op.Target { return op.Scope(in.ID) }),
		func(v *op.View, in RemoveInput) bool { return in.PrincipalID == v.Caller.ID && mayLeave(v, in.ID) }),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.SoleOwner, fault.InvalidRole, fault.RoleHierarchy, fault.MembershipNotActive},
	Example: RemoveInput{ID: sample.Scope, PrincipalID: "bob"},
	Result:  Removed{StillBy: []urn.ID{"svc_01890a5d0c1e7000a000000000000042"}},
	Undo:    op.Reversible("scope.add_member"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RemoveInput) (Removed, error) {
	left := in.PrincipalID == tx.Caller.ID
	if !left {
		if err := tx.RequireLevel("revoke", op.Admin, op.Scope(in.ID)); err != nil {
			return Removed{}, err
		}
	}
	if err := end(tx, in, left); err != nil {
		return Removed{}, err
	}
	return Removed{StillBy: GroupsIn(tx, in.ID, in.PrincipalID, tx.Time())}, nil
})

// Remove is RemoveMember without its result.
var Remove = op.Command[RemoveInput, op.Nothing](RemoveMember)

// end revokes the memberships that match the input. It returns an error if the state of the
// scope does not permit it, or if the scope would be left without an owner.
func end(tx *op.Tx, in RemoveInput, left bool) error {
	scope, ok := Find(tx, in.ID)
	if !ok {
		return op.NotFound()
	}

	if scope.Kind == KindOrg {
		return endInOrg(tx, scope, in, left)
	}

	var ending []*Membership
	for _, m := range Held(tx, in.ID, in.PrincipalID) {
		if m.Status != StatusRevoked && !m.expired(tx.Time()) && (in.Role == "" || m.Role == in.Role) {
			ending = append(ending, m)
		}
	}

	if len(ending) == 0 {
		return nil
	}

	active, err := checkFrozen(tx, in.ID, func() error {
		if left && feature.Leaving.Enabled(tx) {
			return nil
		}
		if !in.WhileFrozen {
			return frozenError(StatusFrozen)
		}
		return tx.RequireLevel("revoke", op.Own, op.Scope(in.ID))
	})
	if err != nil {
		return err
	}

	for _, m := range ending { // an error undoes the earlier ones
		if left {
			err = m.leave(tx, scope)
		} else if f := checkLastOwner(tx, scope, m, tx.Time()); f != nil {
			err = f
		} else {
			m.revoke(tx, false, !active)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// revoke ends a membership in a plain scope.
func (m *Membership) revoke(tx *op.Tx, left, frozen bool) {
	before := *m
	if left {
		m.setEnded(tx, EndLeft, "")
	} else {
		m.setEnded(tx, EndRemoved, tx.Caller.ID)
	}
	m.save(tx, "revoke", &before, fault.Member{Name: "while_frozen", Value: frozen})
}

// endInOrg ends the membership of a principal in an organization.
func endInOrg(tx *op.Tx, org *Header, in RemoveInput, left bool) error {
	m, ok := Current(tx, org, in.PrincipalID, tx.Time())
	switch {
	case !ok || in.Role != "" && m.Role != in.Role:
		return nil
	case left:
		return m.Leave(tx, org, "")
	}
	return m.Remove(tx, org)
}

// checkFrozen reports whether a scope is active. For a frozen plain scope, it returns the error
// of allow; in frozen organizations, access can always be removed. For an archived scope, it
// returns an error.
func checkFrozen(tx *op.Tx, id urn.ID, allow func() error) (bool, error) {
	h, ok := Find(tx, id)
	switch {
	case !ok:
		return false, op.NotFound()
	case h.Archived:
		return false, h.endedError()
	case h.Frozen && h.Kind == KindOrg:
		return false, nil
	case h.Frozen:
		return false, allow()
	}
	return true, nil
}

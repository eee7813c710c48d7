package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// These functions change memberships of organizations for all operations. They check in this
// order: the caller sees the membership, its status, the caller's permission, the state of the
// organization, ranks and the last owner. Removing access also works in suspended and frozen
// organizations.

// InOrg returns a membership of an organization in its current effective state.
func InOrg(tx *op.Tx, id urn.ID) (*Header, *Membership, error) {
	row, ok := FindMembership(tx, id)
	if !ok {
		return nil, nil, op.NotFound()
	}
	org, _ := Find(tx, row.ScopeID)
	if org.Kind != KindOrg {
		return nil, nil, fault.New(fault.PreconditionFailed, "this is a membership of a scope, not of an organization; use scope.add_member, scope.remove_member and scope.leave").
			With("scope_id", string(org.ID))
	}
	m := row.EffectiveIn(tx, org, tx.Time())
	return org, &m, nil
}

// notActiveError returns the error for a membership whose status does not permit the change.
func (m *Membership) notActiveError() *fault.Fault {
	return fault.New(fault.MembershipNotActive, "the membership is %s", m.Status).With("status", m.Status)
}

// Admit adds a member to the organization with the caller's permission.
func (org *Header) Admit(tx *op.Tx, principal urn.ID, role Role, expires state.Time) (*Membership, error) {
	actor, err := requireManager(tx, org, actionMembership)
	if err != nil {
		return nil, err
	}

	if f := org.CheckOpen(tx); f != nil {
		return nil, f
	}

	op.EndProbe(tx)
	if err := actor.checkAssign(org, role); err != nil {
		return nil, err
	}

	if expires != 0 && expires <= tx.Time() {
		return nil, badExpiry("expires_at is in the past; set a later time, or omit it")
	}

	m, f := offerStay(tx, org, principal, role, expires)
	if f != nil {
		return nil, f
	}

	return m, nil
}

// ChangeRole gives a member another role and returns the new membership. If the role is the
// same, nothing changes.
func (m *Membership) ChangeRole(tx *op.Tx, org *Header, role Role) (*Membership, error) {
	if m.Status != StatusActive {
		return nil, m.notActiveError()
	}

	actor, err := requireManager(tx, org, actionMembership)
	if err != nil {
		return nil, err
	}

	if f := org.CheckOpen(tx); f != nil {
		return nil, f
	}

	if err := actor.checkDemote(org, m); err != nil {
		return nil, err
	}

	op.EndProbe(tx)
	if err := actor.checkAssign(org, role); err != nil {
		return nil, err
	}

	if role == m.Role {
		return m, nil
	}

	if f := checkGroupRole(tx, role, m.PrincipalID); f != nil {
		return nil, f
	}

	if f := checkOwnable(role, m.PrincipalID); f != nil {
		return nil, f
	}

	if f := checkLastOwner(tx, org, m, tx.Time()); f != nil {
		return nil, f
	}

	return m.ReplaceRole(tx, role), nil
}

// checkOwnable returns an error if the role is owner and the principal is not a user.
func checkOwnable(role Role, principal urn.ID) *fault.Fault {
	if role != Owner || urn.IsValid(principal, urn.PrefixUser) {
		return nil
	}
	return fault.New(fault.PreconditionFailed, "only a user can own an organization")
}

// Suspend suspends a membership.
func (m *Membership) Suspend(tx *op.Tx, org *Header) error {
	if m.Status != StatusActive {
		return m.notActiveError()
	}
	actor, err := requireManager(tx, org, actionMembership)
	if err != nil {
		return err
	}
	if err := actor.checkDemote(org, m); err != nil {
		return err
	}
	if f := checkLastOwner(tx, org, m, tx.Time()); f != nil {
		return f
	}
	m.setStatus(tx, StatusSuspended)
	return nil
}

// Reinstate ends the suspension of a membership.
func (m *Membership) Reinstate(tx *op.Tx, org *Header) error {
	if m.Status != StatusSuspended {
		return fault.New(fault.InvalidTransition, "the membership is %s, not suspended", m.Status).With("status", m.Status)
	}
	actor, err := requireManager(tx, org, actionMembership)
	if err != nil {
		return err
	}
	if f := org.CheckOpen(tx); f != nil {
		return f
	}
	if err := actor.checkRank(org, m); err != nil {
		return err
	}
	m.setStatus(tx, StatusActive)
	return nil
}

// setStatus changes the status of an active or suspended membership.
func (m *Membership) setStatus(tx *op.Tx, status string) {
	before := *m
	m.Status = status
	m.save(tx, actionMembership, &before)
}

// Leave ends the caller's own membership. An owner can name another member as new owner; the
// last owner must.
func (m *Membership) Leave(tx *op.Tx, org *Header, successor urn.ID) error {
	switch own := m.PrincipalID == tx.Caller.ID; {
	case !own:
		if !tx.Caller.Holds(op.ActAsHost) {
			return denied(org, actionMembership, fault.PermissionDenied, "members can only leave by themselves; an owner or administrator can remove others")
		}
		if err := asVisible(tx.RequireLevel(actionMembership, op.Admin, op.Scope(org.ID))); err != nil {
			return err
		}
	case tx.Caller.Kind != identity.KindUser && !tx.Caller.Holds(op.ActAsHost) && m.IsAccepted(tx, tx.Time()):
		return denied(org, actionMembership, fault.PermissionDenied, "only users can leave by themselves; ask an owner or administrator to remove a service account")
	case !feature.Leaving.Enabled(tx):
		if err := tx.CheckRules(actionMembership, op.Scope(org.ID)); err != nil {
			return err
		}
	}
	if m.Status == StatusRevoked {
		return m.notActiveError()
	}

	if m.Status == StatusSuspended && (successor != "" || !feature.Leaving.Enabled(tx)) {
		return m.notActiveError()
	}

	op.EndProbe(tx)
	if successor != "" {
		if err := tx.CheckRules(actionTransfer, op.Scope(org.ID)); err != nil {
			return err
		}
		if err := m.transferTo(tx, org, successor); err != nil {
			return err
		}
	}
	return m.leave(tx, org)
}

// transferTo makes another member an owner before an owner leaves.
func (m *Membership) transferTo(tx *op.Tx, org *Header, successor urn.ID) error {
	switch {
	case successor == m.PrincipalID:
		return fault.New(fault.SelfTransfer, "transfer_to is the leaving member; name another member")
	case m.Role != Owner:
		return fault.New(fault.FromNotOwner, "only an owner can transfer ownership; omit transfer_to")
	}
	target, ok := Current(tx, org, successor, tx.Time())
	if !ok || target.Status != StatusActive {
		return fault.New(fault.NotFound, "transfer_to is not an active member of the organization")
	}
	if f := org.CheckOpen(tx); f != nil {
		return f
	}
	if target.Role != Owner {
		target.replaceRole(tx, actionTransfer, Owner, 0)
	}
	return nil
}

// Remove ends the membership of another member.
func (m *Membership) Remove(tx *op.Tx, org *Header) error {
	if m.Status == StatusRevoked {
		return m.notActiveError()
	}
	actor, err := requireManager(tx, org, actionMembership)
	if err != nil {
		return err
	}
	switch {
	case actor.host:
		if f := checkLastOwner(tx, org, m, tx.Time()); f != nil {
			return f
		}
	case m.Role == Owner:
		return actor.rankError(org, "an owner cannot be removed; owners can leave, or change their role first")
	case m.Role.Rank() > actor.rank:
		return actor.rankError(org, "this member has a higher role than you; ask an owner")
	case m.PrincipalID == actor.caller:
		return fault.New(fault.UseSelfLeave, "this is your own membership; use membership.self_leave")
	}
	m.End(tx, EndRemoved, tx.Caller.ID)
	return nil
}

// Transfer transfers ownership from one member to another and returns their new memberships.
func (org *Header) Transfer(tx *op.Tx, from, to *Membership, role Role) (*Membership, *Membership, error) {
	precondition := func(code fault.Code, why string) error { return fault.New(code, "%s", why) }
	host := tx.Caller.Holds(op.ActAsHost)
	switch {
	case from.ScopeID != org.ID || to.ScopeID != org.ID:
		return nil, nil, precondition(fault.OrgMismatch, "both memberships must belong to this organization")
	case from.Status != StatusActive:
		return nil, nil, precondition(fault.FromNotActive, "the membership of the current owner is "+from.Status)
	case to.Status != StatusActive:
		return nil, nil, precondition(fault.ToNotActive, "the membership of the new owner is "+to.Status)
	case from.Role != Owner:
		return nil, nil, precondition(fault.FromNotOwner, "only an owner can transfer ownership")
	case from.PrincipalID == to.PrincipalID:
		return nil, nil, precondition(fault.SelfTransfer, "both memberships belong to the same user")
	case !host && from.PrincipalID != tx.Caller.ID:
		return nil, nil, denied(org, actionTransfer, fault.PermissionDenied, "owners can only transfer their own ownership")
	}
	if err := org.checkTransferable(tx); err != nil {
		return nil, nil, err
	}
	if f := checkOwnable(Owner, to.PrincipalID); f != nil {
		return nil, nil, f
	}
	if to.Role != Owner {
		to = to.replaceRole(tx, actionTransfer, Owner, 0)
	}
	if f := checkLastOwner(tx, org, from, tx.Time()); f != nil {
		return nil, nil, f
	}
	return from.replaceRole(tx, actionTransfer, role, 0), to, nil
}

// CheckTransferable returns an error unless the caller may transfer the ownership of an organization to some member.
func CheckTransferable(tx *op.Tx, id urn.ID) error {
	org, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	return org.checkTransferable(tx)
}

func (org *Header) checkTransferable(tx *op.Tx) error {
	if err := asVisible(tx.RequireLevel(actionTransfer, op.Own, op.Scope(org.ID))); err != nil {
		return err
	}
	return org.CheckOpen(tx).ErrorOrNil()
}

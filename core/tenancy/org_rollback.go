package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ended memberships of an organization never change. A rollback therefore restores the
// principal's role and status by ending the current row, replacing it, or starting a new stay.
// Each requires the same permissions as the corresponding operation. The principal's first row
// represents all of them in the history.

// newest returns the last row of a principal in an organization, or nil.
func newest(v state.View, org, principal urn.ID) *Membership {
	if held := Held(v, org, principal); len(held) > 0 {
		return held[0]
	}
	return nil
}

// Latest returns the row that represents a membership in a state, or nil. In an organization, that is the member's
// last row.
func (m *Membership) Latest(v state.View) *Membership {
	if urn.IsValid(m.ScopeID, urn.PrefixOrg) {
		return newest(v, m.ScopeID, m.PrincipalID)
	}

	if row, ok := FindMembership(v, m.ID); ok {
		return row
	}

	return nil
}

func firstMembership(v state.View, id urn.ID) urn.ID {
	m, ok := FindMembership(v, id)
	if !ok {
		return id
	}
	if scope, _ := Find(v, m.ScopeID); scope.Kind != KindOrg {
		return id
	}
	oldest, _ := state.First(History(v, m.ScopeID, m.PrincipalID, "").Each)
	return oldest.ID
}

// roleAndStatus returns the role and status of a member, or only the status revoked if the row
// has ended.
func (m *Membership) roleAndStatus() Terms {
	if m == nil || m.Status == StatusRevoked {
		return Terms{Status: StatusRevoked}
	}
	return m.content()
}

// knownInOrg returns the state of a row as part of the member's history in the organization. It
// has not ended as long as any row of the member is active or suspended.
func knownInOrg(v state.View, org *Header, m *Membership) op.EntityState {
	last := newest(v, org.ID, m.PrincipalID)
	return op.EntityState{
		Type: EntityMembership, ScopeID: org.ID, Version: m.Version,
		Ended: last.Status == StatusRevoked || org.Archived, State: m, Content: last.roleAndStatus(),
	}
}

var sameMember = fault.Reason("the member is what it was", "the member already has this role and status")

func revertInOrg(tx *op.Tx, org *Header, principal urn.ID, past state.View, giver restoredGiver) error {
	is, was := newest(tx, org.ID, principal), newest(past, org.ID, principal)
	if is.roleAndStatus() == was.roleAndStatus() {
		return op.NothingToRevert(sameMember)
	}
	if org.Archived {
		return rollbackConflict("the organization is revoked, and its memberships with it")
	}
	wasMember := was.roleAndStatus().Status != StatusRevoked
	if wasMember && was.expired(tx.Time()) {
		return op.NothingToRevert("the membership would have expired by now")
	}
	now, isMember := Current(tx, org, principal, tx.Time())
	if !isMember && !wasMember {
		return op.NothingToRevert("the membership has ended")
	}

	actor, err := requireManager(tx, org, actionMembership)
	if err != nil && !wasMember && principal == tx.Caller.ID && feature.FieldUndo.Enabled(tx) {
		return now.Leave(tx, org, "")
	}

	if err != nil {
		return err
	}

	if !wasMember {
		return actor.revertToNone(tx, org, now)
	}
	if !isMember {
		return actor.revertToMember(tx, org, was, giver)
	}
	return actor.revertRole(tx, org, now, was)
}

// revertToNone ends a membership that did not exist at the target time.
func (actor *manager) revertToNone(tx *op.Tx, org *Header, m *Membership) error {
	if err := actor.checkDemote(org, m); err != nil {
		return err
	}
	if f := checkLastOwner(tx, org, m, tx.Time()); f != nil {
		return f
	}
	m.End(tx, EndRolledBack, tx.Caller.ID)
	return nil
}

// revertToMember starts a new stay with the earlier role and status.
func (actor *manager) revertToMember(tx *op.Tx, org *Header, was *Membership, giver restoredGiver) error {
	if f := org.CheckOpen(tx); f != nil {
		return f
	}
	if err := actor.checkAssign(org, was.Role); err != nil {
		return err
	}
	if f := checkPrincipal(tx, org, was.PrincipalID); f != nil {
		return f
	}

	m := org.startStay(tx, was.PrincipalID, tx.Caller.ID, Membership{
		Role: was.assignedRole(), ExpiresAt: was.ExpiresAt, Extends: was.Extends, OfferedBy: giver(was, was),
	})
	if was.Status == StatusSuspended {
		m.setStatus(tx, StatusSuspended)
	}
	return nil
}

// revertRole restores the earlier role and status of a member.
func (actor *manager) revertRole(tx *op.Tx, org *Header, m, was *Membership) error {
	if err := actor.checkRank(org, m); err != nil {
		return err
	}

	if err := actor.checkAssign(org, was.Role); err != nil {
		return err
	}

	if m.Role != was.Role || was.Status == StatusActive {
		if f := org.CheckOpen(tx); f != nil {
			return f
		}
	}

	if m.Role != was.Role || was.Status != StatusActive {
		if err := actor.checkDemote(org, m); err != nil {
			return err
		}
		if f := checkLastOwner(tx, org, m, tx.Time()); f != nil {
			return f
		}
	}

	if m.Role != was.Role || m.ExpiresAt != was.ExpiresAt || m.Extends != was.Extends {
		m = m.replace(tx, actionMembership, *was) // the role from claims remains one from claims
	}

	if m.Status != was.Status {
		m.setStatus(tx, was.Status)
	}

	return nil
}

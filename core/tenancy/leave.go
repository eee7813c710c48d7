package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// LeaveScope ends all memberships of the caller in a scope, but not the memberships of its groups.
var LeaveScope = op.NewCommand(Ops, op.Spec[ScopeInput, Removed]{
	Name:    "leave",
	Summary: "Leave a scope.",
	Doc:     "No rule or freeze prevents this. If you are also a member by groups, the response is 200 and lists them in still_by.",
	Route:   "POST /v1/scopes/{id}/leave",
	Status:  204,
	Access:  op.Always(op.May("revoke", op.Read, target), func(v *op.View, in ScopeInput) bool { return mayLeave(v, in.ID) }),
	Faults:  []fault.Code{fault.NotFound, fault.ScopeFrozen, fault.SoleOwner, fault.MembershipNotActive},
	Example: ScopeInput{ID: sample.Scope},
	Result:  RemoveMember.Result.(Removed),
	Undo:    op.Reversible("scope.add_member"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in ScopeInput) (Removed, error) {
	if err := end(tx, RemoveInput{ID: in.ID, PrincipalID: tx.Caller.ID}, true); err != nil {
		return Removed{}, err
	}

	if !feature.Leaving.Enabled(tx) {
		return Removed{}, nil
	}

	return Removed{StillBy: GroupsIn(tx, in.ID, tx.Caller.ID, tx.Time())}, nil
})

// Leave is LeaveScope without its result.
var Leave = op.Command[ScopeInput, op.Nothing](LeaveScope)

// mayLeave reports whether the caller has a membership of its own in a scope, which it can then end regardless of rules.
func mayLeave(v *op.View, scope urn.ID) bool {
	if !feature.Leaving.Enabled(v.Now) || !v.InOrg(op.Scope(scope)) {
		return false
	}

	return slices.ContainsFunc(Held(v.Now, scope, v.Caller.ID), func(m *Membership) bool {
		return m.ScopeID == scope && m.Effective(v.Now, v.Time).Status != StatusRevoked
	})
}

// MayLeave is mayLeave for the scope of a membership of the caller.
func MayLeave(v *op.View, membership urn.ID) bool {
	m, ok := FindMembership(v.Now, membership)
	return ok && m.PrincipalID == v.Caller.ID && mayLeave(v, m.ScopeID)
}

// leave ends a membership on behalf of its member. An owner that never accepted is not needed as the last one.
func (m *Membership) leave(tx *op.Tx, scope *Header) error {
	if f := checkLastOwner(tx, scope, m, tx.Time()); f != nil && m.IsAccepted(tx, tx.Time()) {
		return f
	}
	if scope.Kind != KindOrg {
		m.revoke(tx, true, scope.Frozen)
	} else {
		before := *m
		m.LeftSuspended = m.Status == StatusSuspended && len(GroupsIn(tx, scope.ID, m.PrincipalID, tx.Time())) > 0
		m.Status, m.EndReason, m.RemovedBy = StatusRevoked, EndLeft, ""
		m.save(tx, actionMembership, &before, fault.Member{Name: "end_reason", Value: EndLeft})
	}
	if m.Role != Owner || m.IsAccepted(tx, tx.Time()) {
		return nil
	}
	return scope.abandon(tx, m.OfferedBy)
}

// abandon archives a scope if its last owner has declined it. The end of an organization is final and includes the objects
// of its members, so it goes back to the giver if that is still a member, and stays for any other member.
func (h *Header) abandon(tx *op.Tx, giver urn.ID) error {
	owned := state.Any(Owners(tx, h.ID), func(m *Membership) bool {
		state.Charge(tx, 2*state.RecordWork)
		return m.EffectiveIn(tx, h, tx.Time()).Status != StatusRevoked
	})
	if owned || h.Archived || h.checkOrdinary() != nil {
		return nil
	}
	if h.Kind == KindEnvironment {
		state.Wired[Wiring](tx).DiscardEnvironment(tx, h.ID.WithPrefix(urn.PrefixEnvironment))
		return nil
	}
	if h.Kind == KindOrg {
		if m, ok := Current(tx, h, giver, tx.Time()); ok && m.Status == StatusActive && checkOwnable(Owner, giver) == nil && identity.IsActive(tx, giver) {
			m.replaceRole(tx, actionTransfer, Owner, 0)
			return nil
		}
		if _, ok := state.First(GrantsOn(tx, h.ID, "").Each); ok {
			return nil
		}
	}
	return h.Archive(tx).ErrorOrNil()
}

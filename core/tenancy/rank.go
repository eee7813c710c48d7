package tenancy

import (
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Actions for changes of memberships, in audit records and rules.
const (
	actionMembership = "membership_change"
	actionTransfer   = "ownership_transfer"
)

// OrgRank returns the rank and role of a principal in an organization, the highest one if it is
// also a member by groups, and whether the membership and the principal are active. It does not check the state of the organization; see
// CheckOpen.
func OrgRank(v state.View, org *Header, principal urn.ID, at state.Time) (rank int, role Role, active bool) {
	s := SubjectOf(v, principal)
	for _, h := range s.inScope(v, org, at) {
		if h.Role.exceeds(role) {
			role = h.Role
		}
	}
	return role.Rank(), role, role != "" && identity.IsActive(v, principal)
}

// manager is the caller who changes memberships of an organization. Ranks do not apply to a
// host that acts as itself.
type manager struct {
	caller urn.ID
	host   bool
	rank   int
}

// requireManager returns an error unless the caller is an owner or administrator of the
// organization, or a host. The caller must already be known to see the organization or the
// membership.
func requireManager(tx *op.Tx, org *Header, action string) (manager, error) {
	actor := manager{caller: tx.Caller.ID, host: tx.Caller.Holds(op.ActAsHost)}
	actor.rank, _, _ = OrgRank(tx, org, tx.Caller.ID, tx.Time())
	return actor, asVisible(tx.RequireLevel(action, op.Admin, op.Scope(org.ID)))
}

// asVisible turns a not-found error into permission-denied, for a caller who is known to see the
// target.
func asVisible(err error) error {
	var denial *op.AccessDenied
	if !errors.As(err, &denial) || denial.Decision.Visible {
		return err
	}
	r := *denial
	r.Decision.Visible = true
	r.Fault = r.Decision.Fault(op.Admin)
	return &r
}

// denied returns the error for a caller who sees the organization but lacks the permission or
// rank.
func denied(org *Header, action string, code fault.Code, why string) error {
	return &op.AccessDenied{
		Fault: fault.New(code, "%s", why), Action: action, Target: op.Scope(org.ID), Decision: op.Decision{Visible: true},
	}
}

func (actor *manager) rankError(org *Header, why string) error {
	return denied(org, actionMembership, fault.RoleHierarchy, why)
}

// checkRank returns an error if the member has a higher rank than the caller.
func (actor *manager) checkRank(org *Header, m *Membership) error {
	if actor.host || m.Role.Rank() <= actor.rank {
		return nil
	}
	return actor.rankError(org, "this member has a higher role than you; ask an owner")
}

// checkDemote returns an error if the caller cannot demote or suspend the member: one of higher
// rank, or another owner.
func (actor *manager) checkDemote(org *Header, m *Membership) error {
	if m.Role == Owner && !actor.host && m.PrincipalID != actor.caller {
		return actor.rankError(org, "you cannot demote or suspend another owner; owners change their own role or transfer ownership")
	}
	return actor.checkRank(org, m)
}

// checkAssign returns an error if the role is higher than the caller's own.
func (actor *manager) checkAssign(org *Header, role Role) error {
	if actor.host || role.Rank() <= actor.rank {
		return nil
	}
	return actor.rankError(org, "you cannot assign a role higher than your own; ask an owner")
}

var (
	soleOrgOwner   = fault.Reason("this is the only active owner of the organization; transfer the ownership first, make somebody else an owner, or revoke the organization", "this is the only active owner of the organization; transfer the ownership first, add another owner, or revoke the organization")
	soleScopeOwner = fault.Reason("this is the only active owner of the scope; make somebody else an owner first, or archive the scope", "this is the only active owner of the scope; add another owner first, or archive the scope")
)

// checkLastOwner returns an error if the membership belongs to the only active owner. Every
// change that ends, demotes or suspends a membership calls it. A suspended owner, or an owner
// whose account is suspended, does not count as active.
func checkLastOwner(v state.View, scope *Header, m *Membership, at state.Time) *fault.Fault {
	if !m.isLastOwner(v, scope, at) {
		return nil
	}

	if feature.AcceptedOwners.Enabled(v) && HasOtherOwner(v, scope, m.PrincipalID, at) {
		return fault.New(fault.SoleOwner, "%s", onlyOfferedOwners)
	}

	if scope.Kind == KindOrg {
		return fault.New(fault.SoleOwner, "%s", soleOrgOwner)
	}
	return fault.New(fault.SoleOwner, "%s", soleScopeOwner)
}

var onlyOfferedOwners = fault.Reason("other-owners-offered", "no other active owner has accepted the membership; "+
	"wait until one has accepted it with offer.accept, or name a member that has")

// LacksAcceptedOwner reports whether an error refuses a change because the remaining owners have not accepted.
func LacksAcceptedOwner(err error) bool {
	f, ok := fault.Of(err)
	return ok && f.Detail == onlyOfferedOwners
}

// isLastOwner reports whether the membership makes its principal the only active owner. An owner that has not accepted
// can decline at any time, so it cannot replace one that has.
func (m *Membership) isLastOwner(v state.View, scope *Header, at state.Time) bool {
	if m.Role != Owner || !m.Live(at) {
		return false
	}

	if !feature.AcceptedOwners.Enabled(v) || !m.IsAccepted(v, at) {
		return !HasOtherOwner(v, scope, m.PrincipalID, at)
	}

	return !state.Any(Owners(v, scope.ID), func(other *Membership) bool {
		return other.isOtherOwner(v, scope, m.PrincipalID, at) && other.IsAccepted(v, at)
	})
}

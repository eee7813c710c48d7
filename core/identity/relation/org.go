package relation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A relationship whose parent belongs to an organization lasts for one stay of its child there. Its end is derived, so every
// way of leaving the organization ends it without a write.

// inStay returns the lifecycle that the stay of the child gives the relationship at a time, and the expiry of the stay.
func (r *Relationship) inStay(v state.View, at state.Time) (lifecycle string, until state.Time) {
	if r.OrgID == "" {
		return identity.Active, 0
	}
	switch s := identity.Orgs(v).Stay(v, r.OrgID, r.ChildID); {
	case s.ID != r.Stay || s.Until != 0 && at >= s.Until:
		return identity.Archived, 0
	case s.Suspended || !identity.Orgs(v).IsActive(v, r.OrgID):
		return identity.Suspended, 0
	default:
		return identity.Active, s.Until
	}
}

// HasEnded reports whether the relationship was removed, or has ended with the stay of its child.
func (r *Relationship) HasEnded(v state.View, at state.Time) bool {
	lifecycle, _ := r.inStay(v, at)
	return r.Lifecycle != identity.Active || lifecycle == identity.Archived
}

// bindToStay sets Stay. It returns a fault if an organization does not permit the relationship.
func (r *Relationship) bindToStay(tx *op.Tx) *fault.Fault {
	if f := identity.CheckGrantee(tx.View(), r.ChildID, r.OrgID, op.NotFound()); f != nil || r.OrgID == "" {
		return f
	}
	if f := identity.Orgs(tx).CheckOpen(tx, r.OrgID); f != nil {
		return f
	}
	if r.Label == MemberOf && IsGroup(tx, r.ChildID) {
		return fault.New(fault.PreconditionFailed, "teams of an organization cannot be nested; add the members of the group instead")
	}
	s := identity.Orgs(tx).Stay(tx, r.OrgID, r.ChildID)
	if s.ID == "" || s.Suspended || s.Offered || s.Until != 0 && tx.Time() >= s.Until {
		return fault.New(fault.PreconditionFailed, "the principal has no active, accepted membership of its own in the organization; invite it, or wait until it accepts").
			With("org_id", string(r.OrgID))
	}
	r.Stay = s.ID
	return nil
}

// teamManagers describes, for the reference, the callers that allowedInOrg admits.
const teamManagers = "with a key of an organization, those that manage one of its teams"

// allowedInOrg returns the decision that lets the caller manage a target of an organization, and nil if there is none.
func allowedInOrg(v *op.View, action string, org urn.ID, target op.Target) *op.Decision {
	if org == "" {
		return nil
	}
	if d := v.Decide(action, op.Admin, target); d.Allowed {
		return &d
	}
	return nil
}

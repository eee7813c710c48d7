package tuple

import (
	"cmp"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Reasons why a relationship is not in effect.
const (
	reasonEnded     = "revoked"
	reasonSuspended = "suspended"
	reasonArchived  = "archived"
	reasonStay      = "not in the organization"
)

// ReasonDeleted is the reason of a relationship that has no effect only because its object is deleted.
const ReasonDeleted = "tombstoned"

// InForce reports whether the relationship is in effect at a time.
func (r *Row) InForce(v state.View, at state.Time) bool { return r.InactiveReason(v, at) == "" }

// InactiveReason returns the reason why the relationship is not in effect at a time, or an
// empty text if it is. It must not have ended, the stay that it came with must continue, its
// subject must be active, and its object must be accessible. In the organization of the object, the
// subject must not have departed or be barred.
func (r *Row) InactiveReason(v state.View, at state.Time) string {
	return r.inactiveReasonFor(v, r.SubjectID, at)
}

// inactiveReasonFor is InactiveReason for the subject or one of its members.
func (r *Row) inactiveReasonFor(v state.View, principal urn.ID, at state.Time) string {
	state.Charge(v, 2*state.RecordWork)
	switch {
	case r.EndedAt != 0:
		return reasonEnded
	case !r.stayContinues(v, at):
		return reasonStay
	}
	reason := inactiveReason(v, r.SubjectID, r.ObjectID)
	if reason != "" && reason != ReasonDeleted {
		return reason
	}
	org, ok := r.org(v)
	switch {
	case !ok:
		return reason
	case r.departed(v, org, at):
		return reasonStay
	case principal != r.SubjectID:
		reason = cmp.Or(tenancy.BarredBy(v, org, principal, at), reason)
	}
	return cmp.Or(tenancy.BarredBy(v, org, r.SubjectID, at), reason)
}

// Lapsed reports whether the relationship has ended permanently with a membership of its subject.
func (r *Row) Lapsed(v state.View, at state.Time) bool {
	org, ok := r.org(v)
	return r.stayEnded(v, at) || ok && r.departed(v, org, at)
}

// inactiveReason returns the reason why relationships of the subject or the object are not in
// effect.
func inactiveReason(v state.View, subject, object urn.ID) string {
	if isPrincipal(subject) && !identity.IsActive(v, subject) {
		return reasonSuspended
	}
	switch {
	case isScope(object):
		return scopeInactiveReason(v, object)
	case kind(object) == urn.PrefixObject:
		h, ok := objects.Find(v, object)
		if !ok || h.Lifecycle == objects.Tombstoned {
			return ReasonDeleted
		}
		if h.OrgID != "" {
			return scopeInactiveReason(v, h.OrgID)
		}
	}
	return ""
}

// scopeInactiveReason returns the reason why grants in a scope are not in effect: the scope, or
// the organization that it is below, has ended or is suspended.
func scopeInactiveReason(v state.View, scope urn.ID) string {
	h, ok := tenancy.Find(v, scope)
	if !ok {
		return reasonArchived
	}
	root, ok := h.Root(v)
	switch {
	case !ok, h.Archived, root.Kind == tenancy.KindOrg && root.Archived:
		return reasonArchived
	case h.Suspended, root.Suspended:
		return reasonSuspended
	}
	return ""
}

// stayContinues reports whether the stay that the relationship came with continues: the subject's
// current membership is active and belongs to the same stay.
func (r *Row) stayContinues(v state.View, at state.Time) bool {
	if r.Stay == "" {
		return true
	}
	m, ok := current(v, r.Stay, at)
	return ok && m.Status == tenancy.StatusActive && m.Root == r.Stay
}

// stayEnded reports whether the stay that the relationship came with has ended permanently.
func (r *Row) stayEnded(v state.View, at state.Time) bool {
	if r.Stay == "" {
		return false
	}
	m, ok := current(v, r.Stay, at)
	return !ok || m.Root != r.Stay
}

// current returns the current membership of the principal who started a stay. It is suspended
// while the organization is.
func current(v state.View, stay urn.ID, at state.Time) (*tenancy.Membership, bool) {
	first, ok := tenancy.FindMembership(v, stay)
	if !ok {
		return nil, false
	}
	org, ok := tenancy.Find(v, first.ScopeID)
	if !ok {
		return nil, false
	}
	m, ok := tenancy.Current(v, org, first.PrincipalID, at)
	if ok && !org.Shares() {
		m.Status = tenancy.StatusSuspended
	}
	return m, ok
}

// inEffect reports whether an active membership counts as a relationship at a time. The
// membership, its member and its scope must be in effect.
func inEffect(v state.View, m *tenancy.Membership, at state.Time) bool {
	return inEffectFor(v, &tenancy.Holding{Membership: m, SubjectID: m.PrincipalID}, at)
}

// inEffectFor is inEffect for a subject that has the membership itself or by a group.
func inEffectFor(v state.View, h *tenancy.Holding, at state.Time) bool {
	return isPrincipal(h.SubjectID) && h.Effective(v, at).Status == tenancy.StatusActive && inactiveReason(v, h.SubjectID, h.ScopeID) == "" && !h.Barred(v, at)
}

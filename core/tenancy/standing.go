package tenancy

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Reasons why none of a principal's memberships and relationships in an organization count.
const (
	barredSuspended = "suspended"
	barredByPolicy  = "second factor required"
)

// standing reports whether the subject has an active membership in an organization, and returns the reason if it has no
// access there all the same. The suspension of its own membership also applies to the memberships of its groups. A login policy
// does not apply to the login of a user whose memberships are only offered, so it guards the organization here.
func (s *Subject) standing(v state.View, org *Header, at state.Time) (member bool, barred string) {
	for h := range s.held(v, org.ID) { // the own membership comes first
		switch status := h.EffectiveIn(v, org, at).Status; {
		case h.Group.ID == "" && (status == StatusSuspended || h.LeftSuspended) && feature.Departures.Enabled(v):
			return false, barredSuspended
		case status == StatusActive && h.IsAccepted(v, at):
			return true, ""
		case status == StatusActive:
			member = true
		}
	}
	if member && state.Wired[Wiring](v).FailsLoginPolicy(v, org.ID, s.ID, at) {
		return false, barredByPolicy
	}
	return member, ""
}

// BarredBy returns the reason why a principal has no access in an organization by any way, or "".
func BarredBy(v state.View, org *Header, principal urn.ID, at state.Time) string {
	s := SubjectOf(v, principal)
	_, barred := s.standing(v, org, at)
	return barred
}

// Barred reports whether BarredBy returns a reason.
func Barred(v state.View, org *Header, principal urn.ID, at state.Time) bool {
	return BarredBy(v, org, principal, at) != ""
}

// MayBar reports whether the member of an active membership in an organization can be barred from it. It reads no memberships.
func (m *Membership) MayBar(v state.View, at state.Time) bool {
	return m.OfferedBy != "" && state.Wired[Wiring](v).FailsLoginPolicy(v, m.ScopeID, m.PrincipalID, at)
}

// Barred reports whether the subject of the holding is barred from the organization that the scope is or is below.
func (h *Holding) Barred(v state.View, at state.Time) bool {
	id := h.orgAbove()
	if h.Root != "" {
		if h.Group.ID == "" && !h.MayBar(v, at) {
			return false
		}
		id = h.ScopeID
	}
	if id == "" {
		return false
	}
	org, ok := Find(v, id)
	return ok && Barred(v, org, h.SubjectID, at)
}

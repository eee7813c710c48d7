package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byOffer lists the memberships of a principal that were offered and have not ended.
var byOffer = &state.Index[Membership]{
	Space: key.MembershipOffer,
	Keys: func(m *Membership, add func(key.Key)) {
		if m.OfferedBy != "" && m.Status != StatusRevoked {
			add(state.Key(key.MembershipOffer, string(m.PrincipalID), m.ID))
		}
	},
}

// orgAbove returns the organization above the scope of the membership; empty if there is none.
func (m *Membership) orgAbove() urn.ID {
	if n := len(m.Above); n > 0 && urn.IsValid(m.Above[n-1], urn.PrefixOrg) {
		return m.Above[n-1]
	}
	return ""
}

// IsAccepted reports whether the member has accepted the membership.
func (m *Membership) IsAccepted(v state.View, at state.Time) bool {
	return m.OfferedBy == "" || consent.Accepted(v, consent.Grant{ReceiverID: m.PrincipalID, OrgID: m.orgAbove(), OfferedBy: m.OfferedBy}, at)
}

// IsAccepted reports whether the membership is accepted, and so is the principal's way to its group.
func (h *Holding) IsAccepted(v state.View, at state.Time) bool {
	return !h.Group.Offered && h.Membership.IsAccepted(v, at)
}

// Joined reports whether a principal is an active member of a scope or an organization by an accepted membership, its own
// or that of a group.
func Joined(v state.View, scope, principal urn.ID, at state.Time) bool {
	h, ok := Find(v, scope)
	s := SubjectOf(v, principal)
	return ok && slices.ContainsFunc(s.inScope(v, h, at), func(m Holding) bool { return m.IsAccepted(v, at) })
}

var _ = consent.RegisterOrgs(Joined)

// offeredBy returns the value of OfferedBy for a membership that the caller grants. A principal that has accepted one role in
// a scope has accepted all.
func (m *Membership) offeredBy(tx *op.Tx) urn.ID {
	by := consent.OfferedBy(tx, m.PrincipalID, m.orgAbove())
	if by != "" && slices.ContainsFunc(Held(tx, m.ScopeID, m.PrincipalID), func(held *Membership) bool {
		return held.OfferedBy == "" && held.Effective(tx, tx.Time()).Status != StatusRevoked
	}) {
		return ""
	}
	return by
}

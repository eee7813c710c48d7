package tenancy

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byOffer lists the memberships of a principal that were offered and have not ended.
var byOffer = state.IndexOn(key.MembershipOffer, func(m *Membership) []any {
	return state.If(m.OfferedBy != "" && m.Status != StatusRevoked, string(m.PrincipalID), m.ID)
})

// byOrgOffer is byPrincipal for offers. They are apart, so that a stranger cannot slow down the search for the organization
// of a new object.
var byOrgOffer = state.IndexOn(key.MembershipOrgOffered, func(m *Membership) []any {
	return state.If(m.Root != "" && m.OfferedBy != "", string(m.PrincipalID), m.ID)
})

// orgAbove returns the organization above the scope of the membership; empty if there is none.
func (m *Membership) orgAbove() urn.ID {
	if n := len(m.Above); n > 0 && urn.IsValid(m.Above[n-1], urn.PrefixOrg) {
		return m.Above[n-1]
	}
	return ""
}

// IsAccepted reports whether the member has accepted the membership.
func (m *Membership) IsAccepted(v state.View, at state.Time) bool {
	return m.OfferedBy == "" || consent.Accepted(v, m.asGrant(), at)
}

func (m *Membership) asGrant() consent.Grant {
	return consent.Grant{ReceiverID: m.PrincipalID, OrgID: m.orgAbove(), OfferedBy: m.OfferedBy}
}

// Refused reports whether the membership is an offer of a giver that the member has blocked. Only the member may learn that.
func (m *Membership) Refused(v state.View, at state.Time) bool {
	return m.OfferedBy != "" && consent.Refused(v, m.PrincipalID, m.asGrant(), at)
}

// RefusedByCaller reports whether the caller is the member, and refuses the membership.
func (m *Membership) RefusedByCaller(v *op.View) bool {
	return m.PrincipalID == v.Caller.ID && m.Refused(v.Now, v.Time)
}

// Refused reports whether the subject refuses the membership, or its way to the group.
func (h *Holding) Refused(v state.View, at state.Time) bool {
	toGroup := consent.Grant{ReceiverID: h.Group.OfferedTo, OfferedBy: h.Group.OfferedBy}
	return consent.Refused(v, h.SubjectID, h.asGrant(), at) || consent.Refused(v, h.SubjectID, toGroup, at)
}

// IsAccepted reports whether the membership is accepted, and so is the principal's way to its group.
func (h *Holding) IsAccepted(v state.View, at state.Time) bool {
	return !h.Group.Offered && h.Membership.IsAccepted(v, at)
}

// refuses reports whether the subject refuses all of its active memberships in a scope.
func (s *Subject) refuses(v state.View, scope *Header, at state.Time) bool {
	return !slices.ContainsFunc(s.active(v, scope, at), func(m Holding) bool { return !m.Refused(v, at) })
}

// Joined reports whether a principal is an active member of a scope or an organization by an accepted membership, its own
// or a group's.
func Joined(v state.View, scope, principal urn.ID, at state.Time) bool {
	h, ok := Find(v, scope)
	s := SubjectOf(v, principal)
	return ok && slices.ContainsFunc(s.inScope(v, h, at), func(m Holding) bool { return m.IsAccepted(v, at) })
}

// giverOf returns the value of OfferedBy for a membership that the caller grants. A principal that has accepted one role in
// a scope has accepted all.
func giverOf(tx *op.Tx, m *Membership) urn.ID {
	by := consent.OfferedBy(tx, m.PrincipalID, m.orgAbove())
	if by != "" && slices.ContainsFunc(Held(tx, m.ScopeID, m.PrincipalID), func(held *Membership) bool {
		return held.OfferedBy == "" && held.Effective(tx, tx.Time()).Status != StatusRevoked
	}) {
		return ""
	}
	return by
}

// reoffer returns the value of OfferedBy for a membership that a rollback restores. It is an offer if the principal has
// left the scope, or has not accepted it.
func (m *Membership) reoffer(tx *op.Tx) urn.ID {
	unwanted := func(held *Membership) bool { return held.EndReason == EndLeft || held.OfferedBy != "" }
	if !slices.ContainsFunc(Held(tx, m.ScopeID, m.PrincipalID), unwanted) {
		return ""
	}
	return consent.Reoffered(tx, m.PrincipalID, m.orgAbove())
}

// Accept marks a membership as accepted, if it is an offer.
func (m *Membership) Accept(tx *op.Tx) {
	before := *m
	if m.OfferedBy != "" {
		m.OfferedBy = ""
		m.save(tx, actionMembership, &before, fault.Member{Name: "accepted", Value: true})
	}
}

// Shown returns a copy for a reply, with Accepted.
func (m Membership) Shown(v state.View, at state.Time) Membership {
	accepted := m.IsAccepted(v, at)
	m.Accepted = consent.Shown(v, accepted)
	if accepted {
		m.OfferedBy = ""
	}
	return m
}

var _ = op.Declare(Memberships, consent.Source{
	Prefix:     urn.PrefixMembership,
	Candidates: consent.Indexed(byOffer, urn.PrefixMembership),
	Find: func(v *op.View, id urn.ID) (consent.Offer, bool) {
		m, ok := FindMembership(v, id)
		if !ok || m.OfferedBy == "" || m.Effective(v, v.At).Status == StatusRevoked {
			return consent.Offer{}, false
		}
		scope, _ := Find(v, m.ScopeID)
		org, _ := OrgOf(v, m.ScopeID)
		o := consent.Offer{
			ID: id, Kind: consent.KindMembership, ReceiverID: m.PrincipalID, TargetID: m.ScopeID, TargetName: cmp.Or(scope.Name, scope.Slug),
			Role: string(m.Role), OrgID: org, OfferedBy: m.OfferedBy, OfferedAt: m.GrantedAt, ExpiresAt: m.ExpiresAt, Accepted: m.IsAccepted(v, v.At),
		}
		if m.OfferedBy == m.GrantedBy {
			o.OfferedByActor = m.GrantedByActor
		}
		return o, true
	},
	Accept: func(tx *op.Tx, o consent.Offer) error {
		for _, m := range Held(tx, o.TargetID, o.ReceiverID) { // all roles in the scope
			if m.Status != StatusRevoked {
				m.Accept(tx)
			}
		}
		return nil
	},
	Decline: func(tx *op.Tx, o consent.Offer) error {
		m, _ := FindMembership(tx, o.ID)
		scope, _ := Find(tx, m.ScopeID)
		return m.leave(tx, scope)
	},
})

package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// An offered grant gives access, with two exceptions: the receiver has blocked its giver, or an agent lists or changes something.

// decide combines the reasons for access that count, and applies the rules.
func (j *evaluator) decide(r *op.Request, why []op.Reason) op.Decision {
	why = withoutHiddenMembers(why, r.HiddenScopes)
	if r.Blocks {
		why = slices.DeleteFunc(why, func(way op.Reason) bool {
			return way.Givers != op.Givers{} && j.isRefused(&way, j.orgOf(&way, r.Target))
		})
	}
	if !needsAccepted(j.view, r) {
		return j.applyRules(r, why)
	}
	withOffers := j.applyRules(r, slices.Clone(why))
	if !withOffers.Allowed {
		return withOffers
	}
	d := j.applyRules(r, j.withoutOffered(why, r.Target))
	switch {
	case d.Allowed:
		return d
	case r.OmitsOffers:
		return op.Decision{Offered: true}
	}
	return op.Decision{Offered: true, Visible: true, Level: d.Level, Reasons: withOffers.Reasons}
}

// withoutOffered removes the reasons that depend on an offer.
func (j *evaluator) withoutOffered(why []op.Reason, target op.Target) []op.Reason {
	return slices.DeleteFunc(why, func(way op.Reason) bool { return j.isOffered(&way, j.orgOf(&way, target)) })
}

// needsAccepted reports whether only accepted grants count for a request.
func needsAccepted(v state.View, r *op.Request) bool {
	return r.OmitsOffers || (r.Agent != "" && isChange(r) && feature.AgentOffers.Enabled(v))
}

// isChange reports whether a request is about a change.
func isChange(r *op.Request) bool {
	switch r.Action {
	case "read", "list", "access_check":
		return false
	}
	return r.Need > op.Read
}

// mayIgnoreOwnership reports whether the ownership of an object may not count for its owner, so that a decision needs the other reasons too.
func mayIgnoreOwnership(v state.View, r *op.Request, h *objects.Header) bool {
	return h.OfferedBy != "" && (needsAccepted(v, r) || r.Blocks && consent.Blocks(v, r.Principal, h.OfferedBy))
}

// ownership returns the reason for the access of an owner.
func ownership(offeredBy urn.ID) op.Reason {
	return op.Reason{Via: op.ViaOwnership, Level: op.Own, Givers: op.Givers{OfGrant: offeredBy}}
}

// orgOf returns the organization of the scope of a reason, or else of the target if that is an object.
func (j *evaluator) orgOf(way *op.Reason, target op.Target) urn.ID {
	if way.ScopeID != "" {
		return remember(&j.orgs, way.ScopeID, func() urn.ID {
			org, _ := tenancy.OrgOf(j.view, way.ScopeID)
			return org
		})
	}
	if h, ok := objects.Find(j.view, target.ID); ok {
		return h.OrgID
	}
	if way.Grant != "" || way.ThroughID != "" { // a source of a list, whose objects have one organization
		return target.OrgID
	}
	return ""
}

// grantOf returns the membership, tuple or ownership of a reason in an organization.
func (j *evaluator) grantOf(way *op.Reason, org urn.ID) consent.Grant {
	g := consent.Grant{ReceiverID: cmp.Or(way.GroupID, j.principal.ID), OrgID: org, OfferedBy: way.Givers.OfGrant}
	if way.ScopeID == org {
		g.OrgID = ""
	}
	return g
}

// isRefused reports whether a reason in an organization depends on an offer of a blocked giver.
func (j *evaluator) isRefused(way *op.Reason, org urn.ID) bool {
	refused := func(g consent.Grant) bool {
		return g.OfferedBy != "" && remember(&j.refused, g, func() bool { return consent.Refused(j.view, j.principal.ID, g, j.at) })
	}
	return refused(j.grantOf(way, org)) || refused(consent.Grant{ReceiverID: way.Givers.GroupReceiver, OfferedBy: way.Givers.OfGroup})
}

// isOffered reports whether a reason in an organization depends on an offer: its own grant, the way to its group, or the membership in
// the organization, which all reasons but tuples need.
func (j *evaluator) isOffered(way *op.Reason, org urn.ID) bool {
	if isPublic(*way) {
		return false
	}
	g := j.grantOf(way, org)
	if way.Givers.OfGroup != "" || !remember(&j.accepted, g, func() bool { return consent.Accepted(j.view, g, j.at) }) {
		return true
	}
	if org == "" || way.Via == op.ViaTuple {
		return false
	}
	return remember(&j.offeredOrgs, org, func() bool { return onlyOffered(j.view, org, j.principal.ID, j.at) }) && !j.confinedTo(way.ScopeID)
}

// confinedTo reports whether the agent is confined to the environment of a scope. Its user has chosen that place.
func (j *evaluator) confinedTo(scope urn.ID) bool {
	agent, ok := identity.Find(j.view, j.agent)
	return ok && agent.EnvironmentID != "" && objects.HomeOf(agent.EnvironmentID) == scope
}

// onlyOffered reports whether a principal is a member of a scope or an organization, and has accepted none of its memberships there.
func onlyOffered(v state.View, scope, principal urn.ID, at state.Time) bool {
	return !tenancy.Joined(v, scope, principal, at) && tenancy.IsMemberOf(v, scope, principal, at)
}

// CheckAgent implements op.Wiring.CheckAgent.
func CheckAgent(v *op.View, action string, scope urn.ID) error {
	if feature.AgentOffers.Enabled(v.Now) && onlyOffered(v.Now, scope, v.Caller.ID, v.Time) {
		return op.OnlyOffered(action, op.Scope(scope))
	}
	return nil
}

// remember returns the value of a key, and computes it at the first use.
func remember[K comparable, V any](known *map[K]V, k K, compute func() V) V {
	value, ok := (*known)[k]
	if ok {
		return value
	}
	if *known == nil {
		*known = map[K]V{}
	}
	value = compute()
	(*known)[k] = value
	return value
}

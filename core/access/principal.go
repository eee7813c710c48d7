package access

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// principalReasons returns the reasons for access to a principal: being the same principal or its user, a
// relationship, a common scope, administrator rights, or being a host of the user. If enough is not nil and accepts the reasons with
// some of the common scopes, the others are omitted.
func principalReasons(v state.View, p *identity.Principal, r op.Request, enough func(why []op.Reason) bool) []op.Reason {
	to := r.Target.ID
	if to == p.ID {
		return append([]op.Reason{{Via: op.ViaSelf, Level: op.Own}}, adminReasons(v, p, r)...)
	}
	other, known := identity.Find(v, to)
	if known && other.UserID == p.ID {
		return []op.Reason{{Via: op.ViaOwnership, Level: op.Read}}
	}
	if known && other.OrgID != "" {
		return orgPrincipalReasons(v, p, other, r, enough)
	}
	if !known || r.OrgKey && !(Authorizer{}).Belongs(v, to, r.OrgID, r.Time) {
		return nil
	}
	always := append(adminReasons(v, p, r), userManagerReasons(v, p, other, r)...)
	if other.Lifecycle != identity.Active {
		return always
	}
	return withCommonScopes(v, r, relatedReasons(v, p.ID, to), always, enough)
}

// orgPrincipalReasons returns the reasons for access to a team or service account of an organization. Its admins and hosts have the
// level of an owner, and its members other than guests can see it. Outside the organization only cluster permissions count.
func orgPrincipalReasons(v state.View, p, other *identity.Principal, r op.Request, enough func(why []op.Reason) bool) []op.Reason {
	if r.OrgID != "" && r.OrgID != other.OrgID {
		return nil
	}
	onOrg := r
	onOrg.Target = op.Scope(other.OrgID)
	var why []op.Reason
	for _, way := range append(scopeReasons(v, onOrg), hostReasons(v, p, onOrg)...) {
		switch {
		case way.Level >= op.Admin:
			way.Level = op.Own
		case way.Level == op.None || way.Role == string(tenancy.Guest):
			continue
		default:
			way.Level = op.Read
		}
		why = append(why, way)
	}
	always := append(adminReasons(v, p, r), userManagerReasons(v, p, other, r)...)
	if other.IsActive(v) && (Authorizer{}).Belongs(v, p.ID, other.OrgID, r.Time) {
		return withCommonScopes(v, r, append(why, relatedReasons(v, p.ID, other.ID)...), always, enough)
	}
	return append(why, always...)
}

// credentialReasons returns the reasons for access to an API key: being its principal or its user, managing that for an organization, or
// administrator rights.
func credentialReasons(v state.View, p *identity.Principal, r op.Request) []op.Reason {
	c, known := apikey.FindAny(v, r.Target.ID)
	switch {
	case !known || r.OrgKey && c.OrgID != r.OrgID:
		return nil
	case c.PrincipalID == p.ID, c.UserID == p.ID:
		return []op.Reason{{Via: op.ViaSelf, Level: op.Own}}
	case c.OrgID == "" || identity.OrgOf(v, c.PrincipalID) == "":
		return adminReasons(v, p, r)
	}
	r.Target = op.Principal(c.PrincipalID)
	managing := slices.DeleteFunc(principalReasons(v, p, r, nil), func(way op.Reason) bool { return way.Level < op.Own })
	return append(managing, adminReasons(v, p, r)...)
}

// userManagerReasons returns the access of principals that manage users. Hosts can see all users,
// since they act for them.
func userManagerReasons(v state.View, p, other *identity.Principal, r op.Request) []op.Reason {
	if !p.Holds(v, r.Time, op.ReadUsers) && (other.Kind != identity.KindUser || !p.Holds(v, r.Time, op.ActAsHost)) {
		return nil
	}
	return []op.Reason{{Via: op.ViaPermission, Level: op.Read}}
}

// relatedReasons returns the access by relationships: a principal that administers another one
// manages the relationships below it, and principals see those above and below them.
func relatedReasons(v state.View, from, to urn.ID) []op.Reason {
	switch {
	case relation.IsActive(v, to, relation.Administers, from):
		return []op.Reason{{Via: op.ViaRelationship, Level: op.Admin}}
	case relation.HasAncestor(v, from, to) || relation.HasDescendant(v, from, to):
		return []op.Reason{{Via: op.ViaRelationship, Level: op.Read}}
	}
	return nil
}

// withCommonScopes returns the access by common scopes between two lists of other reasons. Strangers can offer both principals any
// number of memberships, so the scopes that offers do not multiply are tried first.
func withCommonScopes(v state.View, r op.Request, before, after []op.Reason, enough func(why []op.Reason) bool) []op.Reason {
	with := func(common []op.Reason) []op.Reason { return slices.Concat(before, common, after) }
	caller, other := tenancy.SubjectOf(v, r.Principal), tenancy.SubjectOf(v, r.Target.ID)
	if enough != nil && other.InMoreThan(v, tenancy.FewScopes) && caller.InMoreThan(v, tenancy.FewScopes) {
		if some := with(commonScopeReasons(v, r, &caller, &other, other.SomeScopes(v))); enough(some) {
			return some
		}
		if state.InCommand(v) { // a query would read the caller's memberships for each decision
			for _, scope := range caller.AcceptedScopes(v, r.Time, &other) {
				if common := commonScopeReasons(v, r, &caller, &other, []urn.ID{scope}); len(common) > 0 && enough(with(common)) {
					return with(common)
				}
			}
		}
	}
	all := allCommonScopeReasons(v, r)
	if enough != nil && len(all) > tenancy.FewScopes {
		if some := with(all[:tenancy.FewScopes]); enough(some) {
			return some
		}
	}
	new(state.Leftovers).Charge(v, len(all)*state.StepWork)
	return with(all)
}

// commonScopesKey is the question of allCommonScopeReasons.
type commonScopesKey struct {
	caller, other urn.ID
	at            state.Time
}

// allCommonScopeReasons returns the access by all common scopes. Calls share the result and must not change it.
func allCommonScopeReasons(v state.View, r op.Request) []op.Reason {
	return state.OncePerCommand(v, commonScopesKey{r.Principal, r.Target.ID, r.Time}, func(v state.View) (why []op.Reason) {
		caller, other := tenancy.SubjectOf(v, r.Principal), tenancy.SubjectOf(v, r.Target.ID)
		state.AsLeftovers(v, func() { why = commonScopeReasons(v, r, &caller, &other, tenancy.FewerScopes(v, &caller, &other)) })
		return why
	})
}

// commonScopeReasons returns the access by the given scopes, if both subjects are in them. Guests cannot see the other
// members of an organization.
func commonScopeReasons(v state.View, r op.Request, caller, other *tenancy.Subject, scopes []urn.ID) []op.Reason {
	theirs := map[urn.ID]bool{}
	for _, m := range effective(v, other.Held(v, scopes...), r.Time) {
		if m.Group.ID == "" || m.Membership.IsAccepted(v, r.Time) { // an offer to a group does not reveal its members
			theirs[m.ScopeID] = true
		}
	}
	if len(theirs) == 0 {
		return nil
	}
	var why []op.Reason
	for _, m := range effective(v, caller.Held(v, scopes...), r.Time) {
		way := reasonBy(&m)
		way.Level = op.Read
		guest := m.Role == tenancy.Guest && urn.IsValid(m.ScopeID, urn.PrefixOrg)
		if theirs[m.ScopeID] && !guest {
			why = append(why, way)
		}
	}
	return why
}

// relationshipReasons returns the reasons for access to a relationship: those for the parent,
// provided that the child is visible as well. The admins of an organization also see suspended and former members of its teams.
func relationshipReasons(v state.View, p *identity.Principal, r op.Request) []op.Reason {
	edge, known := relation.Find(v, r.Target.ID)
	if !known || r.Blocks && edge.RefusedBy(v, p.ID) {
		return nil
	}
	r.Target = op.Principal(edge.ChildID)
	visible := len(principalReasons(v, p, r, nil)) > 0
	if !visible && edge.OrgID == "" {
		return nil
	}
	r.Target = op.Principal(edge.ParentID)
	return slices.DeleteFunc(principalReasons(v, p, r, nil), func(way op.Reason) bool { return !visible && way.Level < op.Admin })
}

package exchange

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A personal object leaves only while its owner may share into the outgoing scope. No index finds the objects of an owner
// in a scope, so a comparison withdraws them, and sends them again if the owner regains the right.

// maxOwned is the number of personal objects that are read to rule out a comparison.
const maxOwned = 1000

// LostOwner reports whether an object is in the outgoing scope although its owner may not share into it.
func LostOwner(v state.View, c *connector.Row, object urn.ID, at state.Time) bool {
	p, shared := tenancy.Projected(v, c.OutgoingScopeID(), object)
	h, ok := objects.Find(v, object)
	return shared && ok && access.OwnerCannotShare(v, h, p, at)
}

// ConcernsOwners reports whether a change of a membership, a relationship between principals, a principal or the cluster
// can change which personal objects leave.
func ConcernsOwners(v state.View, c *connector.Row, entity string, target urn.ID, at state.Time) bool {
	s, founded := system.Load(v)
	if !founded || !feature.OwnerWithdrawals.Enabled(s) || at < s.OffersSince {
		return false
	}
	switch entity {
	case tenancy.EntityMembership:
		m, ok := tenancy.FindMembership(v, target)
		return ok && (m.ScopeID == c.OrgID || m.ScopeID == c.OutgoingScopeID()) && affectsObjects(v, c, m.PrincipalID)
	case relation.EntityRelationship:
		r, ok := relation.Find(v, target)
		return ok && r.Label == relation.MemberOf && relation.IsGroup(v, r.ParentID) && everIn(v, c.OrgID, r.ParentID) && affectsObjects(v, c, r.ChildID)
	case op.EntityPrincipal:
		return everIn(v, c.OrgID, target) && affectsObjects(v, c, target)
	}
	return at == s.OffersSince && s.OffersOrder != 0 // the feature level was raised
}

// everIn reports whether a principal may ever have been a member of a scope, itself or by a group.
func everIn(v state.View, scope, principal urn.ID) bool {
	return slices.ContainsFunc(append(relation.PastGroups(v, principal), relation.Group{ID: principal}), func(g relation.Group) bool {
		return len(tenancy.Held(v, scope, g.ID)) > 0
	})
}

// affectsObjects reports whether the rights of a principal can decide whether personal objects leave: it owns one, it is a
// group, or it owns the outgoing scope, which falls to the owners of the organization without it.
func affectsObjects(v state.View, c *connector.Row, principal urn.ID) bool {
	scope, read := c.OutgoingScopeID(), 0
	affects := relation.IsGroup(v, principal) ||
		slices.ContainsFunc(tenancy.Held(v, scope, principal), func(m *tenancy.Membership) bool { return m.Role == tenancy.Owner })
	objects.OwnedAfter(v, principal, op.Personal, objects.Position{}, func(h *objects.Header) bool {
		p, shared := tenancy.Projected(v, scope, h.ID)
		read++
		affects = affects || shared && p.Live() || read > maxOwned
		return !affects
	})
	return affects
}

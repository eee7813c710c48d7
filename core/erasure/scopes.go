package erasure

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// privateScopes decides which scopes are erased with a principal: the ones outside organizations that it owns, if no other
// principal is a member of them or below them. It remembers its answers, so each scope of a tree is read once.
type privateScopes struct {
	v               state.View
	at              state.Time
	subject         urn.ID
	private, shared map[urn.ID]bool
	// enabled is false below feature.ScopeErasure, where no scope qualifies.
	enabled bool
}

func privateScopesOf(v state.View, at state.Time, subject urn.ID) *privateScopes {
	return &privateScopes{
		v: v, at: at, subject: subject, enabled: feature.ScopeErasure.Enabled(v), private: map[urn.ID]bool{},
		shared: map[urn.ID]bool{},
	}
}

// has reports whether a scope is private.
func (p *privateScopes) has(scope urn.ID) bool {
	if !p.enabled || scope == "" || isOrg(p.subject) {
		return false
	}
	if _, known := p.private[scope]; !known {
		p.private[scope] = p.isErased(scope) || p.qualifies(scope)
	}
	return p.private[scope]
}

// isErased reports whether a scope is marked as erased with the subject. A restore can mark one that has other members again.
func (p *privateScopes) isErased(scope urn.ID) bool {
	with, _ := state.ErasedWith(p.v, scope)
	return with == p.subject
}

// ends reports whether the erasure archives a scope. One that has other members again only loses its texts.
func (p *privateScopes) ends(scope urn.ID) bool {
	return p.has(scope) && !personal.IsKept(p.v, p.subject, scope)
}

func (p *privateScopes) qualifies(scope urn.ID) bool {
	h, ok := tenancy.Find(p.v, scope)
	if !ok || !slices.ContainsFunc(tenancy.Held(p.v, scope, p.subject), p.isOwnership) {
		return false
	}
	org, _ := tenancy.OrgOf(p.v, scope)
	return org == "" && !personal.IsKept(p.v, p.subject, scope) && !p.isShared(h)
}

// isOwnership reports whether a membership makes its principal an owner. An offer does not, since it can be declined.
func (p *privateScopes) isOwnership(m *tenancy.Membership) bool {
	return m.Role == tenancy.Owner && m.Live(p.at) && m.IsAccepted(p.v, p.at)
}

// isShared reports whether another principal is a member of a scope or of one below it, or all users can share into one of them.
// A scope with a model_key belongs to the cluster.
func (p *privateScopes) isShared(h *tenancy.Header) bool {
	if _, known := p.shared[h.ID]; !known {
		state.Charge(p.v, 2*state.RecordWork)
		p.shared[h.ID] = h.Sharers != "" || h.ModelKey != "" || p.hasOtherMember(h) ||
			state.Any(tenancy.Below(p.v, h.ID, "").Each, p.isShared)
	}
	return p.shared[h.ID]
}

// hasOtherMember counts offers, since their receivers can have worked in the scope, and members that are suspended or archived, since
// they can return. Of an archived scope it counts only the owners, which can restore it.
func (p *privateScopes) hasOtherMember(h *tenancy.Header) bool {
	members := tenancy.Owners(p.v, h.ID)
	if !h.Archived {
		members = tenancy.GrantsOn(p.v, h.ID, "").Each
	}
	return state.Any(members, func(m *tenancy.Membership) bool {
		state.Charge(p.v, 2*state.RecordWork)
		_, erased := state.ErasedWith(p.v, m.PrincipalID)
		return m.PrincipalID != p.subject && m.Live(p.at) && !erased && (!h.Archived || p.isOwnership(m))
	})
}

// hasOtherOwner reports whether a scope keeps an owner without the subject. Unless the scope is archived, that owner must be active.
func (p *privateScopes) hasOtherOwner(h *tenancy.Header) bool {
	if h.Archived {
		return p.hasOtherMember(h)
	}
	return state.Any(tenancy.Owners(p.v, h.ID), func(m *tenancy.Membership) bool {
		state.Charge(p.v, 2*state.RecordWork)
		return m.PrincipalID != p.subject && p.isOwnership(m) && identity.IsActive(p.v, m.PrincipalID) &&
			m.EffectiveIn(p.v, h, p.at).Status == tenancy.StatusActive
	})
}

// solelyOwned returns the scopes and organizations whose only owner is the subject, without revoked organizations.
func (p *privateScopes) solelyOwned() (owned []*tenancy.Header) {
	tenancy.EachHeld(p.v, p.subject, func(m *tenancy.Membership) bool {
		if !p.isOwnership(m) {
			return true
		}
		if h, ok := tenancy.Find(p.v, m.ScopeID); ok && (!h.Archived || h.Kind != tenancy.KindOrg) && !p.hasOtherOwner(h) {
			owned = append(owned, h)
		}
		return true
	})
	return owned
}

// all returns the private scopes that the subject owns.
func (p *privateScopes) all() iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		for m := range tenancy.GrantsTo(p.v, p.subject, "").Each {
			state.Charge(p.v, state.RecordWork)
			if m.Role == tenancy.Owner && p.has(m.ScopeID) && !yield(m.ScopeID) {
				return
			}
		}
	}
}

package access

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// scopeReasons returns the reasons for access to a scope: a role in it, or read access by a role in
// a scope above. Members can still read an archived scope; the handlers reject changes to it. Only
// the administrators and owners of a suspended organization have access to it. Only the members of an environment
// see its scope, and after a discard only its owners.
func scopeReasons(v state.View, r op.Request) []op.Reason {
	s := reachability{view: v, at: r.Time, scopes: map[urn.ID]*tenancy.Header{}}
	chain := s.chain(r.Target.ID)
	subject := tenancy.SubjectOf(v, r.Principal)
	var why []op.Reason
	for i, h := range chain {
		if i > 0 && !h.Shares() {
			break
		}
		for _, m := range subject.Held(v, h.ID) {
			way := reasonBy(&m)
			way.Level = m.Role.OnScope()
			if i > 0 {
				way.Via, way.Level, way.Cut = op.ViaHierarchy, min(op.Read, m.Role.Cap()), cutInherited
				if h.Kind == tenancy.KindOrg && m.Role == tenancy.Owner && lacksOwner(v, chain[0], r.Time) {
					way.Level, way.Cut = op.Own, ""
				} else if chain[0].Kind == tenancy.KindEnvironment {
					continue
				}
			}
			reason := endedReason(m.Membership, r.Time)
			if reason == "" && h.Kind == tenancy.KindEnvironment && h.Archived && m.Role != tenancy.Owner {
				reason = cutArchived
			}
			if reason == "" {
				reason = s.endedInOrg(&m, h, chain[len(chain)-1])
			}
			if reason == "" && h.Suspended && h.Kind == tenancy.KindOrg && m.Role.OnScope() < op.Admin {
				reason = cutSuspended
			}
			if reason != "" {
				way.Level, way.Cut = op.None, reason
			}
			if r.Explain || way.Level > op.None {
				why = append(why, way)
			}
		}
	}
	return why
}

// reasonBy returns a reason for access by a membership, without its level.
func reasonBy(m *tenancy.Holding) op.Reason {
	return op.Reason{
		Via: op.ViaMembership, ScopeID: m.ScopeID, Role: string(m.Role),
		MembershipID: m.ID, GroupID: m.Group.ID, RelationshipID: m.Group.RelationshipID, Givers: m.Group.Givers(m.OfferedBy),
	}
}

// lacksOwner reports whether a scope has no principal left that can act as its owner. The owners of
// the organization above then take over. Otherwise a departing owner could leave behind a scope
// that no one can change or archive. They always manage the scope of a plugin.
func lacksOwner(v state.View, scope *tenancy.Header, at state.Time) bool {
	return !scope.Archived && (scope.Kind == tenancy.KindPlugin || !tenancy.HasOtherOwner(v, scope, "", at))
}

// effective returns the memberships that are in effect.
func effective(v state.View, held []tenancy.Holding, at state.Time) []tenancy.Holding {
	s := reachability{view: v, at: at, scopes: map[urn.ID]*tenancy.Header{}}
	return slices.DeleteFunc(held, func(m tenancy.Holding) bool {
		chain := s.chain(m.ScopeID)
		return !m.Live(at) || len(chain) == 0 || s.ineffectiveReason(&m, chain) != ""
	})
}

// hostReasons returns the access of hosts to organizations, which is the same as for their owners.
func hostReasons(v state.View, p *identity.Principal, r op.Request) []op.Reason {
	scope := r.Target.ID
	if !p.Holds(v, r.Time, op.ActAsHost) {
		return nil
	}
	if h, ok := tenancy.Find(v, scope); !ok || h.Kind != tenancy.KindOrg {
		return nil
	}
	return []op.Reason{{Via: op.ViaPermission, ScopeID: scope, Level: op.Own}}
}

// membershipReasons returns the reasons for access to a membership: being the member, or a role in
// the scope itself other than guest. A role in a scope above is not sufficient.
func membershipReasons(v state.View, p *identity.Principal, r op.Request) []op.Reason {
	m, known := tenancy.FindMembership(v, r.Target.ID)
	if !known {
		return nil
	}
	var why []op.Reason
	if m.PrincipalID == p.ID && (!r.Blocks || !m.Refused(v, r.Time)) {
		why = append(why, op.Reason{Via: op.ViaSelf, Level: op.Read})
	}
	r.Target = op.Scope(m.ScopeID)
	ways := slices.DeleteFunc(scopeReasons(v, r), func(way op.Reason) bool {
		return way.Via == op.ViaHierarchy || way.Role == string(tenancy.Guest)
	})
	return append(append(append(why, ways...), hostReasons(v, p, r)...), adminReasons(v, p, r)...)
}

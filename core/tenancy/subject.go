package tenancy

import (
	"cmp"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A group can be a member of scopes and organizations. If the membership extends to its members,
// they have the same access as long as they belong to the group.

// holdingWork is the price of checking whether a membership that the command has read before is in effect.
const holdingWork = state.RecordWork / 4

// Subject is a principal with the groups that it belongs to, whose memberships it shares.
type Subject struct {
	ID     urn.ID
	Groups []relation.Group
	// index is nil if there are no groups.
	index *groupScopes
}

// SubjectKey is the key of a cached Subject.
type SubjectKey urn.ID

// SubjectOf returns a principal with its groups. Calls share the result and must not change it.
func SubjectOf(v state.View, principal urn.ID) Subject {
	load := func(v state.View) Subject {
		groups := relation.Groups(v, principal)
		return Subject{ID: principal, Groups: groups, index: newGroupScopes(v, groups)}
	}
	if state.InCommand(v) {
		return state.OncePerCommand(v, SubjectKey(principal), load)
	}
	return state.Memoize(v, SubjectKey(principal), load)
}

// CacheSize returns the approximate size for the row cache.
func (s Subject) CacheSize() (size int) {
	for i := range s.Groups {
		size += 128 + 80*len(s.index.scopes[i])
	}
	return size
}

// Holding is a membership that gives a principal access.
type Holding struct {
	*Membership
	// Group is the group that is the member; its ID is empty for the principal's own membership.
	Group relation.Group
	// SubjectID is the principal that has the access.
	SubjectID urn.ID
}

// heldBy returns the membership of a group as held by one of its members. It expires with the member's place in the group.
func (s *Subject) heldBy(m *Membership, g relation.Group) Holding {
	if g.Until != 0 && (m.ExpiresAt == 0 || g.Until < m.ExpiresAt) {
		m = new(*m)
		m.ExpiresAt = g.Until
	}
	return Holding{m, g, s.ID}
}

// Held returns the memberships of the subject in the scopes, like the function Held. They are
// ordered by member, then like the scopes.
func (s *Subject) Held(v state.View, scopes ...urn.ID) []Holding {
	return slices.Collect(s.held(v, scopes...))
}

// held is Held for callers that can stop early.
func (s *Subject) held(v state.View, scopes ...urn.ID) iter.Seq[Holding] {
	return func(yield func(Holding) bool) {
		for _, scope := range scopes {
			for _, m := range Held(v, scope, s.ID) {
				if !yield(Holding{Membership: m, SubjectID: s.ID}) {
					return
				}
			}
		}
		for _, m := range s.heldByGroups(v, scopes) {
			if !yield(s.heldBy(m.Membership, s.Groups[m.group])) {
				return
			}
		}
	}
}

// heldByGroups returns the part of Held that the groups of the subject have.
func (s *Subject) heldByGroups(v state.View, scopes []urn.ID) (found []groupMembership) {
	if s.index == nil {
		return nil
	}
	for _, scope := range scopes {
		in := s.index.in(v, scope)
		state.Charge(v, len(in)*holdingWork)
		found = append(found, in...)
	}
	slices.SortStableFunc(found, func(a, b groupMembership) int { return a.group - b.group })
	return found
}

// EachHeld calls fn with the memberships of the subject, like the function EachHeld.
func (s *Subject) EachHeld(v state.View, fn func(h Holding) bool) {
	more := true
	EachHeld(v, s.ID, func(m *Membership) bool {
		more = fn(Holding{Membership: m, SubjectID: s.ID})
		return more
	})
	for i := 0; i < len(s.Groups) && more; i++ {
		if len(s.index.scopes[i]) == 0 {
			continue
		}
		EachHeld(v, s.Groups[i].ID, func(m *Membership) bool {
			more = !m.Extends || fn(s.heldBy(m, s.Groups[i]))
			return more
		})
	}
}

// EachOrg calls fn with the organizations that the subject is an active member of, and its role by
// each membership, until fn returns false. It does not check the state of the organizations. Own
// memberships come first, in order of creation.
func (s *Subject) EachOrg(v state.View, at state.Time, fn func(org *Header, role Role) bool) {
	s.eachOrg(v, at, true, fn)
}

// EachJoinedOrg is EachOrg for accepted memberships. It does not read offers.
func (s *Subject) EachJoinedOrg(v state.View, at state.Time, fn func(org *Header, role Role) bool) {
	s.eachOrg(v, at, consent.TrustsAll(v), fn)
}

func (s *Subject) eachOrg(v state.View, at state.Time, offers bool, fn func(org *Header, role Role) bool) {
	more := true
	var work state.Leftovers
	for i := -1; i < len(s.Groups) && more; i++ {
		h := Holding{SubjectID: s.ID}
		if i >= 0 {
			h.Group = s.Groups[i]
		}
		visit := func(m *Membership) bool {
			work.Charge(v, state.RecordWork)
			h.Membership = m
			if m.Status != StatusActive || i >= 0 && (!m.Extends || !h.Group.Lasts(at)) {
				return true
			}
			if org, ok := Find(v, m.ScopeID); ok && m.EffectiveIn(v, org, at).Status == StatusActive && !h.Barred(v, at) {
				more = fn(org, m.Role)
			}
			return more
		}
		member := cmp.Or(h.Group.ID, s.ID)
		if offers {
			work.Charge(v, state.RecordWork)
			InOrgs(v, member, "")(visit)
		} else if !h.Group.Offered {
			work.Charge(v, state.RecordWork)
			byPrincipal.Open(v, state.After("", key.MembershipPrincipal, string(member))).Each(visit)
		}
	}
}

// shown returns the membership as held by the subject, with its effective state.
func (h *Holding) shown(v state.View, scope *Header, at state.Time) Membership {
	m := h.EffectiveIn(v, scope, at).Shown(v, at)
	if m.Status == StatusActive && h.Barred(v, at) {
		m.Status = StatusSuspended
	}
	if h.Group.ID != "" {
		m.PrincipalID, m.GroupID, m.Accepted = h.SubjectID, h.Group.ID, consent.Shown(v, h.IsAccepted(v, at))
	}
	return m
}

// inScope returns the memberships of the subject in a scope or organization that are in effect.
func (s *Subject) inScope(v state.View, scope *Header, at state.Time) []Holding {
	held := s.active(v, scope, at)
	if len(held) > 0 && held[0].Barred(v, at) {
		return nil
	}
	return held
}

// active is inScope, also for a subject that is barred.
func (s *Subject) active(v state.View, scope *Header, at state.Time) []Holding {
	var held []Holding
	for _, h := range s.Held(v, scope.ID) {
		if m := h.EffectiveIn(v, scope, at); m.Status == StatusActive {
			held = append(held, Holding{&m, h.Group, s.ID})
		}
	}
	return held
}

// IsMemberOf reports whether a principal has a membership in effect in a scope, directly or by a group.
func IsMemberOf(v state.View, scope, principal urn.ID, at state.Time) bool {
	h, ok := Find(v, scope)
	subject := SubjectOf(v, principal)
	return ok && h.Shares() && len(subject.inScope(v, h, at)) > 0
}

// checkGroupRole returns an error if the role is owner and the principal is a group.
func checkGroupRole(v state.View, role Role, principal urn.ID) *fault.Fault {
	if role != Owner || !feature.Groups.Enabled(v) || !relation.IsGroup(v, principal) {
		return nil
	}
	detail := "a group cannot be an owner; give it another role, or make one of its members an owner"
	return fault.New(fault.InvalidRole, "%s", detail).At(fault.Item{Pointer: "/role", Code: string(fault.InvalidRole), Detail: detail})
}

// extends reports whether a new membership extends to the members of its principal.
func extends(v state.View, role Role, principal urn.ID) bool {
	return role != Owner && feature.Groups.Enabled(v) && relation.IsGroup(v, principal)
}

// extendsInOrg is extends for a role in an organization. The members of its own teams belong to it anyway, and must not become
// guests as well.
func extendsInOrg(v state.View, role Role, principal urn.ID) bool {
	return extends(v, role, principal) && (role != Guest || identity.OrgOf(v, principal) == "")
}

// GivesAccess reports whether a group has a membership that extends to its members.
func GivesAccess(v state.View, group urn.ID) bool {
	return state.Any(memberships.Open(v, state.Range{Prefix: state.Key(key.Membership, string(group))}).Each, func(m *Membership) bool {
		state.Charge(v, state.RecordWork)
		return m.Extends && m.Status != StatusRevoked
	})
}

// GroupsIn returns the groups by which a principal is an active member of a scope.
func GroupsIn(v state.View, scope, principal urn.ID, at state.Time) []urn.ID {
	h, ok := Find(v, scope)
	if !ok {
		return nil
	}
	var groups []urn.ID
	s := SubjectOf(v, principal)
	for _, m := range s.active(v, h, at) {
		if m.Group.ID != "" {
			groups = append(groups, m.Group.ID)
		}
	}
	return slices.Compact(groups)
}

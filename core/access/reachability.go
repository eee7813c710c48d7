package access

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Values of op.Reason.Cut: why a path grants a lower level, or none.
const (
	cutRole       = "role"
	cutFrozen     = "frozen"
	cutInherited  = "inherited"
	cutRule       = "rule"
	cutRevoked    = "revoked"
	cutExpired    = "expired"
	cutArchived   = "archived"
	cutSuspended  = "suspended"
	cutOutside    = "not in the organization"
	cutTombstoned = "tombstoned"
	cutOwner      = "owner cannot share"
	cutLease      = "lease ended"
	cutRouting    = "routing not allowed"
)

// reachability contains all scopes that the memberships of a principal reach at a time, directly or
// through the hierarchy.
type reachability struct {
	view state.View
	at   state.Time
	// closed includes memberships without effect, for explanations.
	closed   bool
	reached  []reachedScope
	position map[urn.ID]int
	scopes   map[urn.ID]*tenancy.Header
	// stay is the active membership in an organization that was read last.
	stay *tenancy.Membership
	// barred is the result of tenancy.BarredBy for barredOrg and barredID.
	barred              string
	barredOrg, barredID urn.ID
}

// reachedScope is a scope that the principal's memberships reach.
type reachedScope struct {
	scope urn.ID
	paths []membershipPath
}

// membershipPath is one membership that reaches a scope. It grants at most maxLevel; limitReason is
// the reason for the maximum. If deniedReason is set, it is the reason why the membership grants
// nothing.
type membershipPath struct {
	tenancy.Holding
	maxLevel     op.Level
	limitReason  string
	inherited    bool
	deniedReason string
}

func reachableScopes(v state.View, at state.Time, closed bool, held []tenancy.Holding) *reachability {
	s := &reachability{
		view: v, at: at, closed: closed,
		reached: make([]reachedScope, 0, len(held)), position: make(map[urn.ID]int, len(held)), scopes: make(map[urn.ID]*tenancy.Header, len(held)),
	}
	for _, m := range held {
		s.addMembership(m)
	}
	return s
}

// directPath returns the path of a membership to its own scope, and the chain of that scope. The
// chain is empty if the membership does not count.
func (s *reachability) directPath(m tenancy.Holding) (d membershipPath, chain []*tenancy.Header) {
	reason := endedReason(m.Membership, s.at)
	if reason != "" && !s.closed {
		return d, nil
	}
	if chain = s.chain(m.ScopeID); len(chain) == 0 {
		return d, nil
	}
	if reason == "" {
		reason = s.ineffectiveReason(&m, chain)
	}
	d = membershipPath{Holding: m, maxLevel: m.Role.Cap(), limitReason: cutRole, deniedReason: reason}
	if d.maxLevel < op.Read && d.deniedReason == "" {
		d.deniedReason = cutRole
	}
	if d.deniedReason != "" && !s.closed {
		return d, nil
	}
	if chain[0].Frozen && d.maxLevel > op.Read {
		d.maxLevel, d.limitReason = op.Read, cutFrozen
	}
	return d, chain
}

// addMembership adds the scopes that one membership reaches.
func (s *reachability) addMembership(m tenancy.Holding) {
	d, chain := s.directPath(m)
	if len(chain) == 0 {
		return
	}
	s.addPath(m.ScopeID, d)
	if !chain[0].Inherits() {
		return // every member of an organization can create an environment, and add guests to it
	}
	d.maxLevel, d.limitReason, d.inherited = min(d.maxLevel, op.Read), cutInherited, true
	for _, above := range chain[1:] {
		if !above.Shares() {
			if !s.closed {
				return
			}
			d.deniedReason = cutArchived
		}
		s.addPath(above.ID, d)
	}
}

// chain returns a scope and all scopes above it, nearest first.
func (s *reachability) chain(id urn.ID) []*tenancy.Header {
	chain := make([]*tenancy.Header, 0, 2)
	for id != "" {
		tenancy.CheckDepth(id, len(chain))
		h, known := s.scopes[id]
		if !known {
			state.Charge(s.view, state.RecordWork/2)
			var ok bool
			if h, ok = tenancy.Find(s.view, id); !ok {
				return nil
			}
			s.scopes[id] = h
		}
		chain = append(chain, h)
		id = h.ParentID
	}
	return chain
}

// endedReason returns the reason why a membership is not live, or "".
func endedReason(m *tenancy.Membership, at state.Time) string {
	switch {
	case m.Live(at):
		return ""
	case m.Status == tenancy.StatusActive:
		return cutExpired
	}
	return m.Status
}

// ineffectiveReason returns the reason why a live membership has no effect in its scope: the scope
// is archived or suspended, or the principal is not a member of the organization above it.
func (s *reachability) ineffectiveReason(m *tenancy.Holding, chain []*tenancy.Header) string {
	switch home := chain[0]; {
	case home.Archived:
		return cutArchived
	case home.Suspended:
		return cutSuspended
	}
	return s.endedInOrg(m, chain[0], chain[len(chain)-1])
}

// endedInOrg returns the reason why a live membership has no effect in its organization: it ended
// together with the member, or the principal has left the organization or is barred from it.
func (s *reachability) endedInOrg(m *tenancy.Holding, home, root *tenancy.Header) string {
	own := m.Membership // the membership in the organization
	switch {
	case home.Kind == tenancy.KindOrg:
		if !home.Archived && m.EffectiveIn(s.view, home, s.at).Status == tenancy.StatusRevoked {
			return cutRevoked
		}
	case root.Kind != tenancy.KindOrg:
		return ""
	case !s.inStay(m.Membership, root):
		return cutOutside
	default:
		own = s.stay
	}
	if own != nil && own.PrincipalID == m.SubjectID && own.ScopeID == root.ID && !own.MayBar(s.view, s.at) {
		return ""
	}
	if s.barredOrg != root.ID || s.barredID != m.SubjectID {
		s.barred, s.barredOrg, s.barredID = tenancy.BarredBy(s.view, root, m.SubjectID, s.at), root.ID, m.SubjectID
	}
	return s.barred
}

// inStay is Membership.InStay. It reads the stay once for consecutive memberships of one member.
func (s *reachability) inStay(m *tenancy.Membership, org *tenancy.Header) bool {
	if s.stay == nil || s.stay.ScopeID != org.ID || s.stay.PrincipalID != m.PrincipalID {
		stay, ok := tenancy.Stay(s.view, org, m.PrincipalID, s.at)
		if !ok {
			return m.InStay(s.view, org, s.at)
		}
		s.stay = stay
	}
	return !m.Precedes(s.stay) || m.InStay(s.view, org, s.at)
}

func (s *reachability) addPath(scope urn.ID, d membershipPath) {
	state.Charge(s.view, 4*state.StepWork)
	i, known := s.position[scope]
	if !known {
		i = len(s.reached)
		s.position[scope] = i
		s.reached = append(s.reached, reachedScope{scope: scope})
	}
	s.reached[i].paths = append(s.reached[i].paths, d)
}

package live

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// The holders of an object are the principals, scopes and objects through which anyone can read it. A caller that
// stands for none of them cannot, whatever rules, roles and expiries there are. A new source of access must be added to
// both sides here.

// maxGrants is the number of shares or tuples of one object that are read.
const maxGrants = 256

// holders are the holders of an object.
type holders struct {
	tokens tokens
	// bits has the tokens of a changedObject.
	bits bitset
	// scopes are the scopes among them, and objects the parent and the target from which it has its access.
	scopes, objects []urn.ID
}

// add adds the holders of an object in a state.
func (s *holders) add(v state.View, h *objects.Header) {
	s.tokens = append(s.tokens, anyObject)
	s.tokens.add(h.OwnerID)
	s.addScope(v, h.HomeID)

	if parent, ok := objects.Find(v, h.ParentID); ok {
		s.objects = append(s.objects, parent.ID)
		h = parent
	}

	s.addGrants(v, h)

	if target, ok := grants.Target(v, h); ok { // a target inherits nothing itself
		s.objects = append(s.objects, target.ID)
		s.tokens.add(target.OwnerID)
		s.addGrants(v, target)
	}
}

// addGrants adds the receivers of the shares, tuples and grants of an object.
func (s *holders) addGrants(v state.View, h *objects.Header) {
	shares := state.Take(tenancy.SharesAfter(v, h.ID, ""), maxGrants)
	for _, share := range shares {
		if share.Live() {
			s.addScope(v, share.ScopeID)
		}
	}

	tuples := state.Take(tuple.Granting(v, h.ID, ""), maxGrants)
	for _, t := range tuples {
		s.tokens.add(t.SubjectID)
	}

	if len(shares) == maxGrants || len(tuples) == maxGrants {
		s.tokens = append(s.tokens, everyone)
	}

	for held := range grants.Of(v, h) {
		for _, to := range held.Receivers {
			if held.IsToScope() {
				s.addScope(v, to.ID)
			} else {
				s.tokens.add(to.ID)
			}
		}
	}
}

func (s *holders) addScope(v state.View, id urn.ID) {
	scope, ok := tenancy.Find(v, id)
	if !ok || slices.Contains(s.scopes, scope.ID) {
		return
	}

	s.scopes = append(s.scopes, scope.ID)
	s.tokens = append(s.tokens, tokenOf(id), anyScope)
	if scope.IsPublic() {
		s.tokens = append(s.tokens, anyPublic)
	}
}

// reach has the holders for which a caller stands.
type reach struct {
	holders tokens
	// principals are the caller, its agent and its groups. scopes have its memberships, or are above these.
	principals, scopes []urn.ID
	// incomplete reports that it has further scopes, or is a connector, which reads the objects of another's scope.
	incomplete bool
}

// reachOf returns the reach of the caller, with up to about limit scopes.
func reachOf(v *op.View, limit int) *reach {
	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	r := &reach{holders: tokens{everyone}, principals: []urn.ID{v.Caller.ID, v.Caller.AgentOf(v.Caller.ID)}}
	for i := range subject.Groups {
		r.principals = append(r.principals, subject.Groups[i].ID)
	}

	r.holders.add(r.principals...)

	known := map[urn.ID]bool{}
	subject.EachHeld(v.Now, func(m tenancy.Holding) bool {
		for scope := range tenancy.Lineage(v.Now, m.ScopeID) {
			if known[scope.ID] {
				break
			}

			known[scope.ID] = true
			r.scopes = append(r.scopes, scope.ID)
			r.holders.add(scope.ID, scope.SourceID)
		}

		r.incomplete = len(r.scopes) > limit

		return !r.incomplete
	})

	if p, ok := identity.Find(v.Now, v.Caller.ID); ok && p.IsConnector() {
		r.incomplete = true
	}

	if r.incomplete {
		r.holders = append(r.holders, anyObject)
	}

	r.holders = r.holders.sorted()

	return r
}

// inScope returns the holders of the objects that the caller can read in one scope.
func (r *reach) inScope(v *op.View, id urn.ID) tokens {
	all := tokens{everyone}
	if scope, ok := tenancy.Find(v.Now, id); ok && (r.incomplete || r.holders.hasID(id) || scope.IsPublic()) {
		all.add(id, scope.SourceID)
	}

	return all
}

// subjects returns the principals and scopes whose change can change the access of the caller.
func (r *reach) subjects(v *op.View) tokens {
	all := tokens{everyone}
	all.add(r.principals...)
	all.add(r.scopes...)
	all.add(v.Environment(), v.OrgID())

	for _, group := range relation.PastGroups(v.Now, v.Caller.ID) { // a suspended one can return
		all.add(group.ID)
	}

	var tuples []*tuple.Row
	for _, id := range r.principals {
		tuples = append(tuples, state.Take(tuple.OfSubject(v.Now, id), maxGrants-len(tuples))...)
	}

	for _, t := range tuples { // they count in any organization
		all.add(state.OrZero(objects.Find(v.Now, t.ObjectID)).OrgID)
	}

	if r.incomplete || len(tuples) == maxGrants {
		all = append(all, anyScope)
	}

	return all.sorted()
}

// addLineage adds a scope and the scopes above it.
func (s *tokens) addLineage(v state.View, id urn.ID) {
	s.add(id)
	for scope := range tenancy.Lineage(v, id) {
		s.add(scope.ID)
	}
}

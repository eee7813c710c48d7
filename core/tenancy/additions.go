package tenancy

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var (
	_ = op.Declare(Ops, op.Additions{Entity: op.EntityScope, Reason: relation.MembersOfOthers, Find: unlessEnvironment(HasMembersOfOthers)})
	_ = op.Declare(Ops, op.Additions{Entity: op.EntityScope, Reason: objects.ObjectsOfOthers, Find: unlessEnvironment(HasObjectsOfOthers)})
)

var endsWithPrincipal = fault.Reason("membership-follows-principal", "the membership was made with the team or service account, and ends with it")

// madeWithPrincipal reports whether a membership joins a new team or service account to its own organization. It must stay
// if the additions of others keep the principal.
func madeWithPrincipal(tx *op.Tx, m *Membership, past state.View) bool {
	if !feature.RollbackAdditions.Enabled(tx) || identity.OrgOf(tx, m.PrincipalID) != m.ScopeID {
		return false
	}
	_, existed := identity.Find(past, m.PrincipalID)
	return !existed
}

// unlessEnvironment skips the scope of an environment, which a rollback ends only through the environment.
func unlessEnvironment(find func(*op.AdditionSearch, urn.ID) bool) func(*op.AdditionSearch, urn.ID) bool {
	return func(s *op.AdditionSearch, scope urn.ID) bool { return !IsEnvironment(s.Tx, scope) && find(s, scope) }
}

// HasMembersOfOthers reports whether another principal has added a member to a scope, an organization or an environment.
func HasMembersOfOthers(s *op.AdditionSearch, scope urn.ID) bool {
	h, _ := Find(s.Tx, scope)
	return op.AnyAddition(s, byScope.Under(s.Tx, scope), func(m *Membership) bool {
		if cmp.Or(m.GrantedByActor, m.GrantedBy) == s.Creator || m.PrincipalID == h.OwnerID || m.EffectiveIn(s.Tx, h, s.Time()).Status == StatusRevoked {
			return false
		}
		was, existed := FindMembership(s.Before, m.ID)
		return !existed || was.Status == StatusRevoked
	})
}

// HasObjectsOfOthers reports whether another principal has shared an object into a scope, or has added or changed one that belongs
// to the organization or the environment of the scope.
func HasObjectsOfOthers(s *op.AdditionSearch, scope urn.ID) bool {
	if hasSharesOfOthers(s, scope) {
		return true
	}
	switch h, _ := Find(s.Tx, scope); h.Kind {
	case KindEnvironment:
		return objects.OwnsWorkOfOthers(s, scope, "")
	case KindOrg:
		return hasOrgObjectsOfOthers(s, scope)
	}
	return false
}

func hasSharesOfOthers(s *op.AdditionSearch, scope urn.ID) bool {
	return op.AnyAddition(s, byType.Under(s.Tx, scope), func(p *Projection) bool {
		if cmp.Or(p.ProjectedByActor, p.ProjectedBy) == s.Creator {
			return false
		}
		was, existed := Projected(s.Before, scope, p.ObjectID)
		object, ok := objects.Find(s.Tx, p.ObjectID)
		return ok && object.Remains(s) && (!existed || !was.Live())
	})
}

// hasOrgObjectsOfOthers searches the objects of all present and former members. The index of objects begins with the owner, so a
// search by organization would pass every owner in the cluster.
func hasOrgObjectsOfOthers(s *op.AdditionSearch, org urn.ID) bool {
	searched := map[urn.ID]bool{"": true}
	search := func(owner urn.ID) bool {
		if searched[owner] {
			return false
		}
		searched[owner] = true
		return objects.OwnsWorkOfOthers(s, owner, org)
	}
	return op.AnyAddition(s, byScope.Under(s.Tx, org), func(m *Membership) bool {
		if search(m.PrincipalID) {
			return true
		}
		if !m.Extends {
			return false
		}
		for _, member := range relation.PastMembers(s.Tx, m.PrincipalID, nil) {
			state.Charge(s.Tx, state.RecordWork)
			if s.Exhausted() || search(member) {
				return true
			}
		}
		return false
	})
}

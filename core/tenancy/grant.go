package tenancy

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// An active membership also counts as the relationship (member, role, scope). The relationship
// is not stored separately; these indexes find it.

// byTuple finds a membership by the ID of its relationship.
var byTuple = state.IndexOn(key.MembershipTuple, func(m *Membership) []any { return state.If(m.TupleID != "", m.TupleID) })

// byTupleSubject and byTupleObject list the relationships of a member and of a scope in order
// of creation.
var byTupleSubject = state.IndexOn(key.MembershipTupleSubject, func(m *Membership) []any { return state.If(m.TupleID != "", string(m.PrincipalID), m.TupleID) })

var byTupleObject = state.IndexOn(key.MembershipTupleObject, func(m *Membership) []any { return state.If(m.TupleID != "", m.ScopeID, m.TupleID) })

// FindGrant returns the membership behind a relationship.
func FindGrant(v state.View, tuple urn.ID) (*Membership, bool) {
	if _, ok := tuple.Bytes(); !ok {
		return nil, false
	}
	return state.First(byTuple.Under(v, tuple))
}

// GrantsTo returns the active memberships of a principal in the order of their relationships,
// after a given one. Use Effective to check whether each is in effect.
func GrantsTo(v state.View, principal, after urn.ID) *state.Rows[Membership] {
	return byTupleSubject.Open(v, state.After(after, key.MembershipTupleSubject, string(principal)))
}

// GrantsOn returns the active memberships of a scope in the order of their relationships, after
// a given one. Use Effective to check whether each is in effect.
func GrantsOn(v state.View, scope, after urn.ID) *state.Rows[Membership] {
	return byTupleObject.Open(v, state.After(after, key.MembershipTupleObject, scope))
}

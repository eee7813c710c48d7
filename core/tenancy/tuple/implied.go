package tuple

import (
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// impliedKey returns the relationship that a membership stands for.
func impliedKey(m *tenancy.Membership) Key { return Key{m.PrincipalID, string(m.Role), m.ScopeID} }

// implied returns the representation of that relationship. For the founder of an organization,
// the creator is the founder.
func implied(v state.View, m *tenancy.Membership, at state.Time) Tuple {
	r := Row{ID: m.TupleID, SubjectID: m.PrincipalID, Relation: string(m.Role), ObjectID: m.ScopeID, CreatedAt: m.TupleAt, CreatedBy: cmp.Or(m.GrantedBy, m.PrincipalID), Stay: m.ID}
	t := r.Shown()
	t.CreatedByActor, t.Accepted = m.GrantedByActor, consent.Shown(v, m.IsAccepted(v, at))
	return t
}

// findImplied returns the relationship that follows from a membership of the subject or of one of
// its groups, if there is one.
func findImplied(v state.View, k Key, at state.Time) (tuple urn.ID, ok bool) {
	if !isPrincipal(k.Subject) {
		return "", false
	}
	s := tenancy.SubjectOf(v, k.Subject)
	for _, m := range s.Held(v, k.Object) {
		if m.TupleID != "" && string(m.Role) == k.Relation && inEffectFor(v, &m, at) {
			return m.TupleID, true
		}
	}
	return "", false
}

// Holds returns the relationship for a key if it is in effect at a time, or the relationship of one of the
// subject's groups. It does not apply relationship rules.
func Holds(v state.View, k Key, at state.Time) (tuple urn.ID, ok bool) {
	if k.managed() {
		return findImplied(v, k, at)
	}
	if r, ok := stored(v, k); ok && r.InForce(v, at) {
		return r.ID, true
	}
	return findExtended(v, k, at)
}

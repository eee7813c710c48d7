package tenancy

import (
	"iter"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// All returns all scopes of the cluster in order of creation, after a given one.
func All(v state.View, after urn.ID) iter.Seq[*Header] {
	return headers.After(v, after)
}

// In returns all memberships of a scope, including ended ones, in the order in which they were
// first granted.
func In(v state.View, scope urn.ID) iter.Seq[*Membership] {
	return MembersAfter(v, scope, "")
}

// MembersAfter returns the same as In, after a given membership.
func MembersAfter(v state.View, scope, after urn.ID) iter.Seq[*Membership] {
	return byScope.After(v, after, scope)
}

// AllMemberships returns the memberships of all scopes, including ended ones, in order of creation, after a given one.
func AllMemberships(v state.View, after urn.ID) iter.Seq[*Membership] {
	return byMembership.After(v, after)
}

// InOrgs returns all memberships of a principal in organizations, including ended ones, in
// order of creation, after a given one.
func InOrgs(v state.View, principal, after urn.ID) iter.Seq[*Membership] {
	// Requests for objects can call this, and state.Merge allocates more.
	return func(yield func(*Membership) bool) {
		a := byPrincipal.Open(v, state.After(after, key.MembershipPrincipal, string(principal)))
		defer a.Close()
		b := byOrgOffer.Open(v, state.After(after, key.MembershipOrgOffered, string(principal)))
		defer b.Close()
		for hasA, hasB := a.Next(), b.Next(); hasA || hasB; hasA = a.Next() {
			if !hasA || hasB && b.Row().ID < a.Row().ID {
				a, b, hasB = b, a, hasA
			}
			if !yield(a.Row()) {
				return
			}
		}
	}
}

// orgIDsKey is the question of OrgIDs.
type orgIDsKey struct {
	principal urn.ID
	offers    bool
}

// OrgIDs returns the sorted IDs of the organizations in which a principal has or had a membership that it accepted, and with offers
// also the others. Calls share the result and must not change it.
func OrgIDs(v state.View, principal urn.ID, offers bool) []urn.ID {
	return state.OncePerCommand(v, orgIDsKey{principal, offers}, func(v state.View) (ids []urn.ID) {
		all := byPrincipal.Under(v, string(principal))
		if offers {
			all = InOrgs(v, principal, "")
		}
		for m := range state.ChargeLeftovers(v, all) {
			ids = append(ids, m.ScopeID)
		}
		return slicesx.SortUnique(ids)
	})
}

// Owners returns the memberships of a scope's owners that were not revoked.
func Owners(v state.View, scope urn.ID) iter.Seq[*Membership] {
	return byOwner.Under(v, scope)
}

// maxEnded is the number of ended memberships of one organization that are scanned before
// seeking to the newest one.
const maxEnded = 4

// EachHeld calls fn with the memberships that Held returns for each scope of a principal,
// ordered by scope, until fn returns false.
func EachHeld(v state.View, principal urn.ID, fn func(m *Membership) bool) {
	rows := Of(v, principal)
	defer func() { rows.Close() }()
	var last *Membership // the newest one so far in an organization
	for ended := 0; rows.Next(); {
		state.Charge(v, state.RecordWork)
		m := rows.Row()
		switch {
		case last == nil || last.ScopeID != m.ScopeID:
			if last != nil && !fn(last) {
				return
			}
			last, ended = nil, 0
		case ended == maxEnded:
			rows.Close()
			m = Held(v, m.ScopeID, principal)[0]
			rows = memberships.Open(v, state.Range{
				Prefix: state.Key(key.Membership, string(principal)), After: state.Key(key.Membership, string(principal), m.ScopeID, m.ID),
			})
		default:
			ended++
		}
		if m.Root != "" {
			last = m
		} else if !fn(m) {
			return
		}
	}
	if last != nil {
		fn(last)
	}
}

package tenancy

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The memberships of a subject in a set of scopes can be found from either side, and either side can
// be large. The sizes are not stored, so the functions here read the keys of both up to a growing
// limit, and continue with the side that ends first.

const (
	// FewScopes is the number of scopes up to which it is cheap to read all of a member.
	FewScopes = 32
	// firstLimit is the number of keys of the first attempt, limitGrowth the factor for the next.
	firstLimit  = 8
	limitGrowth = 4
)

// scopeKey is the ID of a scope as keys contain it, without the prefix.
type scopeKey [16]byte

func keyOf(scope urn.ID) scopeKey {
	k, _ := scope.Bytes()
	return k
}

// id returns an ID for lookups by key. It has the prefix of plain scopes, also for an organization.
func (k scopeKey) id() urn.ID { return urn.FromBytes(urn.PrefixScope, k) }

// SameScope reports whether two IDs of scopes are equal except for their prefixes.
func SameScope(a, b urn.ID) bool { return a == b || keyOf(a) == keyOf(b) }

// sortedIDs returns the IDs in the order of the keys, without duplicates.
func sortedIDs(keys []scopeKey) []urn.ID {
	keys = slices.Clone(keys)
	slices.SortFunc(keys, func(a, b scopeKey) int { return bytes.Compare(a[:], b[:]) })
	return slicesx.Map(slices.Compact(keys), scopeKey.id)
}

// Reaching returns the memberships of the subject in the given scopes and in those below, in the
// order of EachHeld. The result can contain other memberships too. The prefixes of the IDs are
// ignored. cost is the approximate number of lookups.
//
// If enough is not nil, Reaching can call it with a part of the result, and returns that part if it
// is accepted. Each part contains all memberships in the given scopes themselves.
func (s *Subject) Reaching(v state.View, scopes iter.Seq[urn.ID], enough func(held []Holding) bool) (held []Holding, cost int) {
	for limit := firstLimit; ; limit *= limitGrowth {
		var roots []scopeKey
		for id := range scopes {
			if roots = append(roots, keyOf(id)); len(roots) > limit {
				break
			}
		}
		accepted := func(part []scopeKey) bool {
			if enough == nil || len(roots) > limit {
				return false
			}
			held, cost = s.Held(v, sortedIDs(part)...), cost+len(part)
			return enough(held)
		}
		if accepted(roots) {
			return held, cost
		}
		tree := withDescendants(v, roots, limit)
		if cost += len(tree); len(tree) <= limit {
			return s.Held(v, sortedIDs(tree)...), cost
		}
		if accepted(tree) {
			return held, cost
		}
		if !s.InMoreThan(v, limit*limitGrowth) { // a scan of rows is cheaper than lookups
			held = s.AllHeld(v)
			if cost += len(held); len(roots) <= limit {
				held = below(held, roots)
			}
			return held, cost
		}
	}
}

// below returns the memberships in the scopes and in those below them.
func below(held []Holding, scopes []scopeKey) []Holding {
	set := make(map[scopeKey]bool, len(scopes))
	for _, k := range scopes {
		set[k] = true
	}
	in := func(scope urn.ID) bool { return set[keyOf(scope)] }
	return slices.DeleteFunc(held, func(m Holding) bool { return !in(m.ScopeID) && !slices.ContainsFunc(m.Above, in) })
}

// withDescendants appends the scopes below the given ones, until there are more than limit.
func withDescendants(v state.View, scopes []scopeKey, limit int) []scopeKey {
	for i := 0; i < len(scopes) && len(scopes) <= limit; i++ {
		rows := Below(v, scopes[i].id(), "")
		for len(scopes) <= limit && rows.Next() {
			k := rows.Key()
			scopes = append(scopes, scopeKey(k[len(k)-16:]))
		}
		rows.Close()
	}
	return scopes
}

// AllHeld returns the memberships of EachHeld.
func (s *Subject) AllHeld(v state.View) (held []Holding) {
	s.EachHeld(v, func(h Holding) bool {
		held = append(held, h)
		return true
	})
	return held
}

// InMoreThan reports whether the principal and its groups together have memberships in more than n
// scopes, including ended ones.
func (s *Subject) InMoreThan(v state.View, n int) bool { return len(s.scopesUpTo(v, n)) > n }

// FewerScopes returns the scopes of the subject that is in fewer of them, as input for Subject.Held.
func FewerScopes(v state.View, a, b *Subject) []urn.ID {
	for limit := FewScopes; ; limit *= limitGrowth {
		for _, s := range [...]*Subject{a, b} {
			if scopes := s.scopesUpTo(v, limit); len(scopes) <= limit {
				return sortedIDs(scopes)
			}
		}
	}
}

// scopesUpTo is scopesOf for the principal and its groups.
func (s *Subject) scopesUpTo(v state.View, limit int) []scopeKey {
	all := scopesOf(v, s.ID, limit)
	for i := 0; i < len(s.Groups) && len(all) <= limit; i++ {
		scopes, left := s.scopes[i], limit-len(all)
		if len(scopes) > FewScopes && len(scopes) <= left {
			scopes = scopesOf(v, s.Groups[i].ID, left)
		}
		all = append(all, scopes...)
	}
	return all
}

// scopesOf returns the scopes in which a principal has memberships, including ended ones, until
// there are more than limit. It reads keys only.
func scopesOf(v state.View, principal urn.ID, limit int) (scopes []scopeKey) {
	r := state.Range{Prefix: state.Key(key.Membership, string(principal))}
	rows := memberships.Open(v, r)
	for repeated := 0; len(scopes) <= limit && rows.Next(); repeated++ {
		k := rows.Key()[:len(r.Prefix)+16]
		if scope := scopeKey(k[len(r.Prefix):]); len(scopes) == 0 || scopes[len(scopes)-1] != scope {
			scopes, repeated = append(scopes, scope), 0
		} else if repeated > maxEnded {
			rows.Close()
			_, r.After = key.Prefix(k)
			rows = memberships.Open(v, r)
		}
	}
	rows.Close()
	return scopes
}

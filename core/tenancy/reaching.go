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
	// keyWork is the price of a key in a scan that decodes no rows.
	keyWork = state.RecordWork / 4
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
// ignored. Calls share the result and must not change it. cost is the approximate number of lookups.
//
// If enough is not nil, Reaching can call it with a part of the result, and returns that part if it
// is accepted. Each part contains all memberships in the given scopes themselves.
func (s *Subject) Reaching(v state.View, scopes iter.Seq[urn.ID], enough func(held []Holding) bool) (held []Holding, cost int) {
	for limit := firstLimit; ; limit *= limitGrowth {
		var roots []scopeKey
		for id := range scopes {
			roots = append(roots, keyOf(id))
			if len(roots) > limit {
				break
			}
		}
		state.Charge(v, keysWork(len(roots)))
		offersParts := enough != nil && len(roots) <= limit
		if offersParts {
			held, cost = s.Held(v, sortedIDs(roots)...), cost+len(roots)
			if enough(held) {
				return held, cost
			}
		}
		tree := s.inTree(v, roots, limit, offersParts)
		cost += tree.size
		if tree.size <= limit {
			return tree.held, cost
		}
		if offersParts {
			cost += tree.size
			if enough(tree.held) {
				return tree.held, cost
			}
		}
		if !s.InMoreThan(v, limit*limitGrowth) { // a scan of rows is cheaper than lookups
			held = state.OncePerCommand(v, allHeldKey(s.key()), s.AllHeld)
			cost += len(held)
			if len(roots) <= limit {
				held = s.heldBelow(v, held, roots)
			}
			return held, cost
		}
	}
}

// keysWork returns the price of a scan of n keys.
func keysWork(n int) int { return state.RecordWork + n*keyWork }

// subjectKey identifies a Subject within a command.
type subjectKey struct {
	id    urn.ID
	index *groupScopes
}

func (s *Subject) key() subjectKey { return subjectKey{s.ID, s.index} }

// The questions that a command asks once about a subject. Offered memberships can make a search in a large tree necessary, so the
// objects of a batch share it.
type (
	allHeldKey subjectKey
	scopesKey  struct {
		subject subjectKey
		limit   int
	}
	acceptedKey struct {
		subject subjectKey
		at      state.Time
	}
	belowKey struct {
		subject subjectKey
		roots   string
	}
	treeKey struct {
		subject subjectKey
		roots   string
		limit   int
		partial bool
	}
)

// heldInTree has the number of scopes that withDescendants returns, and the memberships in them.
type heldInTree struct {
	size int
	held []Holding
}

// inTree searches some scopes and those below them. Beyond limit, it returns memberships only if partial is set.
func (s *Subject) inTree(v state.View, roots []scopeKey, limit int, partial bool) heldInTree {
	if len(roots) > limit || len(roots) == 0 {
		return heldInTree{size: len(roots)}
	}
	return state.OncePerCommand(v, treeKey{s.key(), joinKeys(roots), limit, partial}, func(v state.View) heldInTree {
		tree := withDescendants(v, roots, limit)
		found := heldInTree{size: len(tree)}
		if partial || len(tree) <= limit {
			found.held = s.Held(v, sortedIDs(tree)...)
		}
		return found
	})
}

// heldBelow is below for all memberships of the subject.
func (s *Subject) heldBelow(v state.View, all []Holding, roots []scopeKey) []Holding {
	if !state.InCommand(v) {
		return below(all, roots)
	}
	return state.OncePerCommand(v, belowKey{s.key(), joinKeys(roots)}, func(v state.View) []Holding {
		all := state.OncePerCommand(v, allHeldKey(s.key()), s.AllHeld) // asked again, so that the result depends on it
		state.Charge(v, len(all)*state.StepWork)
		return below(slices.Clone(all), roots)
	})
}

func joinKeys(keys []scopeKey) string {
	joined := make([]byte, 0, len(keys)*len(scopeKey{}))
	for _, k := range keys {
		joined = append(joined, k[:]...)
	}
	return string(joined)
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
		rows, known := Below(v, scopes[i].id(), ""), len(scopes)
		for len(scopes) <= limit && rows.Next() {
			k := rows.Key()
			scopes = append(scopes, scopeKey(k[len(k)-16:]))
		}
		rows.Close()
		state.Charge(v, keysWork(len(scopes)-known))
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

// SomeScopes returns a few scopes of the subject that are cheap to find, as input for Subject.Held: its oldest ones, and the
// organizations that it joined last.
func (s *Subject) SomeScopes(v state.View) []urn.ID {
	scopes := s.scopesUpTo(v, firstLimit)
	scopes = slices.Clone(scopes[:min(len(scopes), firstLimit)])
	joined := state.Take(byPrincipal.Before(v, "", string(s.ID)), firstLimit)
	state.Charge(v, (1+len(joined))*state.RecordWork)
	for _, m := range joined {
		scopes = append(scopes, keyOf(m.ScopeID))
	}
	return sortedIDs(scopes)
}

// AcceptedScopes returns the scopes in which the subject has accepted a live membership, as input for Subject.Held. It omits those
// without a membership of other, if that is cheaper than looking them up. Offers add only to the work of the first call in a command.
func (s *Subject) AcceptedScopes(v state.View, at state.Time, other *Subject) []urn.ID {
	accepted := state.OncePerCommand(v, acceptedKey{s.key(), at}, func(v state.View) []urn.ID {
		var scopes []scopeKey
		state.AsLeftovers(v, func() {
			for _, m := range s.AllHeld(v) {
				if !m.Group.Offered && m.Live(at) && m.Membership.IsAccepted(v, at) {
					scopes = append(scopes, keyOf(m.ScopeID))
				}
			}
		})
		return sortedIDs(scopes)
	})
	theirs := other.scopesUpTo(v, len(accepted))
	state.Charge(v, len(theirs)*state.StepWork)
	if len(theirs) > len(accepted) {
		return accepted
	}
	return slices.DeleteFunc(sortedIDs(theirs), func(id urn.ID) bool {
		_, found := slices.BinarySearch(accepted, id)
		return !found
	})
}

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

// scopesUpTo is scopesOf for the principal and its groups. Calls share the result.
func (s *Subject) scopesUpTo(v state.View, limit int) []scopeKey {
	return state.OncePerCommand(v, scopesKey{s.key(), limit}, func(v state.View) []scopeKey {
		all, work := scopesOf(v, s.ID, limit)
		state.Charge(v, work)
		for i := 0; i < len(s.Groups) && len(all) <= limit; i++ {
			scopes, left := s.index.scopes[i], limit-len(all)
			if len(scopes) > FewScopes && len(scopes) <= left {
				scopes, work = scopesOf(v, s.Groups[i].ID, left)
				state.Charge(v, work)
			}
			all = append(all, scopes...)
		}
		return all
	})
}

// scopesOf returns the scopes in which a principal has memberships, including ended ones, until
// there are more than limit. It reads keys only, and returns their price.
func scopesOf(v state.View, principal urn.ID, limit int) (scopes []scopeKey, work int) {
	work = keysWork(0)
	r := state.Range{Prefix: state.Key(key.Membership, string(principal))}
	rows := memberships.Open(v, r)
	for repeated := 0; len(scopes) <= limit && rows.Next(); repeated++ {
		work += keyWork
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
	return scopes, work
}

package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// fewGroups is the number of groups up to which it is cheap to look each one up.
	fewGroups = 8
	// fewMembers is the number of memberships of a scope up to which reading them replaces the lookups of more groups.
	fewMembers = 128
)

// groupScopes finds the groups of a subject that may have memberships in a scope, without visiting the others. It never changes.
type groupScopes struct {
	groups []relation.Group
	// scopes contains for each group the scopes in which it has memberships. A list with more than FewScopes is incomplete.
	scopes [][]scopeKey
	// byScope has the positions of the groups with complete lists, and wide the other positions.
	byScope map[scopeKey][]int
	wide    map[urn.ID]int
}

// groupScopesKey is the question for the scopes of one group.
type groupScopesKey urn.ID

// newGroupScopes returns nil if there are no groups.
func newGroupScopes(v state.View, groups []relation.Group) *groupScopes {
	if len(groups) == 0 {
		return nil
	}
	x := &groupScopes{groups: groups, byScope: map[scopeKey][]int{}, wide: map[urn.ID]int{}}
	for i, g := range groups {
		scopes := state.OncePerCommand(v, groupScopesKey(g.ID), func(v state.View) []scopeKey {
			found, work := scopesOf(v, g.ID, FewScopes)
			g.Charge(v, work)
			return found
		})
		g.Charge(v, (1+len(scopes))*state.StepWork)
		x.scopes = append(x.scopes, scopes)
		if len(scopes) > FewScopes {
			x.wide[g.ID] = i
			continue
		}
		for _, k := range scopes {
			x.byScope[k] = append(x.byScope[k], i)
		}
	}
	return x
}

// groupMembership is a membership that extends to the members of the group at a position.
type groupMembership struct {
	*Membership
	group int
}

// groupsInScope is the question for the memberships of some groups in a scope.
type groupsInScope struct {
	groups *groupScopes
	scope  scopeKey
}

// in returns the memberships of the groups in a scope, ordered by group. Calls share the result.
func (x *groupScopes) in(v state.View, scope urn.ID) []groupMembership {
	k := keyOf(scope)
	if len(x.byScope[k])+len(x.wide) == 0 {
		return nil
	}
	// This is decided first, so that the result for a large scope does not depend on its other members.
	byMembers := state.InCommand(v) && len(x.wide) > fewGroups && groupsOf(v, scope).complete
	return state.OncePerCommand(v, groupsInScope{x, k}, func(v state.View) (found []groupMembership) {
		for _, i := range x.candidates(v, scope, byMembers) {
			x.groups[i].Charge(v, state.RecordWork)
			for _, m := range heldRows(v, scope, x.groups[i].ID) {
				state.Charge(v, state.RecordWork)
				if m.Extends {
					found = append(found, groupMembership{m, i})
				}
			}
		}
		return found
	})
}

// candidates returns the positions of the groups that may have memberships in a scope, in order.
func (x *groupScopes) candidates(v state.View, scope urn.ID, byMembers bool) []int {
	positions := slices.Clone(x.byScope[keyOf(scope)])
	switch {
	case byMembers:
		for _, id := range groupsOf(v, scope).ids {
			if i, ok := x.wide[id]; ok {
				positions = append(positions, i)
			}
		}
	case len(x.wide) > 0:
		for i, scopes := range x.scopes {
			if len(scopes) > FewScopes {
				positions = append(positions, i)
			}
		}
	}
	return slicesx.SortUnique(positions)
}

// memberGroups are the groups among the first fewMembers memberships of a scope. complete reports that there are no further ones.
type memberGroups struct {
	ids      []urn.ID
	complete bool
}

// memberGroupsKey is the question for the memberGroups of a scope.
type memberGroupsKey scopeKey

func groupsOf(v state.View, scope urn.ID) memberGroups {
	return state.OncePerCommand(v, memberGroupsKey(keyOf(scope)), func(v state.View) memberGroups {
		members := state.Take(In(v, scope), fewMembers+1)
		state.Charge(v, (1+len(members))*state.RecordWork)
		found := memberGroups{complete: len(members) <= fewMembers}
		for _, m := range members {
			if m.Extends {
				found.ids = append(found.ids, m.PrincipalID)
			}
		}
		return found
	})
}

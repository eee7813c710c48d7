package fuzz

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// model implements the access rules as simply as possible, with lists that are
// searched linearly. It shares no code with the tested decisions. Entities are identified by
// their position in the lists.
type model struct {
	principals []principal
	objects    []object
	scopes     []scope
	members    []member
	shares     []share
	tuples     []relationTuple
	rules      []rule
	bindings   []binding
	inGroups   []inGroup
	// ignores, unless nil, selects memberships that give no access to objects.
	ignores func(x member) bool
}

type principal struct {
	id     urn.ID
	kind   string
	active bool
	// inOrg is whether it was a member of each organization after the last step, and departed when it last ceased to be one.
	inOrg    [allScopes]bool
	departed [allScopes]state.Time
}

type object struct {
	id      urn.ID
	typ     string
	owner   int
	deleted bool
	// offered is set for a grant that was an offer when it was made, until it is accepted.
	offered bool
	// previous is the last owner that had accepted it, and giver the principal that has transferred it, while it is offered.
	previous, giver int
	// deleter is the principal that deleted it last, and org its organization, or none.
	deleter, org int
	// home is the scope of its environment, or none.
	home int
	// promoted is its last promotion, unless that was rolled back.
	promoted promotion
}

// none is the parent of a root scope, and the organization of personal objects and scopes.
const none = -1

type scope struct {
	id     urn.ID
	parent int
	// org is the organization that the scope is or is below.
	org                                      int
	frozen, archived, suspended, ownsObjects bool
	// restrictsGuests is set for an organization without guests_create.
	restrictsGuests bool
	// status is set for the scope of an environment, and discardID is the audit entry of its discard.
	status    string
	discardID urn.ID
}

// grants reports whether the scope gives access to objects.
func (s scope) grants() bool { return !s.archived && !s.suspended }

type member struct {
	id               urn.ID
	scope, principal int
	role             tenancy.Role
	granted          state.Time
	// expires is 0 if the membership does not expire.
	expires          state.Time
	revoked, offered bool
	giver            int
}

type share struct {
	scope, object int
	level         op.Level
	revoked       bool
	// by is the principal that shared it.
	by int
}

// relationTuple is a relationship between a principal and an object.
type relationTuple struct {
	id                urn.ID
	principal, object int
	relation          string
	created           state.Time
	ended, offered    bool
	giver             int
}

// clone returns a copy of the model.
func (m *model) clone() model {
	return model{
		slices.Clone(m.principals), slices.Clone(m.objects), slices.Clone(m.scopes),
		slices.Clone(m.members), slices.Clone(m.shares), slices.Clone(m.tuples), slices.Clone(m.rules), slices.Clone(m.bindings),
		slices.Clone(m.inGroups), m.ignores,
	}
}

// mostOf returns the highest level that a role grants on objects shared into its scope.
func mostOf(r tenancy.Role) op.Level {
	switch r {
	case tenancy.Owner, tenancy.Admin:
		return op.Admin
	case tenancy.Editor:
		return op.Write
	case tenancy.Member, tenancy.Viewer:
		return op.Read
	}
	return op.None
}

// onScope returns the level that a role grants on the scope itself.
func onScope(r tenancy.Role) op.Level {
	switch r {
	case tenancy.Owner:
		return op.Own
	case tenancy.Admin:
		return op.Admin
	case tenancy.Editor:
		return op.Write
	}
	return op.Read
}

// counts reports whether a membership is active.
func (m *model) counts(x member, at state.Time) bool {
	return !x.revoked && (x.expires == 0 || at < x.expires)
}

// givesAccess reports whether a membership gives a principal access to the objects in its scope.
func (m *model) givesAccess(p int, x member, at state.Time) bool {
	return hasAccess(m, p, x) && effective(m, x, at) && (m.ignores == nil || !m.ignores(x))
}

// shared returns the level at which an object is shared into a scope.
func (m *model) shared(scope, object int) op.Level {
	for _, s := range m.shares {
		if s.scope == scope && s.object == object && !s.revoked {
			return s.level
		}
	}
	return op.None
}

// level returns the access level of a principal to an object, without rules.
func (m *model) level(q question) op.Level {
	bare := *m
	bare.rules, bare.bindings = nil, nil
	return bare.allowed(q)
}

// through returns the levels that an active membership grants on an object.
func (m *model) through(x member, o int) []grant {
	most := mostOf(x.role)
	if most == op.None {
		return nil
	}
	direct := min(m.shared(x.scope, o), most)
	if m.scopes[x.scope].frozen {
		direct = min(direct, op.Read)
	}
	grants := []grant{{x.scope, x.scope, direct}}
	if m.scopes[x.scope].isEnvironment() {
		return grants
	}
	for s := m.scopes[x.scope].parent; s != none && !m.scopes[s].archived; s = m.scopes[s].parent {
		grants = append(grants, grant{x.scope, s, min(m.shared(s, o), op.Read)})
	}
	return grants
}

// scopeLevel returns the access level of a principal to a scope: by a role in it, or read
// access by a role in a parent scope. The owners of an organization own its scopes without an owner.
func (m *model) scopeLevel(p, s int, at state.Time) op.Level {
	if !m.principals[p].active {
		return op.None
	}
	best := op.None
	for _, x := range m.members {
		if !hasAccess(m, p, x) || !effective(m, x, at) || m.scopes[x.scope].suspended && onScope(x.role) < op.Admin {
			continue
		}
		if m.scopes[s].isEnvironment() && m.scopes[s].archived && x.role != tenancy.Owner {
			continue
		}
		if x.scope == s {
			best = max(best, onScope(x.role))
			continue
		}
		for above := m.scopes[s].parent; above != none && m.scopes[above].grants(); above = m.scopes[above].parent {
			if above != x.scope {
				continue
			}
			if above == m.scopes[s].org && x.role == tenancy.Owner && !m.scopes[s].archived && len(m.owners(s, at)) == 0 {
				return op.Own
			}
			if !m.scopes[s].isEnvironment() {
				best = max(best, min(op.Read, mostOf(x.role)))
			}
		}
	}
	return best
}

// owners returns the active owners of a scope.
func (m *model) owners(s int, at state.Time) []int {
	var found []int
	for _, x := range m.members {
		if x.scope == s && x.role == tenancy.Owner && effective(m, x, at) && m.principals[x.principal].active {
			found = append(found, x.principal)
		}
	}
	return found
}

// grant adds or replaces a membership; there is one for each principal and role.
func (m *model) grant(next member) {
	for i, x := range m.members {
		if x.scope == next.scope && x.principal == next.principal && x.role == next.role {
			if effective(m, x, next.granted) {
				next.granted = x.granted
			}
			m.members[i] = next
			return
		}
	}
	m.members = append(m.members, next)
}

// project adds or replaces a share; there is one for each scope and object.
func (m *model) project(by, s, o int, level op.Level) {
	for i := range m.shares {
		if x := &m.shares[i]; x.scope == s && x.object == o {
			if x.revoked {
				x.by = by
			}
			x.level, x.revoked = level, false
			return
		}
	}
	m.shares = append(m.shares, share{scope: s, object: o, level: level, by: by})
}

package notify

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// candidates yields the named principals, which must be sorted, and then the members of a scope that have one of the roles. The
// cursor of a named principal is its ID. The cursor of a member is the membership, the nested groups, and the ID. A principal occurs
// once for each membership; apply ignores the repetitions.
func candidates(v *op.View, scope urn.ID, r rule.Recipients, cursor string) iter.Seq2[string, urn.ID] {
	return func(yield func(string, urn.ID) bool) {
		after := relation.ParsePosition(cursor)
		if len(after) < 2 {
			for _, id := range r.Principals {
				if string(id) > cursor && !yield(string(id), id) {
					return
				}
			}
			after = nil
		}
		if len(r.Roles) > 0 {
			header, _ := tenancy.Find(v, scope)
			(&members{v, header, r.Roles, yield}).after(after)
		}
	}
}

// members searches the members of a scope that have one of the roles.
type members struct {
	view  *op.View
	scope *tenancy.Header
	roles []tenancy.Role
	yield func(cursor string, id urn.ID) bool
}

func (s *members) after(p relation.Position) {
	var last urn.ID
	if len(p) > 0 {
		last = p[0]
		if m, ok := tenancy.FindMembership(s.view, last); ok && m.Extends && s.counts(m) && !s.group(m, p[2:]) {
			return
		}
	}
	tenancy.MembersAfter(s.view, s.scope.ID, last)(func(m *tenancy.Membership) bool {
		switch {
		case !s.counts(m):
			return s.yield(cursorOf(m), "")
		case m.Extends:
			return s.yield(cursorOf(m), "") && s.group(m, nil)
		}
		return s.yield(cursorOf(m), m.PrincipalID)
	})
}

func cursorOf(m *tenancy.Membership) string { return string(m.ID) + " " + string(m.PrincipalID) }

func (s *members) counts(m *tenancy.Membership) bool {
	return slices.Contains(s.roles, m.Role) && m.EffectiveIn(s.view, s.scope, s.view.Time).Status == tenancy.StatusActive
}

// group yields the members of a group after a position, without nested groups. It reports whether to continue.
func (s *members) group(m *tenancy.Membership, after relation.Position) bool {
	for position, id := range relation.Members(s.view, m.PrincipalID, after) {
		if id != "" && relation.IsGroup(s.view, id) {
			id = ""
		}
		if !s.yield(cursorOf(m)+" "+string(position.Cursor()), id) {
			return false
		}
	}
	return true
}

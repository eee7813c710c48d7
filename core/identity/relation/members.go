package relation

import (
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Position is a position among the members of a group: the nested groups that lead to a principal, then
// the principal. An empty one is the start.
type Position []urn.ID

// Cursor returns the IDs separated by spaces.
func (p Position) Cursor() op.Cursor { return op.Cursor(strings.Join(slicesx.Strings(p), " ")) }

// ParsePosition is the inverse of Position.Cursor.
func ParsePosition(cursor string) (p Position) {
	for word := range strings.FieldsSeq(cursor) {
		p = append(p, urn.ID(word))
	}
	return p
}

// Members returns the principals whose Groups contain a group, after a position. They are ordered by
// ID, and a nested group is followed by its members. For a row that leads to no further member it
// returns an empty ID, so that callers can limit their work.
func Members(v state.View, group urn.ID, after Position) iter.Seq2[Position, urn.ID] {
	return graph{view: v}.members(group, after)
}

// PastMembers is Members for PastGroups.
func PastMembers(v state.View, group urn.ID, after Position) iter.Seq2[Position, urn.ID] {
	return graph{view: v, ended: true}.members(group, after)
}

func (g graph) members(group urn.ID, after Position) iter.Seq2[Position, urn.ID] {
	return func(yield func(Position, urn.ID) bool) {
		s := memberSearch{g, group, yield}
		s.below(group, nil, after)
	}
}

// memberSearch follows only the shortest way from each member to the group. These ways form a tree, so
// it finds each member once, without a list of those that it has found.
type memberSearch struct {
	graph
	group urn.ID
	yield func(Position, urn.ID) bool
}

// below searches the members of the principal at a position, and reports whether to continue.
func (s *memberSearch) below(parent urn.ID, position, after Position) bool {
	if len(position) == maxGroupDepth || !s.isGroup(parent) {
		return true
	}
	position = slices.Clip(position)
	rest := state.Range{Prefix: state.Key(key.Relationship, string(parent), MemberOf)}
	if len(after) > 0 {
		rest.After = at(parent, MemberOf, after[0])
		if r, ok := relationships.Get(s.view, rest.After); ok && s.follows(r) && !s.below(r.ChildID, append(position, r.ChildID), after[1:]) {
			return false
		}
	}
	more := true
	for r := range relationships.Scan(s.view, rest) {
		next := slices.Concat(position, Position{r.ChildID})
		if s.follows(r) {
			more = s.yield(next, r.ChildID) && s.below(r.ChildID, next, nil)
		} else {
			more = s.yield(next, "")
		}
		if !more {
			break
		}
	}
	return more
}

// follows reports whether the shortest way from the child of a relationship to the group begins with it.
func (s *memberSearch) follows(r *Relationship) bool {
	if r.ParentID == s.group {
		return s.ended || r.isActive(s.view)
	}
	return slices.ContainsFunc(s.groups(r.ChildID), func(g Group) bool { return g.ID == s.group && g.RelationshipID == r.ID })
}

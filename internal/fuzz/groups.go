package fuzz

import (
	"math"
	"slices"

	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// groupKinds are the kinds of the groups of a graph, which are its last principals.
var groupKinds = []string{"group", "team", "group"}

// inGroup is a relationship member_of between a principal and a group.
type inGroup struct {
	id            urn.ID
	member, group int
	added         state.Time
	removed       bool
}

// maxNesting is the number of relationships by which a principal can belong to a group.
const maxNesting = 5

// anyTime is later than all changes.
const anyTime = state.Time(math.MaxInt64)

// groupsOf returns the groups that a principal belongs to by relationships that were added up to a time.
func (m *model) groupsOf(p int, since state.Time) []int {
	if !m.principals[p].active {
		return nil
	}
	reached := []int{p}
	for range maxNesting {
		next := reached
		for _, r := range m.inGroups {
			if !r.removed && r.added <= since && slices.Contains(reached, r.member) && m.principals[r.group].active && !slices.Contains(next, r.group) {
				next = append(next, r.group)
			}
		}
		if len(next) == len(reached) {
			break
		}
		reached = next
	}
	return reached[1:]
}

// hasAccess reports whether a principal has the access of a membership: its own, or the membership of a group it
// belongs to. Groups are owners only of scopes that they created, which their members do not share.
func hasAccess(m *model, p int, x member) bool {
	return x.principal == p || x.role != tenancy.Owner && slices.Contains(m.groupsOf(p, anyTime), x.principal)
}

func addToGroup(w *comparedStore, s step) error {
	group := len(w.principals) - 1 - int(s.a)%len(groupKinds)
	in := inGroup{member: int(s.b) % len(w.principals), group: group}
	row, ok, err := administer(w, relation.Add, relation.AddInput{ParentID: w.principals[group].id, ChildID: w.principals[in.member].id})
	if ok && !slices.ContainsFunc(w.inGroups, func(x inGroup) bool { return x.id == row.ID && !x.removed }) {
		in.id, in.added = row.ID, w.Now
		w.inGroups = append(slices.DeleteFunc(w.inGroups, func(x inGroup) bool { return x.id == row.ID }), in)
	}
	return err
}

func removeFromGroup(w *comparedStore, s step) error {
	n, ok := of(s.a, len(w.inGroups))
	if !ok {
		return nil
	}
	_, ok, err := administer(w, relation.Remove, relation.RemoveInput{ID: w.inGroups[n].id})
	if ok {
		w.inGroups[n].removed = true
	}
	return err
}

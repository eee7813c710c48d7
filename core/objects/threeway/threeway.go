// Package threeway merges the changes that a draft and its original have made to the same base.
package threeway

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
)

// Side is one of the two descendants of a base.
type Side uint8

// The sides.
const (
	Original Side = iota
	Draft
)

// Conflict is a member that both sides have changed. A value is nil where the member is absent.
type Conflict struct {
	Path                  []string
	Base, Draft, Original *canon.Value
}

// Merge returns the original with the changes of the draft, and the conflicts, in which the winner keeps its value. Maps are merged
// member by member, and lists as a whole. The members of the result are not in canonical order.
func Merge(base, draft, original canon.Value, winner Side) (canon.Value, []Conflict) {
	m := merger{winner: winner}
	return m.maps(nil, base, draft, original), m.conflicts
}

type merger struct {
	winner    Side
	conflicts []Conflict
}

// maps merges two maps. A base that is not a map has no members.
func (m *merger) maps(path []string, base, draft, original canon.Value) canon.Value {
	merged := canon.Value{Kind: canon.Object}
	for _, name := range names(original, draft) {
		value := m.values(append(slices.Clip(path), name), member(base, name), member(draft, name), member(original, name))
		if value != nil {
			merged.Members = append(merged.Members, canon.Member{Name: name, Value: *value})
		}
	}
	return merged
}

// values merges one member.
func (m *merger) values(path []string, base, draft, original *canon.Value) *canon.Value {
	switch {
	case Equal(draft, base):
		return original
	case Equal(original, base):
		return draft
	case isMap(draft) && isMap(original):
		return new(m.maps(path, orNull(base), *draft, *original))
	case Equal(draft, original) && draft.Kind != canon.Number: // both sides may have counted
		return original
	}
	m.conflicts = append(m.conflicts, Conflict{path, base, draft, original})
	if m.winner == Draft {
		return draft
	}
	return original
}

// Changes returns the paths of the members that a draft adds, removes or replaces. It descends into maps that the draft keeps or adds.
func Changes(base, draft canon.Value) [][]string { return appendChanges(nil, nil, base, draft) }

func appendChanges(changes [][]string, path []string, base, draft canon.Value) [][]string {
	for _, name := range names(base, draft) {
		was, is, at := member(base, name), member(draft, name), append(slices.Clip(path), name)
		switch {
		case Equal(was, is):
		case isMap(is) && (isMap(was) || was == nil && len(is.Members) > 0):
			changes = appendChanges(changes, at, orNull(was), *is)
		default:
			changes = append(changes, at)
		}
	}
	return changes
}

// names returns the names of the members of a map, followed by those that only another one has.
func names(first, second canon.Value) []string {
	all := make([]string, 0, len(first.Members))
	for i := range first.Members {
		all = append(all, first.Members[i].Name)
	}
	for i := range second.Members {
		if _, known := first.Get(second.Members[i].Name); !known {
			all = append(all, second.Members[i].Name)
		}
	}
	return all
}

func member(v canon.Value, name string) *canon.Value {
	if value, ok := v.Get(name); ok {
		return &value
	}
	return nil
}

// Equal reports whether two members are both absent, or have the same value.
func Equal(a, b *canon.Value) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Equal(*b)
}

func isMap(v *canon.Value) bool { return v != nil && v.Kind == canon.Object }

func orNull(v *canon.Value) canon.Value {
	if v == nil {
		return canon.Value{}
	}
	return *v
}

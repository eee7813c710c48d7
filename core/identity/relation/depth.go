package relation

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxWalked is the number of relationships that one search for levels of groups reads.
const maxWalked = 2 * maxGroups

// levels returns a group and the groups above or below it, by their distance, up to one level more than counts.
func levels(v state.View, group urn.ID, up bool) (all [][]urn.ID) {
	g, seen, read := graph{view: v}, map[urn.ID]bool{group: true}, 0
	for level := []urn.ID{group}; len(level) > 0 && len(all) <= maxGroupDepth; {
		all = append(all, level)
		level = nil
		for _, from := range all[len(all)-1] {
			edges := OfMember(v, from)
			if !up {
				edges = relationships.Open(v, state.Range{Prefix: state.Key(key.Relationship, string(from), MemberOf)})
			}
			edges.Each(func(r *Relationship) bool {
				other := r.ParentID
				if !up {
					other = r.ChildID
				}
				if r.Lifecycle == identity.Active && !seen[other] && g.isGroup(other) {
					seen[other], level = true, append(level, other)
				}
				read++
				return read < maxWalked
			})
		}
	}
	return all
}

// Unreached describes the groups above a group that do not count for its members; empty if all count.
func Unreached(v state.View, group urn.ID) string {
	if !(graph{view: v}).isGroup(group) {
		return ""
	}
	switch above := levels(v, group, true); {
	case len(above) > maxGroupDepth:
		return fmt.Sprintf("%s is level %d of the groups above the members of %s; %s", above[maxGroupDepth][0], maxGroupDepth+1, group, depthAdvice)
	case len(slices.Concat(above...)) > maxGroups:
		return fmt.Sprintf("the members of %s belong to more than %d groups; %s", group, maxGroups, countAdvice)
	}
	return ""
}

var (
	depthAdvice = fmt.Sprintf("only %d levels count, so neither the access nor the deny rules of higher groups apply to these members; nest the groups less deeply", maxGroupDepth)
	countAdvice = fmt.Sprintf("only the nearest %d count, so neither the access nor the deny rules of the others apply; remove some groups", maxGroups)
)

// withWarnings returns the relationship with a warning if it links groups that do not count for some members. The groups below an
// offer are not searched, since the caller may not know them.
func (r Relationship) withWarnings(v state.View) Relationship {
	if r.Label != MemberOf || r.OrgID != "" || !feature.Offers.Enabled(v) || !IsGroup(v, r.ParentID) {
		return r
	}
	above, below := levels(v, r.ParentID, true), 0
	if IsGroup(v, r.ChildID) {
		below = 1
		if r.OfferedBy == "" {
			below = len(levels(v, r.ChildID, false))
		}
	}
	switch {
	case len(above)+below > maxGroupDepth:
		r.Warnings = []string{fmt.Sprintf("the relationship is part of a chain of more than %d groups; %s", maxGroupDepth, depthAdvice)}
	case len(slices.Concat(above...)) > maxGroups, r.OfferedBy == "" && len(Groups(v, r.ChildID)) >= maxGroups:
		r.Warnings = []string{fmt.Sprintf("the child belongs to %d groups or more; %s", maxGroups, countAdvice)}
	}
	return r
}

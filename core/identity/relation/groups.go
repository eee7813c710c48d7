package relation

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A principal of kind group or team is a group. Its members are the active principals with an
// active relationship member_of to it, and the members of groups that are its members.

// The kinds of groups.
const (
	KindGroup = "group"
	KindTeam  = "team"
)

// Limits of the search for groups. Each decision about access makes it.
const (
	// maxGroupDepth is the length of the longest chain of relationships to a group.
	maxGroupDepth = 5
	// maxGroups is the number of groups of a principal that count, nearest first.
	maxGroups = 1000
	// maxDirectGroups is the number of groups that a principal can be added to.
	maxDirectGroups = 100
)

// Group is a group that a principal belongs to.
type Group struct {
	ID urn.ID
	// RelationshipID is the principal's own relationship on the shortest way to the group.
	RelationshipID urn.ID
	// Since is the time from which the principal has belonged to the group without interruption.
	Since state.Time
	// Offered is set if every way to the group contains a relationship that its child has not accepted.
	Offered bool
	// OfferedBy and OfferedTo are the giver and the child of the first such relationship on the shortest way.
	OfferedBy, OfferedTo urn.ID
	// Until is, for a team of an organization, the expiry of the principal's membership there; 0 if there is none.
	Until state.Time
}

// Lasts reports whether the principal still belongs to the group at a time. Groups and cached subjects do not depend on the time.
func (g *Group) Lasts(at state.Time) bool { return g.Until == 0 || at < g.Until }

// Givers returns the givers of a grant to the group that was offered by a principal. The group and the principal may be empty.
func (g *Group) Givers(offeredBy urn.ID) op.Givers {
	return op.Givers{OfGrant: offeredBy, OfGroup: g.OfferedBy, GroupReceiver: g.OfferedTo}
}

// Charge is state.Charge for work on the group, which is exempt if the group is only offered.
func (g *Group) Charge(v state.View, units int) {
	if g.Offered {
		state.ChargeExempt(v, units)
	} else {
		state.Charge(v, units)
	}
}

// IsGroup reports whether an ID identifies a group.
func IsGroup(v state.View, id urn.ID) bool { return graph{view: v, ended: true}.isGroup(id) }

// Groups returns the active groups that an active principal belongs to, nearest first, and offered ones last. Calls share the result
// and must not change it.
func Groups(v state.View, principal urn.ID) []Group { return graph{view: v}.groups(principal) }

// PastGroups returns the groups that a principal may have belonged to at any time: it also follows
// removed relationships and inactive groups.
func PastGroups(v state.View, principal urn.ID) []Group {
	return graph{view: v, ended: true}.groups(principal)
}

// OfMember returns the relationships member_of of a principal, including removed ones, ordered by parent.
func OfMember(v state.View, principal urn.ID) *state.Rows[Relationship] {
	return OfChild(v, principal, MemberOf)
}

// OfChild is OfMember for any label.
func OfChild(v state.View, child urn.ID, label string) *state.Rows[Relationship] {
	return byChild.Open(v, state.Range{Prefix: state.Key(key.RelationshipChild, string(child), label)})
}

// graph is the groups of a view and the relationships to them.
type graph struct {
	view state.View
	// ended includes principals and relationships that are not active.
	ended bool
}

func (g graph) isGroup(id urn.ID) bool {
	p, ok := identity.Find(g.view, id)
	return ok && (p.Kind == KindGroup || p.Kind == KindTeam) && (g.ended || p.Lifecycle == identity.Active)
}

// eachGroup calls fn with the relationships of a principal to groups, until fn returns false.
func (g graph) eachGroup(principal urn.ID, work *SearchWork, fn func(r *Relationship) bool) {
	work.charge(g.view, state.RecordWork)
	OfMember(g.view, principal).Each(func(r *Relationship) bool {
		work.Visit(g.view, r)
		return !g.ended && r.Lifecycle != identity.Active || !g.isGroup(r.ParentID) || fn(r)
	})
}

// groupsKey is the question for the groups of a principal.
type groupsKey struct {
	principal urn.ID
	ended     bool
}

func (g graph) groups(principal urn.ID) []Group {
	return state.OncePerCommand(g.view, groupsKey{principal, g.ended}, func(state.View) []Group { return slices.Clip(g.searchGroups(principal)) })
}

func (g graph) searchGroups(principal urn.ID) []Group {
	if !g.ended && !identity.IsActive(g.view, principal) {
		return nil
	}
	w := groupSearch{graph: g, start: principal, offers: g.ended}
	w.run()
	if w.skipped { // a second search, so that offers never displace accepted groups
		all := groupSearch{graph: g, start: principal, offers: true, work: SearchWork{repeated: true}}
		all.run()
		for _, group := range all.found {
			if _, known := w.position[group.ID]; !known {
				group.Offered = true
				w.found = append(w.found, group)
			}
		}
	}
	if w.teams != nil {
		return append(w.teams, w.found...)
	}
	return w.found
}

func (w *groupSearch) run() {
	level := []Group{{ID: w.start}}
	for range maxGroupDepth {
		var next []Group
		for i := range level {
			next = w.step(&level[i], next)
		}
		if len(next) == 0 {
			break
		}
		level = next
	}
}

// groupSearch collects groups level by level. A group that is reached again by an uninterrupted
// way that is older is visited again, at most once a level, for the sake of Group.Since.
type groupSearch struct {
	graph
	start urn.ID
	// offers makes the search follow offered relationships. Without it, skipped reports that there was one.
	offers, skipped bool
	// teams are the groups of organizations. They are not nested, and do not count towards maxGroups.
	found, teams []Group
	// position contains the groups of found. It is nil if there are none.
	position map[urn.ID]groupIndex
	work     SearchWork
}

// groupIndex is the index of a group in groupSearch.found, and in the last level that contains it.
type groupIndex struct{ found, level int }

// step appends the groups directly above a principal or group to next.
func (w *groupSearch) step(from *Group, next []Group) []Group {
	w.eachGroup(from.ID, &w.work, func(r *Relationship) bool {
		g := Group{ID: r.ParentID, RelationshipID: cmp.Or(from.RelationshipID, r.ID), Since: max(from.Since, r.activeSince())}
		if r.OrgID != "" {
			if lifecycle, until := r.inStay(w.view, 0); w.ended || lifecycle == identity.Active {
				g.Until = until
				w.teams = append(w.teams, g)
			}
			return true
		}
		if !w.offers && !r.accepted(w.view) {
			w.skipped = true
			return true
		}
		g.OfferedBy, g.OfferedTo = from.OfferedBy, from.OfferedTo
		if w.offers && g.OfferedBy == "" && r.OfferedBy != "" {
			g.OfferedBy, g.OfferedTo = r.OfferedBy, r.ChildID
		}
		at, known := w.position[g.ID]
		switch {
		case g.ID == w.start || known && g.Since >= w.found[at.found].Since || !known && !w.ended && len(w.found) == maxGroups:
			return true
		case known:
			w.found[at.found].Since = g.Since
			if at.level < len(next) && next[at.level].ID == g.ID {
				next[at.level].Since = g.Since
				return true
			}
		default:
			if w.position == nil {
				w.position = map[urn.ID]groupIndex{}
			}
			at.found = len(w.found)
			w.found = append(w.found, g)
		}
		w.position[g.ID] = groupIndex{at.found, len(next)}
		next = append(next, g)
		return true
	})
	return next
}

// activeSince returns when the relationship was last added.
func (r *Relationship) activeSince() state.Time { return max(r.CreatedAt, r.AddedAt) }

// checkLimits returns a fault if a relationship that is about to be stored exceeds a limit: the limit of its giver if it is an offer, and
// otherwise the number of groups of its child.
func (r *Relationship) checkLimits(tx *op.Tx) *fault.Fault {
	if r.OfferedBy != "" {
		return r.checkOffers(tx)
	}
	if r.Label != MemberOf || r.OrgID != "" || !IsGroup(tx, r.ParentID) || !feature.Groups.Enabled(tx) {
		return nil
	}
	n := 0
	graph{view: tx}.eachGroup(r.ChildID, &SearchWork{}, func(other *Relationship) bool {
		if other.OrgID == "" && other.ID != r.ID && other.accepted(tx) {
			n++
		}
		return n < maxDirectGroups
	})
	if n < maxDirectGroups {
		return nil
	}
	return fault.New(fault.LimitExceeded, "a principal can be a direct member of at most %d groups; remove it from one, or add it to a group that belongs to this one", maxDirectGroups).
		With("limit", int64(maxDirectGroups))
}

// addAction returns the action for the audit entry about adding the relationship. It is a change of
// memberships if the child gets access by it.
func (r *Relationship) addAction(tx *op.Tx) string {
	if r.Label != MemberOf || !IsGroup(tx, r.ParentID) || !feature.Groups.Enabled(tx) {
		return "create"
	}
	sources := state.Wired[Wiring](tx).GivesAccess
	for _, g := range append(Groups(tx, r.ParentID), Group{ID: r.ParentID}) {
		state.Charge(tx, len(sources)*state.RecordWork)
		if slices.ContainsFunc(sources, func(gives func(state.View, urn.ID) bool) bool { return gives(tx, g.ID) }) {
			return "membership_change"
		}
	}
	return "create"
}

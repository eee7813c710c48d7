package tuple

import (
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byExtends lists the relationships that extend to the members of a group and have not ended, by object and by group.
// Most objects have none, and then a decision does not look at the groups of a principal.
var byExtends = &state.Index[Row]{
	Space: key.TupleExtends,
	Keys: func(r *Row, add func(key.Key)) {
		if r.Extends && r.EndedAt == 0 {
			add(state.Key(key.TupleExtends, sideObject, kind(r.ObjectID), r.ObjectID, r.ID))
			add(state.Key(key.TupleExtends, sideSubject, kind(r.SubjectID), r.SubjectID, r.ID))
		}
	},
}

// Parts of byExtends.
const (
	sideObject  = "object"
	sideSubject = "subject"
)

// anyExtends reports whether an ID is on one side of a relationship in byExtends.
func anyExtends(v state.View, side string, id urn.ID) bool {
	return byExtends.Open(v, state.Range{Prefix: state.Key(key.TupleExtends, side, kind(id), id)}).Exists()
}

// relatedGroups returns the groups that may have a relationship to an object. It reads the relationships of the object if they
// are fewer, so that offered groups cost no lookups.
func relatedGroups(v state.View, groups []relation.Group, object urn.ID) (related []relation.Group) {
	if len(groups) == 0 {
		return nil
	}
	state.Charge(v, state.RecordWork)
	subjects, n := map[urn.ID]bool{}, 0
	for r := range byExtends.Under(v, sideObject, kind(object), object) {
		state.Charge(v, state.RecordWork)
		n++
		if n >= len(groups) {
			return groups
		}
		subjects[r.SubjectID] = true
	}
	if n == 0 {
		return nil
	}
	state.Charge(v, len(groups)*groupWork)
	for _, g := range groups {
		if subjects[g.ID] {
			related = append(related, g)
		}
	}
	return related
}

// groupWork is the price of looking for a group in a small set.
const groupWork = 2

// GivesAccess reports whether a group has a relationship that extends to its members.
func GivesAccess(v state.View, group urn.ID) bool {
	return isPrincipal(group) && anyExtends(v, sideSubject, group)
}

// Holding is a relationship that a principal has, itself or by a group.
type Holding struct {
	*Row
	PrincipalID urn.ID
	// Group is the subject; its ID is empty for the principal's own relationship.
	Group relation.Group
}

// InactiveReason is Row.InactiveReason for the principal.
func (h Holding) InactiveReason(v state.View, at state.Time) string {
	if !h.Group.Lasts(at) {
		return reasonStay
	}
	return h.inactiveReasonFor(v, h.PrincipalID, at)
}

// Held is To for a principal and its groups. In the current state of a command, it can omit the ended relationships of groups, since
// finding them takes a lookup for each offered group.
func Held(v state.View, principal urn.ID, groups []relation.Group, object urn.ID, all bool) (held []Holding) {
	for _, r := range To(v, principal, object, all) {
		held = append(held, Holding{Row: r, PrincipalID: principal})
	}
	if _, past := state.Newest(v); !all || state.InCommand(v) && !past {
		groups = relatedGroups(v, groups, object)
	}
	for _, g := range groups {
		for _, r := range To(v, g.ID, object, all) {
			if r.Extends {
				held = append(held, Holding{r, principal, g})
			}
		}
	}
	return held
}

// findExtended returns a relationship in effect that the subject of a key has by one of its groups.
func findExtended(v state.View, k Key, at state.Time) (tuple urn.ID, ok bool) {
	if !isPrincipal(k.Subject) || !anyExtends(v, sideObject, k.Object) {
		return "", false
	}
	for _, g := range relatedGroups(v, tenancy.SubjectOf(v, k.Subject).Groups, k.Object) {
		if !isPrincipal(g.ID) || !g.Lasts(at) {
			continue
		}
		if r, ok := stored(v, Key{g.ID, k.Relation, k.Object}); ok && r.Extends && r.inactiveReasonFor(v, k.Subject, at) == "" {
			return r.ID, true
		}
	}
	return "", false
}

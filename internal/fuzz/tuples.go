package fuzz

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// relations are the relations between principals and objects: the roles, which grant access,
// and one that grants none.
var relations = []string{"owner", "admin", "editor", "member", "viewer", "viewer", "guest", "reviewer"}

// tupleLevel returns the access level that relationships grant a principal on an object: its own, and the relationships of its groups.
func (m *model) tupleLevel(p, o int, at state.Time) op.Level {
	best := op.None
	for _, t := range m.tuples {
		if t.object == o && tupleLasts(m, t, at) && (t.principal == p || slices.Contains(m.groupsOf(p, anyTime), t.principal)) {
			best = max(best, mostOf(tenancy.Role(t.relation)))
		}
	}
	return best
}

// tupleLasts reports whether a relationship has not ended, neither by itself nor with the membership of its subject.
func tupleLasts(m *model, t relationTuple, at state.Time) bool {
	in, p := m.objects[t.object].org, &m.principals[t.principal]
	return !t.ended && (in == none || p.departed[in] <= t.created && (!p.inOrg[in] || isMember(m, t.principal, in, at)))
}

// tupleAccepted reports whether the subject has accepted a relationship.
func tupleAccepted(m *model, t relationTuple, at state.Time) bool {
	return !t.offered || joined(m, t.principal, m.objects[t.object].org, at)
}

// isMember reports whether a principal has a membership in an organization, even if it or its groups are suspended.
func isMember(m *model, p, in int, at state.Time) bool {
	resumed := *m
	resumed.principals = slices.Clone(m.principals)
	for i := range resumed.principals {
		resumed.principals[i].active = true
	}
	return !m.scopes[in].archived && belongs(&resumed, p, in, anyTime, at)
}

// noteDepartures records the principals that have left an organization by a step, or by the time before it.
func noteDepartures(m, before *model, at state.Time) {
	for _, in := range orgs(m) {
		for p := range m.principals {
			x, is := &m.principals[p], isMember(m, p, in, at)
			if x.inOrg[in] && (!is || !isMember(before, p, in, at)) {
				x.departed[in] = at
			}
			x.inOrg[in] = is
		}
	}
}

// canWriteTuples reports whether a principal may write and delete relationships of an object:
// its owner, and owners and admins by a relationship. Admin access by a share is not
// sufficient, and neither is the access of a group for a member whose id was chosen by a caller.
func canWriteTuples(w *comparedStore, p, o int) bool {
	level := w.level(question{"read", p, o, w.next()})
	return level == op.Own || level == op.Admin && w.tupleLevel(p, o, w.next()) == op.Admin && urn.IsValid(w.principals[p].id)
}

// insiders returns the objects of organizations, each with the members that can lose a relationship to it by leaving.
func insiders(w *comparedStore) (all []relationTuple) {
	for o, x := range w.objects {
		for p := range w.principals {
			if x.org != none && p != x.owner && w.principals[p].inOrg[x.org] {
				all = append(all, relationTuple{principal: p, object: o})
			}
		}
	}
	return all
}

func writeTuple(w *comparedStore, o int, s step) error {
	subject := int(s.c) % len(w.principals)
	if inside := insiders(w); len(inside) > 0 && s.d/8%3 > 0 {
		t := inside[int(s.c)%len(inside)]
		o, subject = t.object, t.principal
	}
	who, relation := w.actor(s.a, w.objects[o].owner), relations[s.d%uint32(len(relations))]
	typ, f := urn.TypeOf(w.principals[subject].id)
	if f != nil {
		// Principals with an id chosen by the caller cannot be a subject.
		return nil
	}
	made, ok, err := try(w, who, canWriteTuples(w, who, o) && !readOnly(&w.model, o), tuple.Create, tuple.CreateInput{KeyInput: tuple.KeyInput{
		SubjectType: typ, SubjectID: w.principals[subject].id, Relation: relation, ObjectType: urn.PrefixObject, ObjectID: w.objects[o].id,
	}})
	if ok {
		w.tuples = append(w.tuples, relationTuple{
			id: made.ID, principal: subject, object: o, relation: relation, created: w.Now, offered: offers(w, who, subject, w.objects[o].org),
			giver: who,
		})
	}
	return err
}

func deleteTuple(w *comparedStore, s step) error {
	n, ok := of(s.b, len(w.tuples))
	if !ok || !tupleLasts(&w.model, w.tuples[n], w.next()) {
		return nil
	}
	o := w.tuples[n].object
	who := w.actor(s.a, w.objects[o].owner)
	declines := who == w.tuples[n].principal && !tupleAccepted(&w.model, w.tuples[n], w.next())
	_, ok, err := try(w, who, declines || canWriteTuples(w, who, o), tuple.Delete, tuple.DeleteInput{ID: w.tuples[n].id})
	if ok {
		w.tuples[n].ended = true
	}
	return err
}

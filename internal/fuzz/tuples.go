package fuzz

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// relations are the relations between principals and objects: the roles, which grant access,
// and one that grants none.
var relations = []string{"owner", "admin", "editor", "member", "viewer", "viewer", "guest", "reviewer"}

// tupleLevel returns the access level that relationships grant a principal on an object.
func (m *model) tupleLevel(p, o int) op.Level {
	best := op.None
	for _, t := range m.tuples {
		if t.principal == p && t.object == o && !t.ended {
			best = max(best, mostOf(tenancy.Role(t.relation)))
		}
	}
	return best
}

// canWriteTuples reports whether a principal may write and delete relationships of an object:
// its owner, and owners and admins by a relationship. Admin access by a share is not
// sufficient.
func canWriteTuples(w *comparedStore, p, o int) bool {
	level := w.level(question{"read", p, o, w.next()})
	return level == op.Own || level == op.Admin && w.tupleLevel(p, o) == op.Admin
}

func writeTuple(w *comparedStore, s step) error {
	o, ok := of(s.b, len(w.objects))
	if !ok {
		return nil
	}
	who, subject, relation := w.actor(s.a, w.objects[o].owner), int(s.c)%len(w.principals), relations[s.d%uint32(len(relations))]
	typ, f := urn.TypeOf(w.principals[subject].id)
	if f != nil {
		// Principals with an id chosen by the caller cannot be a subject.
		return nil
	}
	made, ok, err := try(w, who, canWriteTuples(w, who, o) && !readOnly(&w.model, o), tuple.Create, tuple.CreateInput{KeyInput: tuple.KeyInput{
		SubjectType: typ, SubjectID: w.principals[subject].id, Relation: relation, ObjectType: urn.PrefixObject, ObjectID: w.objects[o].id,
	}})
	if ok {
		w.tuples = append(w.tuples, relationTuple{id: made.ID, principal: subject, object: o, relation: relation})
	}
	return err
}

func deleteTuple(w *comparedStore, s step) error {
	n, ok := of(s.b, len(w.tuples))
	if !ok || w.tuples[n].ended {
		return nil
	}
	o := w.tuples[n].object
	who := w.actor(s.a, w.objects[o].owner)
	_, ok, err := try(w, who, canWriteTuples(w, who, o), tuple.Delete, tuple.DeleteInput{ID: w.tuples[n].id})
	if ok {
		w.tuples[n].ended = true
	}
	return err
}

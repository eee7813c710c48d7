package tuple

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput is the input of List.
type ListInput struct {
	SubjectType string `json:"subject_type,omitempty" op:"query,suggest=usr|svc|org|scp|obj" doc:"type of the subject; required with subject_id"`
	SubjectID   urn.ID `json:"subject_id,omitempty" op:"query" doc:"ID of the subject whose tuples to list"`
	ObjectType  string `json:"object_type,omitempty" op:"query,suggest=obj|org|scp" doc:"type of the object; required with object_id"`
	ObjectID    urn.ID `json:"object_id,omitempty" op:"query" doc:"ID of the object whose tuples to list"`
	Relation    string `json:"relation,omitempty" op:"query" doc:"only tuples with this relation"`
	op.Paging
}

// List returns the relationships of a subject or an object that are in effect, in order of
// creation. It includes those that follow from memberships.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Tuple]]{
	Name:     "list",
	Summary:  "List the relation tuples of a subject or an object that are in effect.",
	Doc:      "A subject can list its own tuples. Listing the tuples of an object requires the relation owner or admin to it, or ownership. Holders of tuples.write, audit.read or cluster.admin and hosts can list all.",
	Route:    "GET /v1/tuples",
	Access:   op.Anyone("list"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidFormat, fault.InvalidID, fault.InvalidCursor},
	Example:  ListInput{SubjectType: urn.PrefixUser, SubjectID: exampleSubject},
	Result:   op.NewPage([]Tuple{example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in ListInput) (op.Page[Tuple], error) {
	if err := checkQuery(v, "list", in.SubjectID, in.ObjectID); err != nil {
		return op.Page[Tuple]{}, err
	}
	if in.ObjectID != "" && !InOrg(v, in.ObjectID) { // has_more would show how many relationships the object has
		return op.NewPage([]Tuple{}, ""), nil
	}
	return in.fill(v), nil
})

func (in *ListInput) validate() *fault.Fault {
	subject, object := in.SubjectType != "" || in.SubjectID != "", in.ObjectType != "" || in.ObjectID != ""
	if !subject && !object {
		return fault.InvalidInput("/subject_id", "one-of", "set subject_type and subject_id, or object_type and object_id")
	}
	if subject {
		if f := checkThing("subject", in.SubjectType, &in.SubjectID); f != nil {
			return f
		}
	}
	if object {
		if f := checkThing("object", in.ObjectType, &in.ObjectID); f != nil {
			return f
		}
	}
	if in.Relation != "" {
		if f := checkRelation("/relation", in.Relation); f != nil {
			return f
		}
	}
	return in.CheckCursor(urn.PrefixTuple)
}

// fill merges stored relationships with the relationships that follow from memberships.
func (in *ListInput) fill(v *op.View) op.Page[Tuple] {
	walks := in.walks(v)
	defer func() {
		for _, w := range walks {
			w.close()
		}
	}()
	page := op.PageBuilder[Tuple]{Paging: in.Paging}
	for w := lowest(walks); w != nil; w = lowest(walks) {
		if t, ok := w.show(); !page.Add(t, ok && in.fits(&t), op.Cursor(w.id)) {
			break
		}
		w.step()
	}
	return page.Page()
}

func (in *ListInput) fits(t *Tuple) bool {
	return (in.SubjectID == "" || t.SubjectID == shown(in.SubjectID)) && (in.ObjectID == "" || t.ObjectID == shown(in.ObjectID)) &&
		(in.Relation == "" || t.Relation == in.Relation)
}

// walk iterates over relationships ordered by ID.
type walk struct {
	id    urn.ID
	next  func() (key.Key, bool)
	show  func() (Tuple, bool)
	close func()
}

func (w *walk) step() {
	w.id = ""
	if k, ok := w.next(); ok {
		w.id = state.TailID(urn.PrefixTuple, k)
	}
}

// lowest returns the iterator with the lowest ID, or nil if all are at their end.
func lowest(walks []*walk) *walk {
	var first *walk
	for _, w := range walks {
		if w.id != "" && (first == nil || w.id < first.id) {
			first = w
		}
	}
	return first
}

func newWalk[R any](rows *state.Rows[R], show func(*R) (Tuple, bool)) *walk {
	w := &walk{
		next: func() (key.Key, bool) {
			if !rows.Next() {
				return nil, false
			}
			return rows.Key(), true
		},
		show:  func() (Tuple, bool) { return show(rows.Row()) },
		close: rows.Close,
	}
	w.step()
	return w
}

func (in *ListInput) walks(call *op.View) []*walk {
	v, at := call.View, call.At
	after := urn.ID(in.Cursor)
	written := func(r *Row) (Tuple, bool) {
		return r.ShownAt(v, at), r.InForce(v, at) && r.Key().inOrg(call) && !r.RefusedByCaller(call)
	}
	follows := func(m *tenancy.Membership) (Tuple, bool) {
		return implied(v, m, at), inEffect(v, m, at) && InOrg(call, m.ScopeID) && !m.RefusedByCaller(call)
	}
	var r state.Range
	if in.SubjectID != "" {
		r.Prefix = ofSubject(in.SubjectID, walkAll)
		if after != "" {
			r.After = ofSubject(in.SubjectID, walkAll, after)
		}
		walks := []*walk{newWalk(bySubject.Open(v, r), written)}
		if isPrincipal(in.SubjectID) && (in.ObjectID == "" || isScope(in.ObjectID)) {
			walks = append(walks, newWalk(tenancy.GrantsTo(v, in.SubjectID, after), follows))
		}
		return walks
	}
	r.Prefix = toObject(in.ObjectID, in.Relation)
	if after != "" {
		r.After = toObject(in.ObjectID, in.Relation, after)
	}
	walks := []*walk{newWalk(byObject.Open(v, r), written)}
	if isScope(in.ObjectID) && (in.Relation == "" || isRole(in.Relation)) {
		walks = append(walks, newWalk(tenancy.GrantsOn(v, in.ObjectID, after), follows))
	}
	return walks
}

// Package tuple implements relationships: a subject has a relation to an object. Applications
// create them, and memberships imply others. It also evaluates whether a subject has a
// relation.
package tuple

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on relation tuples.
var Ops = &op.Set{Noun: "tuple", Group: "Access", Short: "Grant access by a relation to an object", InOrgs: true, Doc: "A relation tuple connects a " +
	"subject to an object by a relation: a user is the owner of a document, a document is in a folder. Each active membership is a tuple too."}

// Entity is the entity name of relationships in the audit trail.
const Entity = "tuple"

// Row is a stored relationship. Only its end and its acceptance are ever changed; creating the same relationship
// again adds a new row. Relationships that follow from memberships are not stored here.
type Row struct {
	ID        urn.ID     `cbor:"1,keyasint" json:"id"`
	SubjectID urn.ID     `cbor:"2,keyasint" json:"subject_id"`
	Relation  string     `cbor:"3,keyasint" json:"relation"`
	ObjectID  urn.ID     `cbor:"4,keyasint" json:"object_id"`
	CreatedAt state.Time `cbor:"5,keyasint" json:"created_at"`
	CreatedBy urn.ID     `cbor:"6,keyasint" json:"created_by"`
	// Stay is the first membership of the stay with which the relationship ends. It is empty if
	// the relationship does not depend on a membership.
	Stay    urn.ID     `cbor:"7,keyasint,omitempty" json:"stay,omitempty"`
	EndedAt state.Time `cbor:"8,keyasint,omitempty" json:"ended_at,omitzero"`
	EndedBy urn.ID     `cbor:"9,keyasint,omitempty" json:"ended_by,omitempty"`
	Version uint64     `cbor:"10,keyasint" json:"version"`
	// Type is the application's type of an object, if the relationship grants rights on one.
	Type string `cbor:"11,keyasint,omitempty" json:"type,omitempty"`
	// OfferedBy is consent.Grant.OfferedBy.
	OfferedBy urn.ID `cbor:"12,keyasint,omitempty" json:"offered_by,omitempty"`
	// Extends is set for groups from feature level 11 on. Their members have the relationship too.
	Extends bool `cbor:"13,keyasint,omitempty" json:"extends,omitempty"`
}

// Key returns the subject, relation and object.
func (r *Row) Key() Key { return Key{r.SubjectID, r.Relation, r.ObjectID} }

// Rows are ordered by subject, object and relation; the newest one comes last.
var rows = state.NewTable(state.Spec[Row]{
	Space:     key.Tuple,
	Cacheable: state.AlwaysCacheable[Row],
	Key: func(r *Row) key.Key {
		return state.Key(key.Tuple, kind(r.SubjectID), r.SubjectID, kind(r.ObjectID), r.ObjectID, r.Relation, r.ID)
	},
	References: func(r *Row, to func(key.Key)) {
		refers(r.SubjectID, to)
		refers(r.ObjectID, to)
	},
	Indexes: []*state.Index[Row]{byID, bySubject, byObject, byOffer, byExtends},
})

// byID finds a row by ID.
var byID = state.IndexOn(key.TupleID, func(r *Row) []any { return []any{r.ID} })

// Parts of the index by subject: all relationships in order of creation, and those that grant
// rights on objects, by object and by type.
const (
	walkAll    = "all"
	walkObject = "object"
	walkType   = "type"
)

var bySubject = &state.Index[Row]{
	Space: key.TupleSubject,
	Keys: func(r *Row, add func(key.Key)) {
		if r.EndedAt != 0 {
			return
		}
		add(ofSubject(r.SubjectID, walkAll, r.ID))
		if r.grantsRights() {
			add(ofSubject(r.SubjectID, walkObject, r.ObjectID, r.ID))
			add(ofSubject(r.SubjectID, walkType, r.Type, r.ObjectID, r.ID))
		}
	},
}

func ofSubject(subject urn.ID, parts ...any) key.Key {
	return state.Key(key.TupleSubject, append([]any{kind(subject), subject}, parts...)...)
}

// byObject lists the relationships of an object in order of creation, for each relation and for
// all of them under an empty relation.
var byObject = &state.Index[Row]{
	Space: key.TupleObject,
	Keys: func(r *Row, add func(key.Key)) {
		if r.EndedAt == 0 {
			add(toObject(r.ObjectID, "", r.ID))
			add(toObject(r.ObjectID, r.Relation, r.ID))
		}
	},
}

func toObject(object urn.ID, relation string, parts ...any) key.Key {
	return state.Key(key.TupleObject, append([]any{kind(object), object, relation}, parts...)...)
}

// Find returns a stored relationship by ID, including one that has ended.
func Find(v state.View, id urn.ID) (*Row, bool) {
	if !urn.IsValid(id, urn.PrefixTuple) {
		return nil, false
	}
	return state.First(byID.Under(v, id))
}

// stored returns the row for a key that has not ended.
func stored(v state.View, k Key) (r *Row, ok bool) {
	prefix := state.Key(key.Tuple, kind(k.Subject), k.Subject, kind(k.Object), k.Object, k.Relation)
	state.Charge(v, state.RecordWork)
	all := state.ChargeLeftovers(v, rows.Scan(v, state.Range{Prefix: prefix, Reverse: true}))
	return state.First(state.Where(all, func(found *Row) bool { return found.EndedAt == 0 }))
}

// insert stores a new relationship and adds an audit record.
func insert(tx *op.Tx, k Key, by, stay, offeredBy urn.ID) *Row {
	r := &Row{
		ID: tx.NewID(urn.PrefixTuple), SubjectID: k.Subject, Relation: k.Relation, ObjectID: k.Object,
		CreatedAt: tx.Time(), CreatedBy: by, Stay: stay, Version: 1, OfferedBy: offeredBy,
		Extends: isPrincipal(k.Subject) && feature.GroupTuples.Enabled(tx) && relation.IsGroup(tx, k.Subject),
	}
	if kind(k.Object) == urn.PrefixObject {
		r.Type = state.OrZero(objects.Find(tx, k.Object)).Type
	}
	rows.Insert(tx.Tx, r)
	r.record(tx, "tuple_create", nil)
	return r
}

// end ends a relationship and adds an audit record.
func (r *Row) end(tx *op.Tx) {
	before := *r
	r.EndedAt, r.EndedBy = tx.Time(), tx.Caller.ID
	r.put(tx)
	r.record(tx, "tuple_delete", &before)
}

func (r *Row) put(tx *op.Tx) {
	r.Version++
	rows.Put(tx.Tx, r)
}

func (r *Row) record(tx *op.Tx, action string, before *Row) {
	tx.Record(op.Record{
		Action: action, Entity: Entity, TargetID: r.ID, ScopeID: r.scope(), Before: optional.Any(before), After: r,
		Metadata: []fault.Member{
			{Name: "subject_id", Value: string(r.SubjectID)},
			{Name: "relation", Value: r.Relation},
			{Name: "object_id", Value: string(r.ObjectID)},
		},
	})
}

// scope returns the scope that is the object of the relationship, or an empty ID.
func (r *Row) scope() urn.ID {
	if isScope(r.ObjectID) {
		return r.ObjectID
	}
	return ""
}

// Tuple is the representation of a relationship in replies.
type Tuple struct {
	ID             urn.ID     `json:"id" doc:"ID of the tuple"`
	SubjectType    string     `json:"subject_type" doc:"type of the subject"`
	SubjectID      urn.ID     `json:"subject_id" doc:"ID of the subject; a UUID for your own types"`
	Relation       string     `json:"relation" doc:"relation of the subject to the object"`
	ObjectType     string     `json:"object_type" doc:"type of the object"`
	ObjectID       urn.ID     `json:"object_id" doc:"ID of the object; a UUID for your own types"`
	CreatedAt      state.Time `json:"created_at" doc:"when it was created"`
	CreatedBy      urn.ID     `json:"created_by" doc:"who created it, or granted the membership"`
	CreatedByActor urn.ID     `json:"created_by_actor,omitempty" doc:"the agent or impersonator that acted for created_by, if any"`
	// MembershipID is the membership that a managed relationship follows from, or the first one
	// of the stay that the relationship ends with.
	MembershipID urn.ID `json:"membership_id,omitempty" doc:"ID of the membership that the tuple follows from or ends with; absent if it does not depend on one"`
	Extends      bool   `json:"extends,omitempty" doc:"whether the subject is a group whose members have the tuple too"`
	Accepted     *bool  `json:"accepted,omitempty" doc:"false for an offer, which gives access and nothing else; absent below feature level 11"`
}

// TableColumns implements op.Listed.
func (Tuple) TableColumns() []string {
	return []string{"id", "subject_name!", "relation!", "object_name!", "subject_type", "object_type", "accepted?", "created_at"}
}

// ShownAt is Shown with the member accepted.
func (r *Row) ShownAt(v state.View, at state.Time) Tuple {
	t := r.Shown()
	t.Accepted = consent.Shown(v, r.IsAccepted(v, at))
	return t
}

// Shown returns the representation of the relationship.
func (r *Row) Shown() Tuple {
	return Tuple{
		ID: r.ID, SubjectType: kind(r.SubjectID), SubjectID: shown(r.SubjectID), Relation: r.Relation,
		ObjectType: kind(r.ObjectID), ObjectID: shown(r.ObjectID), CreatedAt: r.CreatedAt, CreatedBy: r.CreatedBy, MembershipID: r.Stay,
		Extends: r.Extends,
	}
}

const (
	exampleID      urn.ID = "tup_01890a5d0c1e7000a000000000000041"
	exampleSubject urn.ID = "usr_01890a5d0c1e7000a000000000000001"
)

var (
	exampleKey = KeyInput{SubjectType: urn.PrefixUser, SubjectID: exampleSubject, Relation: "editor", ObjectType: urn.PrefixObject, ObjectID: sample.Object}
	example    = Tuple{
		ID: exampleID, SubjectType: urn.PrefixUser, SubjectID: exampleSubject, Relation: "editor",
		ObjectType: urn.PrefixObject, ObjectID: sample.Object, CreatedAt: sample.Time, CreatedBy: "root",
	}
)

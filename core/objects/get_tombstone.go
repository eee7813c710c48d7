package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// MarkerInput selects a deleted object.
type MarkerInput struct {
	ID urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
}

// Marker describes the deletion of an object.
type Marker struct {
	ObjectID     urn.ID     `json:"object_id" doc:"the object"`
	TombstonedAt state.Time `json:"tombstoned_at" doc:"time of the deletion"`
	TombstonedBy urn.ID     `json:"tombstoned_by" doc:"the principal that deleted it"`
	OnBehalfOf   urn.ID     `json:"on_behalf_of,omitempty" doc:"the user for whom an agent or an impersonator deleted it, if any"`
	Reason       string     `json:"reason" doc:"the reason that this principal stated"`
	LastVersion  uint64     `json:"last_version" doc:"the newest version at that time"`
}

// GetTombstone returns the details of a deletion to the owner of the object and to cluster
// administrators.
var GetTombstone = op.NewQuery(Ops, op.Spec[MarkerInput, Marker]{
	Name:    "get_tombstone",
	Summary: "Show when and why an object was deleted.",
	Route:   "GET /v1/objects/{id}/tombstone",
	Access:  op.May("read", op.Read, func(in MarkerInput) op.Target { return op.Object(in.ID) }).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: MarkerInput{ID: sample.Object},
	Result:  Marker{ObjectID: sample.Object, TombstonedAt: sample.Time, TombstonedBy: "alice", Reason: "obsolete", LastVersion: 1},
}, func(v *op.View, in MarkerInput) (Marker, error) {
	if h, ok := FindInBranch(v, in.ID); ok && h.draft != nil && h.draft.Deletes {
		x := current(v, h)
		return Marker{
			ObjectID: h.ID, TombstonedAt: x.CreatedAt, TombstonedBy: x.CreatedBy, OnBehalfOf: x.OnBehalfOf, Reason: x.ShownReason(v), LastVersion: h.Version,
		}, nil
	}
	t, ok := openTombstone(v, in.ID)
	if !ok {
		return Marker{}, op.NotFound()
	}
	if h, ok := Find(v, in.ID); ok && h.OwnerID != v.Caller.ID {
		v.AuditRead(h.ReadRecord()) // access by a cluster permission, not by a right to the object
	}
	return Marker{
		ObjectID: t.ObjectID, TombstonedAt: t.TombstonedAt, TombstonedBy: t.TombstonedBy, OnBehalfOf: t.OnBehalfOf,
		Reason: openReason(v, t.ObjectID, t.Reason, t.SealedReason), LastVersion: t.LastVersion,
	}, nil
})

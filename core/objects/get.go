package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// GetInput selects an object and optionally one of its versions.
type GetInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Version uint64 `json:"version,omitempty" op:"query,min=1" doc:"number of a version; the newest if absent"`
	Include string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: return a deleted object to its owner"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"scope of the referrers"`
	AllData bool   `json:"all_data,omitempty" op:"query" doc:"read the object of any owner; requires the permission data.read"`
	Related
}

// publicRead returns the object, unless the input names a version: the public reads only the newest one.
func (in GetInput) publicRead() op.PublicRead {
	if in.Version != 0 {
		return op.PublicRead{}
	}
	return op.PublicObject(in.ID)
}

// Get returns an object to callers with read access.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Object]{
	Name:      "get",
	Summary:   "Show an object.",
	Doc:       relatedDoc + " With expand or referrers, the response has no ETag.",
	Route:     "GET /v1/objects/{id}",
	Access:    op.Publicly(op.May("read", op.Read, func(in GetInput) op.Target { return op.Object(in.ID) }), GetInput.publicRead),
	Schema:    4,
	Faults:    []fault.Code{fault.Erased, fault.DependencyUnavailable, fault.ValidationFailed, fault.LimitExceeded},
	Cacheable: true,
	Example:   GetInput{ID: sample.Object},
	Result:    example,
	Validate: func(in *GetInput) *fault.Fault {
		if in.AllData && in.ScopeID != "" {
			return notWithAllData("scope_id")
		}
		return nil
	},
}, func(v *op.View, in GetInput) (Object, error) {
	h, ok := findIncluded(v, in.ID, in.Include != "")
	if !ok {
		return Object{}, op.NotFound()
	}
	var x *Version
	if in.Version == 0 {
		x = current(v, h)
	} else if x, ok = h.FindVersion(v, in.Version); !ok {
		return Object{}, op.NotFound()
	}
	o := queried(v, h, x)
	if err := x.whyAbsent(v, o.Data); err != nil {
		return Object{}, err
	}

	sent, connectors := state.Wired[Wiring](v.Now).SentBy(v, h)
	o.SentToPartner = sent
	if len(connectors) > 0 {
		o.SentBy = new(connectors)
	}

	v.AuditContentRead(h.ReadRecord())
	if in.Related != (Related{}) {
		return in.addTo(v, o, in.ScopeID)
	}
	return o, nil
})

// ReadRecord returns the audit record for a read of an object's content.
func (h *Header) ReadRecord() op.Record {
	return h.record("read")
}

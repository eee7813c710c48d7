package events

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// GetInput names an event.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=evt" doc:"ID of the event"`
}

// Get returns an event that the caller may see.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Event]{
	Name:    "get",
	Summary: "Show an event.",
	Route:   "GET /v1/events/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: Example.ID},
	Result:  Example,
}, func(v *op.View, in GetInput) (Event, error) {
	e, ok := Find(v, in.ID)
	if !ok || e.Revision > v.Revision() || !Visible(v, e) {
		return Event{}, op.DeniedAsNotFound("read", op.Target{Entity: Entity, ID: in.ID}, op.Decision{})
	}
	return Show(v, e), nil
})

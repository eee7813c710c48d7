package events

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxData is the maximum size of the data of a custom event, in bytes of canonical JSON.
const maxData = 20_000

// EmitInput describes a custom event.
type EmitInput struct {
	Type     string  `json:"type" op:"required" doc:"custom. and a name of up to 64 characters from a-z, 0-9, _ and ."`
	ScopeID  urn.ID  `json:"scope_id" op:"required,id=scp|org" doc:"the scope whose readers see the event"`
	TargetID urn.ID  `json:"target_id,omitempty" op:"compared,max=128" doc:"an object, scope or principal that the event is about; only its readers see the event; by default the scope"`
	Data     op.JSON `json:"data,omitempty" doc:"a JSON object of up to 20,000 bytes; it is deleted after 90 days"`
}

func (in *EmitInput) validate() *fault.Fault {
	switch name, ok := strings.CutPrefix(in.Type, custom+"."); {
	case !ok || !IsName(name):
		return Invalid("type", "must be custom.<name>, where the name has up to 64 characters from a-z, 0-9, _ and .")
	case len(in.Data) > maxData:
		return Invalid("data", "must have at most 20,000 bytes; store larger data in an object, and name it in target_id")
	case urn.ContainsToken(in.Data):
		return Invalid("data", "must not contain bearer tokens or API keys")
	}
	return nil
}

var exampleEmit = EmitInput{Type: "custom.order.paid", ScopeID: sample.Scope, Data: op.JSON(`{"order":1042}`)}

// Emit records a custom event.
var Emit = op.NewCommand(Ops, op.Spec[EmitInput, Event]{
	Name:    "emit",
	Since:   feature.Events,
	Summary: "Send an event of your application to the readers of a scope.",
	Route:   "POST /v1/events",
	Status:  201,
	Access:  op.May("create", op.Write, func(in EmitInput) op.Target { return op.Scope(in.ScopeID) }),
	Faults:  []fault.Code{fault.NotFound, fault.ScopeFrozen, fault.OrgNotActive},
	Example: exampleEmit,
	Result: Event{
		ID: Example.ID, Type: exampleEmit.Type, Time: Example.Time, Sequence: 42, Revision: 80, ActorID: "alice",
		TargetType: op.EntityScope, TargetID: exampleEmit.ScopeID, ScopeID: exampleEmit.ScopeID, Data: &exampleEmit.Data,
	},
	Undo:     op.Final("receivers may have acted on the event"),
	Validate: (*EmitInput).validate,
}, func(tx *op.Tx, in EmitInput) (Event, error) {
	target := targetOf(cmp.Or(in.TargetID, in.ScopeID))
	if err := tx.RequireLevel("read", op.Read, target); err != nil {
		return Event{}, err
	}
	if f := CheckOpen(tx, in.ScopeID); f != nil {
		return Event{}, f
	}
	in.Data = canon.OrEmptyObject(in.Data)
	e := Event{
		Type: in.Type, Time: tx.Time(), Revision: tx.Revision(), ActorID: tx.Caller.Actor(),
		TargetType: target.Entity, TargetID: target.ID, ScopeID: in.ScopeID, Data: &in.Data,
	}
	if h, ok := objects.Find(tx, target.ID); ok && target.Entity == op.EntityObject {
		e.TargetType = h.Type
	}
	e.OrgID, _ = tenancy.OrgOf(tx, in.ScopeID)
	e.ID = Add(tx, op.Record{Action: actionEmit, TargetType: e.TargetType, TargetID: e.TargetID, ScopeID: e.ScopeID}, in.Type[len(custom)+1:], in.Data)
	e.Sequence = tx.Head().Sequence + uint64(len(tx.Records()))
	return e, nil
})

// CheckOpen returns a fault if an existing scope or its organization accepts nothing new.
func CheckOpen(v state.View, id urn.ID) *fault.Fault {
	scope, _ := tenancy.Find(v, id)
	if above, _ := tenancy.OrgOf(v, id); above != "" && scope.CheckOpen(v) == nil {
		scope, _ = tenancy.Find(v, above)
	}
	return scope.CheckOpen(v)
}

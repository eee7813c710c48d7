package events

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// Target returns the target of a visible event as its get operation shows it at the revision of the event, with null for
// sealed texts. It returns nil if there is no such operation, or if the caller may not call it now. Reads of content are
// reported to the view.
func Target(v *op.View, e *Event) (op.JSON, error) {
	o, in := getter(v, e)
	if o == nil {
		return nil, nil
	}
	var out any
	var ok bool
	v.AtRevision(e.Revision, func(past state.View) {
		then := *v
		then.View, then.At = past, e.Time
		if out, ok = answer(&then, o, in); ok && o == tenancy.IsProjected.Operation {
			out, ok = tenancy.FindProjection(past, e.TargetID) // the query omits revoked ones
		}
	})
	if !ok {
		return nil, nil
	}
	raw, err := op.Marshal(out)
	if err != nil {
		return nil, err
	}
	return op.Unseal(o, raw, func(op.Sealed) (string, bool) { return "", false })
}

// KnownLeak is leak.Known for the target or the data of an event.
func KnownLeak(v *op.View, e *Event, document op.JSON) (*leak.Occurrence, bool) {
	if len(document) == 0 {
		return nil, false
	}
	return leak.Known(v, e.TargetID, document)
}

// KnownLeakInData is KnownLeak for the data of a result of Show. Only custom and inbound events have data that users wrote.
func KnownLeakInData(v *op.View, shown *Event) (*leak.Occurrence, bool) {
	if shown.Entry.Entity != Entity || shown.Data == nil {
		return nil, false
	}
	return KnownLeak(v, shown, *shown.Data)
}

// getter returns the query that shows the target of an event, and its input; nil if there is none.
func getter(v *op.View, e *Event) (*op.Operation, any) {
	target := e.target()
	switch {
	case target.ID != e.TargetID:
		return nil, nil
	case target.Entity == op.EntityObject:
		return objects.Get.Operation, objects.GetInput{ID: target.ID, Include: objects.Tombstoned}
	case target.Entity == op.EntityScope && urn.IsValid(target.ID, urn.PrefixOrg):
		return org.Get.Operation, org.GetInput{ID: target.ID}
	case target.Entity == tenancy.EntityProjection:
		return tenancy.IsProjected.Operation, tenancy.ShareInput{ID: e.ScopeID, ObjectID: stateAfter(v, e).ObjectID}
	}
	o, ok := v.Catalog.Lookup(sourceOf(target.Entity).get)
	if !ok {
		return nil, nil
	}
	input := canon.Value{Kind: canon.Object}
	for _, field := range o.Input.Fields {
		if field.Path {
			input = input.With(field.Name, canon.Value{Kind: canon.String, Text: string(target.ID)})
		}
	}
	in, f := op.Decode(o, input)
	if f != nil {
		return nil, nil
	}
	return o, in
}

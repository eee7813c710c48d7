package events

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/slicesx"
)

// EventType describes a type of events.
type EventType struct {
	Name        string `json:"name" doc:"the type, as in events and filters"`
	Entity      string `json:"entity" doc:"the kind of record that the events are about"`
	Description string `json:"description" doc:"when the events occur"`
}

// EventTypes is the result of Types.
type EventTypes struct {
	Items []EventType `json:"items" op:"max=1000" doc:"all types"`
}

// phrases end the descriptions of types whose word does not follow "was".
var phrases = map[string]string{
	lifecycleChanged:  "changed its status; data.lifecycle is the new one",
	"restored":        "was restored to an earlier state",
	"test":            "was sent a test message",
	"delivery_dead":   "has deliveries that are not retried any more; data.count is their number",
	"repinned":        "accepted a new log key of its partner",
	"rotation_due":    "is due for a rotation",
	"rotation_failed": "could not be rotated",
	"compromised":     "has a version that was marked as compromised",
	"leak_detected":   "was found in other data",
	stageChanged:      "was moved to a stage of a pipeline; data has pipeline_id, from and to",
	"expired":         "has expired",
}

// Types lists the event types.
var Types = op.NewQuery(Ops, op.Spec[op.Nothing, EventTypes]{
	Name:    "types",
	Summary: "List the types of events.",
	Route:   "GET /v1/events/types",
	Access:  op.Anyone("list"),
	Result:  EventTypes{[]EventType{{"object.updated", op.EntityObject, "An object was updated."}}},
}, func(*op.View, op.Nothing) (EventTypes, error) {
	all := []EventType{
		{custom + ".*", custom, "An application sent an event with event.emit."},
		{inbound + ".*", inbound, "Another system sent a webhook to the source with this name. The type of the message can follow the name."},
	}
	entities := slices.Concat(sources, slicesx.Map(record.Kinds(), sourceOfKind))
	slices.SortFunc(entities, func(a, b source) int { return cmp.Compare(a.entity, b.entity) })
	for _, s := range entities {
		for word := range strings.FieldsSeq(s.words) {
			all = append(all, EventType{s.entity + "." + word, s.entity, s.noun + " " + cmp.Or(phrases[word], "was "+word) + "."})
		}
	}
	return EventTypes{all}, nil
})

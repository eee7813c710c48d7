package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxRequests limits the tests and redeliveries that wait for one endpoint.
const maxRequests = 100

var sent = op.Final("a request that was sent cannot be recalled")

// Queued names an event that will be sent once.
type Queued struct {
	EventID urn.ID `json:"event_id" doc:"the event; the list of deliveries shows the result"`
}

// Test sends the event webhook.test.
var Test = op.NewCommand(Ops, op.Spec[GetInput, Queued]{
	Name:    "test",
	Since:   feature.Events,
	Summary: "Send the event webhook.test to a webhook, regardless of its filters.",
	Doc:     "It is sent once, also while the webhook is paused or disabled. A failure does not change its status.",
	Route:   "POST /v1/webhooks/{id}/test",
	Status:  202,
	Access:  forOwner("test"),
	Faults:  []fault.Code{fault.LimitExceeded},
	Example: GetInput{ID: exampleID},
	Result:  Queued{exampleEvent},
	Undo:    sent,
}, func(tx *op.Tx, in GetInput) (Queued, error) {
	e, err := findSending(tx, "test", in.ID)
	if err != nil {
		return Queued{}, err
	}
	return request(tx, e.ID, events.IDOf(tx.RecordWithID(endpoints.Entry("test", e))))
})

// RedeliverInput is the input of Redeliver.
type RedeliverInput struct {
	ID      urn.ID `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
	EventID urn.ID `json:"event_id" op:"path,id=evt" doc:"ID of the event"`
}

// Redeliver sends one event again.
var Redeliver = op.NewCommand(Ops, op.Spec[RedeliverInput, Queued]{
	Name:    "redeliver",
	Since:   feature.Events,
	Summary: "Send one event to a webhook again.",
	Doc:     "It is sent once, also while the webhook is paused or disabled. A failure does not change its status.",
	Route:   "POST /v1/webhooks/{id}/deliveries/{event_id}/redeliver",
	Status:  202,
	Access:  forOwner("redeliver"),
	Faults:  []fault.Code{fault.LimitExceeded},
	Example: RedeliverInput{ID: exampleID, EventID: exampleEvent},
	Result:  Queued{exampleEvent},
	Undo:    sent,
	// Events depend on the release, so apply does not look at them. The sender checks access again.
	Prepare: func(env op.Env, in *RedeliverInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) error {
			if in.unknownAtLevel(v) {
				return op.NotFound()
			}
			if e, ok := Find(v, in.ID); !ok || !e.Manageable(v) || e.checkOpen(v) != nil {
				return nil // the handler rejects it
			}
			if event, ok := events.Find(v, in.EventID); !ok || !Sees(v, in.ID, event) {
				return op.NotFound()
			}
			return nil
		})
	},
}, func(tx *op.Tx, in RedeliverInput) (Queued, error) {
	if in.unknownAtLevel(tx) {
		return Queued{}, op.NotFound()
	}
	e, err := findSending(tx, "redeliver", in.ID)
	if err != nil {
		return Queued{}, err
	}
	tx.Record(endpoints.Entry("redeliver", e))
	return request(tx, e.ID, in.EventID)
})

// unknownAtLevel reports whether the event cannot exist at the feature level of the cluster.
func (in *RedeliverInput) unknownAtLevel(v state.View) bool {
	_, number := in.EventID.CutNumber()
	return number > 0 && !feature.NumberedEvents.Enabled(v)
}

// Sees reports whether a caller that manages an endpoint can see an event. That includes the tests of the endpoint.
func Sees(v *op.View, endpoint urn.ID, event *events.Event) bool {
	return event.Type == "webhook.test" && event.TargetID == endpoint || events.Visible(v, event)
}

func request(tx *op.Tx, endpoint, event urn.ID) (Queued, error) {
	p, _ := ProgressOf(tx, endpoint)
	if len(p.Requests) >= maxRequests {
		return Queued{}, fault.New(fault.LimitExceeded, "%d tests and redeliveries are waiting for this webhook; try again later, or use a replay", maxRequests)
	}
	p.Requests = append(slices.Clip(p.Requests), event)
	progress.Put(tx.Tx, p)
	return Queued{event}, nil
}

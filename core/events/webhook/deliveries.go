package webhook

import (
	"cmp"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The statuses of a delivery.
const (
	Delivered  = "delivered"
	Waiting    = "waiting"
	Dead       = "dead"
	Suppressed = "suppressed"
)

// TooManyHops is the reason of a delivery that was suppressed to end a loop.
const TooManyHops = "too-many-hops"

// Delivery is one event for one endpoint.
type Delivery struct {
	EventID       urn.ID     `json:"event_id" doc:"the event or the notification, which is also the header webhook-id"`
	EventType     string     `json:"event_type" doc:"its type"`
	Status        string     `json:"status" doc:"delivered, waiting, dead, or suppressed if the owner had no access or the event has too many hops"`
	Reason        string     `json:"reason,omitempty" doc:"too-many-hops if it is suppressed because its event has passed four webhooks"`
	NextAttemptAt state.Time `json:"next_attempt_at,omitempty" doc:"the earliest time of the next retry"`
	Attempts      []Attempt  `json:"attempts" doc:"the recent attempts, oldest first"`
}

// Columns implements op.Tabular.
func (Delivery) Columns() []string {
	return []string{"event_id", "event_type", "status", "reason", "next_attempt_at"}
}

// DeliveriesInput is the input of Deliveries.
type DeliveriesInput struct {
	ID      urn.ID `json:"id" op:"path,id=whk" doc:"ID of the webhook"`
	Status  string `json:"status,omitempty" op:"query,enum=delivered|waiting|dead|suppressed" doc:"only deliveries with this status"`
	EventID urn.ID `json:"event_id,omitempty" op:"query,id=evt|ntf" doc:"only the delivery of this event or notification"`
	op.Paging
}

// Deliveries lists the deliveries of an endpoint.
var Deliveries = op.NewQuery(Ops, op.Spec[DeliveriesInput, op.Page[Delivery]]{
	Name:    "deliveries",
	Schema:  2,
	Summary: "List the recent deliveries of a webhook with their attempts, newest event first.",
	Doc: "Up to 5,000 undelivered events are kept, each with its last attempt. " +
		"Other attempts are listed for up to 7 days; under load, only the newest ones. Events that you could never see are omitted.",
	Route:   "GET /v1/webhooks/{id}/deliveries",
	Cost:    5,
	Access:  endpoints.Managed("list"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: DeliveriesInput{ID: exampleID},
	Result:  op.NewPage([]Delivery{{EventID: exampleEvent, EventType: "object.updated", Status: Delivered, Attempts: []Attempt{{Attempt: 1, StartedAt: sample.Time, DurationMS: 12, Status: 204}}}}, ""),
	Validate: func(in *DeliveriesInput) *fault.Fault {
		event, _ := urn.ID(in.Cursor).CutNumber()
		return op.Paging{Cursor: string(event)}.CheckCursor(events.Prefix, urn.PrefixNotification)
	},
}, func(v *op.View, in DeliveriesInput) (op.Page[Delivery], error) {
	e, err := endpoints.FindManaged(v, "list", in.ID)
	if err != nil {
		return op.Page[Delivery]{}, err
	}
	newestFirst := slices.SortedFunc(maps.Values(in.gather(v)), func(a, b *Delivery) int { return compareIDs(b.EventID, a.EventID) })
	shown := state.Where(slices.Values(newestFirst), func(d *Delivery) bool { return (in.Status == "" || d.Status == in.Status) && d.show(v, e) })
	return op.PageBy(shown, in.Paging, op.Whole, func(d *Delivery) op.Cursor { return op.Cursor(d.EventID) }), nil
})

// compareIDs orders events and notifications by time.
func compareIDs(a, b urn.ID) int {
	return events.CompareIDs(a[len(events.Prefix):], b[len(events.Prefix):])
}

// maxListedMessages limits the waiting and the dead messages that are listed.
const maxListedMessages = 1000

// gather returns the deliveries that the cursor and the event filter select.
func (in *DeliveriesInput) gather(v *op.View) map[urn.ID]*Delivery {
	all := map[urn.ID]*Delivery{}
	change := func(event urn.ID, fn func(d *Delivery)) {
		if in.EventID != "" && event != in.EventID || in.Cursor != "" && compareIDs(event, urn.ID(in.Cursor)) >= 0 {
			return
		}
		if all[event] == nil {
			all[event] = &Delivery{EventID: event, Status: Dead, Attempts: []Attempt{}}
		}
		fn(all[event])
	}
	for b := range batches.Under(v.Now, in.ID) {
		for i, a := range b.Attempts {
			if a.StartedAt+keptFor > v.Time {
				change(b.Events[i], func(d *Delivery) { d.addAttempt(a) })
			}
		}
	}
	for u := range undeliveredOf(v.Now, in.ID) {
		change(u.Event, func(d *Delivery) { d.addUndelivered(v.Now, u) })
	}
	for _, status := range []string{outbox.Waiting, outbox.Dead} {
		n := 0
		outbox.Each(v.Now, outbox.Webhook, string(in.ID)+messageSuffix, status, func(r *outbox.Row) bool {
			change(urn.ID(r.Reference), func(d *Delivery) {
				d.Status, d.NextAttemptAt = r.Status, r.DueAt
				if r.Reason == outbox.AccessRevoked {
					d.Status = Suppressed
				}
			})
			n++
			return n < maxListedMessages
		})
	}
	if p, ok := ProgressOf(v.Now, in.ID); ok {
		for _, event := range p.Requests {
			change(event, func(d *Delivery) { d.Status = Waiting })
		}
	}
	return all
}

func (d *Delivery) addAttempt(a Attempt) {
	d.Attempts = append(d.Attempts, a)
	if a.Error == "" {
		d.Status = Delivered
	}
}

func (d *Delivery) addUndelivered(v state.View, u *undeliveredEvent) {
	if len(d.Attempts) == 0 && u.Last != nil {
		d.addAttempt(*u.Last)
	}
	switch row, waits := u.waiting(v); {
	case waits:
		d.Status, d.NextAttemptAt = Waiting, row.DueAt
	case u.Suppressed:
		d.Status = Suppressed
	default:
		d.Status = Dead
	}
}

// show completes a delivery for the caller. It returns false if the caller must not learn of the event.
func (d *Delivery) show(v *op.View, e *Endpoint) bool {
	// The owner has received the requests, unless it now uses a more restricted key.
	receiver := e.OwnerID == v.Caller.ID && v.Caller.Covers(e.Restrictions.Scopes) && (v.Caller.OrgID == "" || v.Caller.OrgID == e.Restrictions.OrgID)
	visible := receiver && urn.IsValid(d.EventID, urn.PrefixNotification)
	d.EventType = MessageType
	if event, ok := events.Find(v, d.EventID); ok {
		d.EventType, receiver = event.Type, receiver && (event.Time > e.TransferredAt || Sees(v, e.ID, event))
		visible = receiver && len(d.Attempts) > 0 || Sees(v, e.ID, event) || receiver && sawThen(v, event)
		if d.Status == Suppressed && event.Hops >= events.MaxHops {
			d.Reason = TooManyHops
		}
	}
	slices.SortStableFunc(d.Attempts, func(a, b Attempt) int { return cmp.Compare(a.StartedAt, b.StartedAt) })
	for i, a := range d.Attempts {
		d.Attempts[i].Answer = ""
		if receiver && a.Answer != "" && v.Sealer != nil {
			d.Attempts[i].Answer, _ = v.Sealer.Unseal(op.Sealed(a.Answer))
		}
	}
	return visible
}

// sawThen reports whether the caller could read the target of an event when it occurred.
func sawThen(v *op.View, event *events.Event) (saw bool) {
	if urn.IsValid(event.TargetID, urn.PrefixObject) {
		v.AtRevision(event.Revision, func(past state.View) {
			saw = v.DecideAt(past, event.Time, "read", op.Read, op.Object(event.TargetID)).Allowed
		})
	}
	return saw
}

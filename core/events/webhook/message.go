package webhook

import (
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A message is a request that is not an event, such as a notification. It is an outbox row from the start. Messages have a
// destination of their own, so that a backlog of them never stops the events of the endpoint.

const (
	// MessageType is the type of all messages.
	MessageType   = "notification.created"
	messageSuffix = "/notifications"
)

// Enqueue adds a message. The reference of its row is the header webhook-id.
func (e *Endpoint) Enqueue(tx *op.Tx, r outbox.Row) {
	r.Kind, r.Destination, r.OwnerID = outbox.Webhook, string(e.ID)+messageSuffix, e.OwnerID
	outbox.Add(tx, r)
}

// Messages returns the waiting messages of an endpoint.
func Messages(v state.View, endpoint urn.ID) *outbox.Queue {
	return outbox.QueueOf(v, outbox.Webhook, string(endpoint)+messageSuffix)
}

// WithMessages returns the endpoints for which messages wait.
func WithMessages(v state.View) (endpoints []urn.ID) {
	for q := range outbox.Queues(v, outbox.Webhook) {
		if id, ok := strings.CutSuffix(q.Destination, messageSuffix); ok {
			endpoints = append(endpoints, urn.ID(id))
		}
	}
	return endpoints
}

// MessageOutcome is the result for one message.
type MessageOutcome struct {
	WebhookID  urn.ID   `json:"webhook_id" op:"required,id=whk" doc:"the endpoint"`
	Row        urn.ID   `json:"row" op:"required,id=out" doc:"the outbox row"`
	Result     string   `json:"result" op:"required,enum=delivered|failed|deferred|suppressed" doc:"what happened"`
	RetryAfter int      `json:"retry_after,omitempty" doc:"the pause in seconds that the receiver asked for"`
	Attempt    *Attempt `json:"attempt,omitempty" doc:"the request, if there was one"`
}

// settleMessages applies the outcomes for the endpoint of a batch, and adds their attempts to it.
func settleMessages(tx *op.Tx, b *batch, f *failures, outcomes []MessageOutcome) {
	for _, o := range outcomes {
		if o.WebhookID != b.Endpoint {
			continue
		}
		row, ok := outbox.Load(tx, o.Row)
		if ok && o.Attempt != nil {
			b.Events, b.Attempts = append(b.Events, urn.ID(row.Reference)), append(b.Attempts, *o.Attempt)
		}
		switch {
		case !ok:
		case o.Result == Delivered:
			outbox.Delete(tx, row.ID)
		case o.Result == Suppressed:
			outbox.Settle(tx, outbox.Outcome{Result: outbox.AccessRevoked}.Of(row))
			f.count++
		case o.Result == Failed && o.Attempt != nil:
			f.settle(tx, row, o.Attempt, o.Attempt.failure(o.RetryAfter))
			f.count++
		}
	}
	if len(outcomes) > 0 {
		Messages(tx, b.Endpoint).Advance(tx)
	}
}

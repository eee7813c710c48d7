package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxMessages limits the notifications of an endpoint that are in memory. Each report makes room for more.
const maxMessages = 256

// loadMessages loads the notifications that are due first. Those that have started stay.
func (q *queue) loadMessages(v *op.View) {
	q.messages = slices.DeleteFunc(q.messages, func(d *delivery) bool { return d.phase == ready })
	waiting := webhook.Messages(v, q.id)
	if waiting.Waiting == 0 {
		return
	}
	started := q.messages
	waiting.Each(v, func(id urn.ID, _ state.Time) bool {
		if slices.ContainsFunc(started, func(d *delivery) bool { return d.row.ID == id }) {
			return true
		}
		if row, ok := outbox.Load(v, id); ok && row.Revision >= q.stored.Dropped {
			q.messages = append(q.messages, &delivery{event: &events.Event{ID: urn.ID(row.Reference)}, row: row, message: true})
		}
		return len(q.messages) < maxMessages
	})
}

// messageBody returns the body for the row of a notification, and its event. The body is nil if it must not be sent.
func messageBody(owner *op.View, id urn.ID) (body []byte, cause *events.Event, err error) {
	row, ok := outbox.Load(owner, id)
	if !ok || row.Status != outbox.Waiting || row.Skipped(owner) || row.Expired(owner.Time) {
		return nil, nil, nil
	}
	n, ok := notifications.Find(owner.Now, urn.ID(row.Reference))
	if ok {
		cause, ok = events.Find(owner, n.EventID)
	}
	if ok && cause.Hops < events.MaxHops {
		body, err = notifications.WebhookBody(owner, n.ID)
	}
	return body, cause, err
}

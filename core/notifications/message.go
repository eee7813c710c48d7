package notifications

import (
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Message is a notification for a channel that leaves the cluster.
type Message struct {
	Header
	// Values include the title and the body.
	Values mail.Values
}

// message judges the recipient's status, its preference and its access again, and the access of the callers of others.
func (r *Row) message(v *op.View, channel string, others ...*op.View) (*Message, bool) {
	recipient, active := rule.ViewOf(v, r.RecipientID)
	if !active || PreferencesOf(v.Now, r.RecipientID).Setting(r.Topic, channel) == Off {
		return nil, false
	}
	values, visible := r.render(append([]*op.View{recipient}, others...)...)
	values.Data = nil // a digest would keep the data of all its events
	return &Message{r.Header, values}, visible
}

// MailOf returns the content of the e-mail for a notification. It returns false if the e-mail must be dropped. The view must
// belong to a background task.
func MailOf(v *op.View, recipient, id urn.ID) (*Message, bool) {
	r, ok := Find(v.Now, id)
	if !ok || r.RecipientID != recipient {
		return nil, false
	}
	return r.message(v, rule.Email)
}

// knowsRecipients reports whether the owner of an endpoint may learn the members of a scope, and that an event belongs to it.
// An owner that has left the scope can still see the events of its own objects.
func knowsRecipients(v *op.View, owner, scope urn.ID, e *events.Event) bool {
	v, active := rule.ViewOf(v, owner)
	if !active || scope == "" {
		return false
	}
	header, ok := tenancy.Find(v.Now, scope)
	return ok && (v.Decide("read", op.Admin, op.Scope(scope)).Allowed || header.CheckList(v) == nil && events.InScope(v, e, scope))
}

// WebhookBody returns the body of the request for a notification, for the view of the endpoint's owner. It returns nil if the
// request must be dropped.
func WebhookBody(owner *op.View, id urn.ID) ([]byte, error) {
	r, ok := Find(owner.Now, id)
	if !ok {
		return nil, nil
	}
	if e, ok := r.event(owner); !ok || r.RecipientID != owner.Caller.ID && !knowsRecipients(owner, owner.Caller.ID, r.ScopeID, e) {
		return nil, nil
	}
	m, ok := r.message(owner, rule.Webhook, owner)
	if !ok {
		return nil, nil
	}
	type data struct {
		ID          urn.ID  `json:"id"`
		RecipientID urn.ID  `json:"recipient_id"`
		RuleID      *urn.ID `json:"rule_id"`
		EventID     urn.ID  `json:"event_id"`
		Topic       string  `json:"topic"`
		ScopeID     urn.ID  `json:"scope_id,omitempty"`
		Texts
	}
	return op.Marshal(struct {
		Type      string     `json:"type"`
		Timestamp state.Time `json:"timestamp"`
		Data      data       `json:"data"`
	}{webhook.MessageType, m.CreatedAt, data{m.ID, m.RecipientID, m.RuleID, m.EventID, m.Topic, m.ScopeID, textsOf(m.Values)}})
}

// Digest returns the unread notifications of daily topics whose numbers are above from and at most to; see NumberAt. It
// returns up to limit of those that the recipient can see now, newest first, and the number of older ones. The view must belong
// to a background task, unless limit is 0.
func Digest(v *op.View, recipient urn.ID, from, to uint64, limit int) (items []*Message, further int) {
	b, preferences := inboxOf(v.Now, recipient), PreferencesOf(v.Now, recipient)
	from = max(from, system.CopyOf(v.Now).Revision<<numberBits) // a copy omits the notifications of its original
	newest := after(key.Notification, recipient, to+1)
	newest.Reverse = true
	rows.Scan(v.Now, newest)(func(r *Row) bool {
		switch {
		case r.Number <= from:
			return false
		case !r.Daily || b.current(r).Status != StatusUnread || preferences.Setting(r.Topic, rule.Email) != Daily:
		case len(items) == limit:
			further++
		default:
			if m, ok := r.message(v, rule.Email); ok {
				items = append(items, m)
			}
		}
		return true
	})
	return items, further
}

package webhook

import (
	"cmp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
)

func TestLoopThroughSourceEnds(t *testing.T) {
	w := newWorld(t)
	scope, _ := w.share()
	h := w.hook(w.alice, webhook.CreateInput{EventTypes: []string{"object.created", "inbound.*"}})
	must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, TargetTypes: op.Put([]string{})})
	source := must(w, w.alice, inbox.Create.Call, inbox.CreateInput{Name: "echo", ScopeID: scope, Secret: h.Secret})
	w.create(w.alice)
	var last inbox.Receipt
	for hops := 1; hops <= events.MaxHops; hops++ {
		m := h.next()
		w.equal(m.header.Get(events.HeaderHops), hops)
		request := op.SignedRequest{Body: string(m.body), Headers: map[string]string{}}
		for name := range m.header {
			request.Headers[strings.ToLower(name)] = m.header.Get(name)
		}
		last = must(w, w.As(""), inbox.Receive.Call, inbox.ReceiveInput{ID: source.ID, SignedRequest: request})
		m.answer(202)
	}
	ended := &message{Event: events.Event{ID: last.EventID}}
	w.equal(h.await(ended, webhook.Suppressed, 0).Reason, webhook.TooManyHops)
	must(w, w.alice, webhook.Redeliver.Call, webhook.RedeliverInput{ID: h.ID, EventID: last.EventID})
	h.await(ended, webhook.Suppressed, 0)
	h.drained()
	w.equal(cmp.Or(h.rows(), len(h.events(webhook.DeadType))), 0)
}

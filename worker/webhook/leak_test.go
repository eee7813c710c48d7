package webhook

import (
	"bytes"
	"net/http"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	password = "k7Qw-9xZp-2Lm4"
	leaking  = `{"dsn":"postgres://app:` + password + `@db"}`
)

// find makes the password a secret of alice, with a finding in an object.
func (w *world) find(object urn.ID) leak.DismissInput {
	db := must(w, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: password}).ID
	w.System(leak.Report.Operation, leak.ReportInput{Found: []leak.Found{{SecretID: db, Version: 1, ObjectID: object, ObjectVersion: 2}}})
	return leak.DismissInput{Input: secrets.Input{ID: db}, ObjectID: object}
}

func (m *message) has(text string) bool { return bytes.Contains(m.body, []byte(text)) }

func TestFullPayloadOmitsAKnownLeak(t *testing.T) {
	w := newWorld(t)
	bob := w.User("bob")
	scope, note := w.share()
	must(w, w.For(w.Host("application"), alice), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "bob"})
	own, other := w.hook(w.alice, webhook.CreateInput{Payload: webhook.Full}), w.hook(bob, webhook.CreateInput{Payload: webhook.Full})
	must(w, w.alice, objects.Update.Call, objects.UpdateInput{ID: note, Data: op.JSON(leaking)})
	for _, h := range []*hook{own, other} {
		h.await(h.next().answer(http.StatusInternalServerError), webhook.Waiting, 1)
	}
	finding := w.find(note)
	w.restartAfter(time.Minute)
	var event urn.ID
	for _, h := range []*hook{own, other} {
		m := h.next().answer(http.StatusNoContent)
		w.equal([]bool{m.has(password), m.Truncated, m.has(`"withheld":true`)}, []bool{false, true, h == own})
		h.await(m, webhook.Delivered, 2)
		event = m.ID
	}
	other.always.Store(http.StatusNoContent)
	w.update(note)
	w.equal(own.next().answer(http.StatusNoContent).has(`"data":{"n":`), true)
	redeliver := func() *message {
		must(w, w.alice, webhook.Redeliver.Call, webhook.RedeliverInput{ID: own.ID, EventID: event})
		return own.next().answer(http.StatusNoContent)
	}
	held := redeliver()
	w.equal(held.has(password), false)
	own.await(held, webhook.Delivered, 3)
	must(w, w.alice, leak.Dismiss.Call, finding)
	w.equal(redeliver().has(password), true)
}

func TestDataOfAnEventOmitsAKnownLeak(t *testing.T) {
	w := newWorld(t)
	w.startNotifier()
	h, _, scope, _ := w.notifying()
	note := w.create(w.alice)
	h.await(h.next().answer(http.StatusNoContent), webhook.Delivered, 1)
	must(w, w.alice, rule.Create.Call, rule.CreateInput{
		EventTypes: []string{"custom.*"}, ScopeID: scope, Recipients: rule.Recipients{Principals: []urn.ID{alice}},
		Channels: []string{rule.Webhook}, WebhookID: h.ID, Topic: "billing", Body: "uses {{data.dsn}}",
	})
	must(w, w.alice, events.Emit.Call, events.EmitInput{Type: "custom.paid", ScopeID: scope, TargetID: note, Data: op.JSON(leaking)})
	for range 2 { // the event, and its notification
		m := h.next().answer(http.StatusInternalServerError)
		w.equal(m.has(password), true)
		h.await(m, webhook.Waiting, 1)
	}
	w.find(note)
	w.restartAfter(time.Minute)
	for range 2 {
		w.equal(h.next().answer(http.StatusNoContent).has(password), false)
	}
}

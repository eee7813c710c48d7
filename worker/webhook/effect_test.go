package webhook

import (
	"net/http"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
)

func TestWebhookSelectsByEffect(t *testing.T) {
	w := newWorld(t)
	note := w.create(w.alice)
	before := w.Published()
	byEffect := w.hook(w.alice, webhook.CreateInput{Effects: []string{events.Updated}})
	byType := w.hook(w.alice, webhook.CreateInput{EventTypes: []string{"object.updated"}})

	w.create(w.alice)
	w.update(note)
	for _, h := range []*hook{byEffect, byType} {
		m := h.next().answer(http.StatusNoContent)
		w.equal([]any{m.Type, m.Effect}, "[object.updated updated]")
	}

	w.Call(w.alice, "rollback.create", `{"target":%q,"at":"%d"}`, note, before)
	m := byEffect.next().answer(http.StatusNoContent)
	w.equal([]any{m.Type, m.Effect}, "[object.restored updated]")

	w.update(note)
	m = byType.next().answer(http.StatusNoContent)
	w.equal([]any{m.Type, m.Version}, "[object.updated 4]")
}

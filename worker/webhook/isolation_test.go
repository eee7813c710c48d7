package webhook

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

func TestSlowOwnersLeaveRoom(t *testing.T) {
	w := newWorld(t)
	w.stop()
	var slow *hook
	for _, owner := range []op.Runner{w.User("bob"), w.User("carol"), w.User("dave"), w.User("erin"), w.User("frank")} {
		slow = w.hook(owner, webhook.CreateInput{Name: "h2"})
		for range maxRequests / maxPerEndpoint {
			must(w, owner, webhook.Create.Call, webhook.CreateInput{URL: slow.URL, TargetTypes: slow.TargetTypes})
		}
		for range maxPerEndpoint {
			w.create(owner)
		}
	}
	h := w.hook(w.alice, webhook.CreateInput{})
	w.start()
	slow.next() // the others have taken all shared requests before
	h.drained()
}

func TestScopeFilterRevealsNoShare(t *testing.T) {
	w := newWorld(t)
	bob := w.User("bob")
	_, note := w.share("bob")
	left, _ := w.share("bob")
	h := w.hook(bob, webhook.CreateInput{ScopeID: left})
	h.always.Store(204)
	must(w, bob, tenancy.Leave.Call, tenancy.ScopeInput{ID: left})
	must(w, w.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: left, ObjectID: note})
	w.update(note)
	var updated uint64
	w.equal(w.Look(func(v state.View) error {
		updated = audit.Size(v)
		return nil
	}), nil)
	w.await(func() bool {
		p, _ := h.progress()
		return p.Position.Sequence >= updated
	})
	w.equal([]int{len(h.messages), len(h.list(""))}, "[0 0]")
}

func TestOldFailureDoesNotShortenOutage(t *testing.T) {
	var h health
	failure := &attempt{delivery: &delivery{}, number: 1, outcome: webhook.Outcome{Result: webhook.Failed, Attempt: &webhook.Attempt{}}}
	h.record(failure, state.Day)
	for range unreachableAfter {
		h.record(failure, 30*state.Day)
	}
	if !h.unreachable() || h.disable != "" {
		t.Fatalf("at the start of an outage: %+v", h)
	}
}

func TestNewFilterAppliesAfterTest(t *testing.T) {
	w := newWorld(t)
	h := w.hook(w.alice, webhook.CreateInput{EventTypes: []string{"object.created"}})
	h.unreachable()
	w.update(w.create(w.alice))
	h.silent()
	must(w, w.alice, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, EventTypes: op.Put([]string{"object.updated"})})
	w.Clock.Advance(time.Minute)
	w.equal(h.next().answer(204).Type, "object.updated")
}

package webhook

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/runner"
)

// startNotifier runs the task that creates notifications, until stop is called or the test ends.
func (w *world) startNotifier() (stop func()) {
	return w.runTask(func(context.Context) runner.Task { return notify.Task(w.Gateway, &notify.Totals{}, w.config.Log) })
}

// notifying returns an endpoint that receives the notifications of a scope's viewer, and a function that causes one.
func (w *world) notifying() (h *hook, bob op.Runner, scope urn.ID, emit func()) {
	bob = w.User("bob")
	scope, _ = w.share()
	must(w, w.For(w.Host("application"), alice), tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "bob"})
	h = w.hook(w.alice, webhook.CreateInput{})
	must(w, w.alice, rule.Create.Call, rule.CreateInput{
		EventTypes: []string{"custom.*"}, ScopeID: scope, Recipients: rule.Recipients{Roles: []tenancy.Role{tenancy.Viewer}},
		Channels: []string{rule.Webhook}, WebhookID: h.ID, Topic: "billing", Body: "in {{scope_name}}",
	})
	return h, bob, scope, func() { must(w, w.alice, events.Emit.Call, events.EmitInput{Type: "custom.paid", ScopeID: scope}) }
}

func TestNotificationIsSignedAndRetried(t *testing.T) {
	w := newWorld(t)
	w.startNotifier()
	h, bob, scope, emit := w.notifying()
	emit()
	first := h.next().answer(http.StatusInternalServerError)
	var body struct {
		Type string
		Data notifications.Notification
	}
	w.equal(json.Unmarshal(first.body, &body), nil)
	n := body.Data
	w.equal([]any{body.Type, n.RecipientID, n.Topic, n.Title, n.Body}, []any{"notification.created", "bob", "billing", "custom.paid", "in team"})
	w.equal([]any{first.header.Get("Webhook-Id"), w.verifies(first, h.Secret)}, []any{n.ID, true})
	h.await(first, webhook.Waiting, 1)
	w.restartAfter(time.Minute)
	second := h.next().answer(http.StatusNoContent)
	w.equal([]any{second.ID, second.header.Get("Webhook-Attempt")}, []any{n.ID, 2})
	w.equal(h.await(second, webhook.Delivered, 2).EventType, "notification.created")
	w.equal(len(must(w, bob, notifications.List.Call, notifications.ListInput{}).Items), 0)

	emit()
	revoked := h.next().answer(http.StatusInternalServerError)
	h.await(revoked, webhook.Waiting, 1)
	must(w, w.alice, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: scope, PrincipalID: "bob"})
	w.Clock.Advance(time.Minute)
	h.await(revoked, webhook.Suppressed, 1)
	h.drained()
}

func TestNotificationFromTheBacklogIsSent(t *testing.T) {
	w := newWorld(t)
	stop := w.startNotifier()
	h, _, _, emit := w.notifying()
	must(w, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: system.TenantLimits{Recipients: 1}})
	emit()
	emit()
	first := h.next().answer(http.StatusOK)
	h.await(first, webhook.Delivered, 1)
	w.await(func() bool {
		waiting, err := runner.Read(w.Gateway, func(v state.View) int { return len(slices.Collect(backlog.All(v))) })
		w.equal(err, nil)
		return waiting > 0
	})
	h.drained()
	stop() // a running task would not notice that the clock jumps
	w.Clock.Advance(2 * time.Hour)
	w.startNotifier()
	w.equal(h.next().answer(http.StatusOK).ID != first.ID, true)
}

func TestNotificationWaitsForQuietHours(t *testing.T) {
	w := newWorld(t)
	w.startNotifier()
	h, bob, _, emit := w.notifying()
	must(w, bob, notifications.SetPreferences.Call, notifications.SetPreferencesInput{QuietHours: &notifications.QuietHours{Start: "23:00", End: "06:00"}})
	emit()
	w.await(func() bool { return len(h.list(webhook.Waiting)) == 1 })
	h.drained()
	w.Clock.Advance(6 * time.Hour)
	w.equal(urn.IsValid(h.next().answer(http.StatusOK).ID, urn.PrefixNotification), true)
}

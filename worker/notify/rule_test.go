package notify

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRuleLeavesOutTheActor(t *testing.T) {
	w := newWorld(t)
	r := w.rule(rule.CreateInput{ExcludeActor: true, Recipients: rule.Recipients{Roles: []tenancy.Role{tenancy.Owner, tenancy.Viewer}}})
	w.notify(1)
	w.equal([]any{len(w.inbox(w.alice)), len(w.inbox(w.bob))}, []any{0, 1})
	testkit.Do(w.t, w.alice, rule.Update.Call, rule.UpdateInput{ID: r.ID, ExcludeActor: new(false)})
	w.notify(1)
	w.equal(len(w.inbox(w.alice)), 1)
}

func TestTextsShowOnlyReadableData(t *testing.T) {
	w := newWorld(t)
	const title = "Invoice {{data.number}}."
	hook := testkit.Do(w.t, w.alice, webhook.Create.Call, webhook.CreateInput{URL: "https://app.example/hooks"})
	w.rule(rule.CreateInput{Title: title, Channels: []string{rule.InApp, rule.Webhook}, WebhookID: hook.ID})
	auditor := w.person("auditor") // it sees all events, but not their data
	_, err := w.Admin().Run(t.Context(), &op.Call{Op: "principal.permit", Input: op.JSON(`{"id":"auditor","permission":"audit.read"}`)})
	w.equal(err, nil)
	testkit.Do(w.t, auditor, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*"}, Title: title, Recipients: rule.Recipients{Principals: []urn.ID{auditor.id}}})
	testkit.Do(w.t, w.alice, events.Emit.Call, events.EmitInput{Type: "custom.paid", ScopeID: w.scope, Data: op.JSON(`{"number":1042}`)})
	w.process()
	n := w.inbox(w.bob)[0]
	w.equal([]any{n.Title, w.inbox(auditor)[0].Title}, []any{"Invoice 1042.", "Invoice ."})
	w.view(func(v *op.View) {
		owner, _ := rule.ViewOf(v, w.alice.id)
		body, err := notifications.WebhookBody(owner, n.ID)
		w.equal([]any{strings.Contains(string(body), "Invoice 1042."), err}, []any{true, nil})
	})
}

func TestAdministratorsStopRulesWithoutTheirContent(t *testing.T) {
	w := newWorld(t)
	r := w.rule(rule.CreateInput{Name: "paid", Title: "private", Body: "private", Topic: "private", EventTypes: []string{"custom.paid", "custom.private"}})
	in := rule.GetInput{ID: r.ID}
	hidden := func(shown rule.Rule, status string) {
		t.Helper()
		text, _ := op.Marshal(shown)
		w.equal([]any{shown.ID, shown.OwnerID, shown.Status, strings.Contains(string(text), "private"), shown.Recipients}, []any{r.ID, w.alice.id, status, false, rule.Recipients{}})
	}
	w.equal(len(testkit.Do(w.t, w.Admin(), rule.List.Call, rule.ListInput{}).Items), 0)
	w.equal(len(testkit.Do(w.t, w.bob, rule.List.Call, rule.ListInput{All: true}).Items), 0)
	w.equal(testkit.Do(w.t, w.alice, rule.List.Call, rule.ListInput{All: true}).Items[0].Title, "private")
	hidden(testkit.Do(w.t, w.Admin(), rule.List.Call, rule.ListInput{All: true}).Items[0], rule.Active)
	_ = testkit.Fails(w.t, fault.NotFound, w.bob, rule.Pause.Call, in)

	hidden(testkit.Do(w.t, w.Admin(), rule.Pause.Call, in), rule.Paused)
	w.emit()
	hidden(testkit.Do(w.t, w.Admin(), rule.Resume.Call, in), rule.Active)
	w.notify(1)
	w.equal(len(w.inbox(w.bob)), 1)
	hidden(testkit.Do(w.t, w.Admin(), rule.Archive.Call, in), rule.Archived)
	_ = testkit.Fails(w.t, fault.PreconditionFailed, w.alice, rule.Resume.Call, in)
}

package notify

import (
	"testing"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
)

// The former administrator still sees the events of the object, through another scope.
func TestWebhookRevealsNoMemberToAFormerAdministrator(t *testing.T) {
	w := newWorld(t)
	adam, note := w.person("adam"), w.note(true)
	w.join(adam.id, tenancy.Admin)
	other := testkit.Do(w.t, w.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "Other"}).ID
	testkit.Do(w.t, w.hosted, tenancy.Add.Call, tenancy.AddInput{ID: other, PrincipalID: adam.id})
	testkit.Do(w.t, w.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: other, ObjectID: note})
	hook := testkit.Do(w.t, adam, webhook.Create.Call, webhook.CreateInput{URL: "https://app.example/hooks"}).ID
	testkit.Do(w.t, adam, rule.Create.Call, rule.CreateInput{
		EventTypes: []string{"object.updated"}, ScopeID: w.scope, Recipients: rule.Recipients{Roles: []tenancy.Role{tenancy.Viewer}},
		Channels: []string{rule.InApp, rule.Webhook}, WebhookID: hook,
	})
	expect := func(listed int, leaves bool) {
		t.Helper()
		w.update(note)
		w.process()
		all := w.inbox(w.bob)
		w.view(func(v *op.View) {
			owner, _ := rule.ViewOf(v, adam.id)
			body, err := notifications.WebhookBody(owner, all[len(all)-1].ID)
			w.equal([]any{len(all), webhook.Messages(v, hook).Waiting, body != nil, err}, []any{listed, 1, leaves, nil})
		})
	}
	expect(1, true)
	testkit.Do(w.t, w.alice, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: w.scope, PrincipalID: adam.id})
	testkit.Do(w.t, adam, objects.Get.Call, objects.GetInput{ID: note})
	expect(2, false)
}

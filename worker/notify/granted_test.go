package notify

import (
	"testing"

	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRuleOfAScopeCoversTheObjectsOfItsGrants(t *testing.T) {
	w := newWorld(t)
	root := w.Admin()
	blog := urn.ID(w.Call(root, "scope.create", `{"name":"blog","model_key":"app/blog"}`)["id"].(string))
	w.Call(root, "principal.permit", `{"id":"root","permission":"data.read"}`)
	w.Call(root, "contract.set", `{"type":"post","schema":{},"grants":{"g":{"to_scope":%q,"when":"data.n = 1"}}}`, blog)
	w.Call(root, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, blog, w.bob.id)
	testkit.Do(t, root, rule.Create.Call, rule.CreateInput{
		Name: "posts", ScopeID: blog, EventTypes: []string{"object.created"}, Title: "A post",
		Recipients: rule.Recipients{Roles: []tenancy.Role{tenancy.Viewer}},
	})

	w.Call(w.alice, "object.create", `{"type":"post","data":{"n":0}}`)
	published := w.Call(w.alice, "object.create", `{"type":"post","data":{"n":1}}`)["id"]
	w.process()

	all := w.inbox(w.bob)
	w.equal(len(all), 1)
	w.equal([]any{all[0].TargetID, all[0].More}, []any{published, 0})
}

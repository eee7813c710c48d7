package webhook

import (
	"testing"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/urn"
)

func TestWebhookOfAScopeGetsAWithdrawalWithoutContent(t *testing.T) {
	w := newWorld(t)
	root := w.Admin()
	bob := w.User("bob")
	blog := urn.ID(w.Call(root, "scope.create", `{"name":"blog","model_key":"app/blog"}`)["id"].(string))
	w.Call(root, "principal.permit", `{"id":"root","permission":"data.read"}`)
	w.Call(root, "contract.set", `{"type":"note","schema":{},"grants":{"g":{"to_scope":%q,"when":"data.n = 1"}}}`, blog)
	w.Call(root, "scope.add_member", `{"id":%q,"principal_id":"bob","role":"admin"}`, blog)
	h := w.hook(bob, webhook.CreateInput{ScopeID: blog, EventTypes: []string{"object.updated"}})

	post := w.Call(w.alice, "object.create", `{"type":"note","data":{"n":1}}`)["id"]
	for _, n := range []int{2, 3} {
		w.Call(w.alice, "object.patch", `{"id":%q,"patch":{"n":%d}}`, post, n)
	}

	m := h.next().answer(200)
	w.equal([]any{m.Version, len(m.Target) <= len("null")}, "[2 true]")

	w.Call(w.alice, "object.patch", `{"id":%q,"patch":{"n":1}}`, post)
	w.equal(h.next().answer(200).Version, 4)
}

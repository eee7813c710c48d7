package webhook

import (
	"net/http"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

const sam = "usr_01890a5d0c1e7000a0000000000000b1"

func TestCustomEventsOfOfferedScope(t *testing.T) {
	w := newWorld(t)
	owner := w.User(sam)
	scope, object := w.share()
	must(w, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: sam})
	all, named := w.hook(owner, webhook.CreateInput{}), w.hook(owner, webhook.CreateInput{ScopeID: scope})
	must(w, w.alice, events.Emit.Call, events.EmitInput{Type: "custom.paid", ScopeID: scope, TargetID: object})
	w.equal(named.next().answer(http.StatusNoContent).Type, "custom.paid")
	w.update(object)
	w.equal(all.next().answer(http.StatusNoContent).Type, "object.updated")
	all.drained()
	w.equal(len(all.list(webhook.Suppressed)), 0)
}

func TestWebhookOfFormerMember(t *testing.T) {
	w := newWorld(t)
	owner := w.User(sam)
	id := must(w, w.alice, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
	m := must(w, w.alice, org.AddMember.Call, org.AddMemberInput{ID: id, UsrID: sam, Role: tenancy.Admin})
	h := w.hook(owner, webhook.CreateInput{ScopeID: id})
	must(w, owner, webhook.Update.Call, webhook.UpdateInput{ID: h.ID, ScopeID: op.Clear[urn.ID]()})
	h.drained()
	must(w, w.alice, org.Remove.Call, org.MembershipInput{ID: m.ID})
	w.create(owner)
	w.await(func() bool {
		p, _ := h.progress()
		return p.Undelivered > 0
	})
	w.equal(len(h.messages), 0)

	taken := must(w, w.alice, webhook.Transfer.Call, webhook.TransferInput{GetInput: h.id()})
	h.owner = w.alice
	w.equal(len(h.list("")), 0)
	must(w, w.alice, webhook.Resume.Call, webhook.ResumeInput{ID: h.ID})
	note := must(w, w.alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	got := h.next().answer(http.StatusNoContent)
	w.equal([]any{got.TargetID, w.verifies(got, taken.Secret), w.verifies(got, h.Secret)}, []any{note, true, false})
}

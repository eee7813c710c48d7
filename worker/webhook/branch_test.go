package webhook

import (
	"net/http"
	"testing"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

func TestOnlyReadersOfTheOriginalLearnOfADraft(t *testing.T) {
	w := newWorld(t)
	bob, carol := w.User("bob"), w.User("carol")
	_, note := w.share("bob")
	branch := must(w, w.alice, environments.Create.Call, environments.CreateInput{Name: "b", Branch: true})
	must(w, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: branch.ScopeID, PrincipalID: "bob"})
	must(w, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: branch.ScopeID, PrincipalID: "carol"})
	inBranch := webhook.CreateInput{ScopeID: branch.ScopeID}
	reader, member, outside := w.hook(bob, inBranch), w.hook(carol, inBranch), w.hook(w.alice, webhook.CreateInput{})

	input := op.JSON(`{"id":"` + note + `","data":{"n":1}}`)
	if _, err := w.alice.Run(w.ctx, &op.Call{Op: objects.Update.Name, Input: input, Trace: op.Trace{EnvironmentID: branch.ID}}); err != nil {
		t.Fatal(err)
	}
	m := reader.next().answer(http.StatusNoContent)
	w.equal([]any{m.Type, m.TargetID == note}, "[object.created false]")

	reader.always.Store(http.StatusNoContent)
	marker := w.Call(w.alice, objects.Create.Name, `{"type":"note","data":{},"environment_id":%q}`, branch.ID)["id"]
	m = member.next().answer(http.StatusNoContent)
	member.await(m, webhook.Delivered, 1)
	progress, _ := member.progress()
	w.equal([]any{m.TargetID, progress.Undelivered}, []any{marker, 0})
	outside.drained()
}

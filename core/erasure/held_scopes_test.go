package erasure_test

import (
	"testing"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/erasure"
)

// Ann has left an object in Sam's environment. The hold is placed before the request, or when the erasure has reached a step.
func TestHeldObjectOfAFormerMemberProtectsTheEnvironment(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ filter, step string }{
		{`"target_id":%[1]q`, ""},
		{`"actor_id":%[2]q`, ""},
		{`"actor_id":%[2]q`, erasure.StepRecords},
		{`"scope_id":%[3]q`, erasure.StepRecords},
	} {
		w := newWorld(t)
		sam, asSam := w.user()
		ann, asAnn := w.user()
		env := w.do(asSam, "environment.create", `{"name":"$"}`)
		home := env["scope_id"].(string)
		w.join(asSam, asAnn, home, ann, "editor")
		note := w.id(asAnn, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env["id"])
		w.do(asAnn, "scope.leave", `{"id":%q}`, home)
		w.do(w.Admin(), "hold.place", `{"name":"unrelated","target_id":"root"}`)
		hold := func() { w.do(w.Admin(), "hold.place", `{"name":"case",`+test.filter+`}`, note, ann, home) }
		if test.step == "" {
			hold()
			testkit.EqualText(t, w.do(w.Admin(), "erasure.create", dryRunOf, sam)["held_scopes"], 1)
		}
		id := w.id(w.Admin(), "erasure.create", erasureOf, sam)
		if test.step != "" {
			w.leadTo(id, test.step)
			hold()
		}
		w.lead()
		e := w.expect(id, erasure.Running)
		testkit.EqualText(t, []any{e["held_scopes"], e["waiting_for"], e["holds"]}, "[1 [legal hold] [case]]")
		w.expectScope(home, planted, "active")
		w.do(w.Admin(), "hold.release", `{"name":"case"}`)
		w.lead()
		w.expect(id, erasure.Erased)
		w.verify()
	}
}

func TestSearchThatMissedAHoldIsRepeated(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	scope := w.id(asSam, "scope.create", `{"name":"$"}`)
	id := w.id(w.Admin(), "erasure.create", erasureOf, sam)
	w.leadTo(id, erasure.StepObjects)
	w.do(w.Admin(), "hold.place", `{"name":"case","scope_id":%q}`, scope)
	w.do(w.Gateway.System(), "erasure.step", `{"id":%q,"step":"objects","done":true}`, id)
	testkit.EqualText(t, w.expect(id, erasure.Running)["step"], erasure.StepObjects)
}

// leadTo runs a running erasure until it has reached a step.
func (w *world) leadTo(id, step string) {
	w.t.Helper()
	var leader worker.Eraser
	for range 10 {
		if w.expect(id, erasure.Running)["step"] == step {
			return
		}
		_, _, err := leader.Round(w.t.Context(), w.Gateway)
		w.check(err)
	}
	w.t.Fatalf("the erasure does not reach the step %s", step)
}

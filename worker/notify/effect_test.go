package notify

import (
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRuleSelectsByEffect(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{EventTypes: []string{"object.*"}, Effects: []string{events.Deleted}})

	creation := op.Call{Op: "object.create", RequestID: "creation"}
	testkit.Call(t, w.alice, creation, map[string]any{"type": "note", "data": map[string]any{}, "scope_id": w.scope})
	w.update(w.note(true))
	w.process()
	w.equal(len(w.inbox(w.bob)), 0)

	testkit.Call(t, w.alice, op.Call{Op: "rollback.create"}, map[string]any{"request_id": "creation"})
	w.process()

	inbox := w.inbox(w.bob)
	if len(inbox) != 1 || inbox[0].Title != "object.restored" {
		t.Errorf("after the rollback of a creation, the inbox is %+v, want one notification of object.restored", inbox)
	}
}

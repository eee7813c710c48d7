package flow_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOwningAnObjectGivesNoRightToApproveIt(t *testing.T) {
	w := newWorld(t)
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft"))
	w.Refused(fault.PermissionDenied, w.bob, "pipeline.move", w.to(w.doc, "approved"))
	w.Refused(fault.PermissionDenied, w.join(w.docs, "vic", "viewer"), "pipeline.move", w.to(w.doc, "draft"))
	w.Call(w.alice, "pipeline.move", w.to(w.doc, "approved"))
	w.edit(w.doc)
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft"))
	away := w.undo("pipeline.move")
	w.Refused(fault.RollbackDenied, w.bob, "rollback.create", away)
	w.Call(w.alice, "rollback.create", away)
	w.equal([]any{w.listed("stage"), w.listed("object_version"), w.listed("changed"), w.listed("number")}, "[[approved] [1] [true] [4]]")
	w.Refused(fault.RollbackDenied, w.bob, "rollback.create", w.undo("rollback.create"))
}

func TestRollbackOfTheFirstMove(t *testing.T) {
	w := newWorld(t)
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft"))
	w.Call(w.bob, "rollback.create", w.undo("pipeline.move"))
	w.equal(w.listed("stage"), "[]")
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft", "from", ""))
	history := object{"id": w.review, "object_id": w.doc, "limit": 2}
	page := w.Call(w.bob, "pipeline.history", history)
	w.equal(column(page, "number"), []int{3, 2})
	w.equal(column(page, "from"), []any{nil, "draft"})
	w.equal(column(page, "to"), []string{"draft", ""})
	history["cursor"] = page["next_cursor"]
	w.equal(w.column(w.bob, "pipeline.history", history, "number"), "[1]")
	type move struct{ from, to any }
	var moves []move
	for _, data := range w.column(w.bob, "event.list", object{"type": "object.stage_changed", "target_id": w.doc}, "data") {
		w.equal(data.(object)["pipeline_id"], w.review)
		moves = append(moves, move{data.(object)["from"], data.(object)["to"]})
	}
	w.equal(moves, []move{{"", "draft"}, {"draft", ""}, {"", "draft"}})
}

// traces returns the events and the audit entries about an object that its owner sees.
func (w *world) traces(id string) string {
	return fmt.Sprint(w.column(w.bob, "event.list", object{"target_id": id}, "id"), w.column(w.bob, "audit.entries", object{"target_id": id}, "id"))
}

func TestReaderCannotMoveAnObjectInItsOwnScope(t *testing.T) {
	w := newWorld(t)
	w.join(w.docs, "dan", "viewer")
	own := w.pipeline(w.dan, w.scope(w.dan), `[{"name":"rejected"}]`)
	before := w.traces(w.doc)
	w.Refused(fault.NotFound, w.dan, "pipeline.move", w.to(w.doc, "rejected", "id", own))
	w.Refused(fault.NotFound, w.dan, "pipeline.history", object{"id": own, "object_id": w.doc})
	w.equal(w.traces(w.doc), before)
	w.equal(w.Call(w.bob, "object.get", object{"id": w.doc})["version"], 1)
}

func TestOnlyMembersSeePipelinesAndMoves(t *testing.T) {
	w := newWorld(t)
	parent := w.scope(w.alice)
	w.docs = w.Call(w.alice, "scope.create", object{"name": "child", "parent_id": parent})["id"].(string)
	w.review = w.pipeline(w.alice, w.docs, `[{"name":"draft"}]`)
	w.join(w.docs, "bob", "editor")
	doc := w.shared("note")
	w.Call(w.bob, "scope.leave", object{"id": w.docs})
	outside := []op.Runner{w.bob, w.dan, w.join(w.docs, "gus", "guest"), w.join(parent, "pat", "admin")}
	before := w.traces(doc)
	w.Call(w.alice, "pipeline.move", w.to(doc, "draft"))
	w.equal(w.traces(doc), before)
	for _, as := range append(outside, w.Admin()) {
		w.Refused(fault.NotFound, as, "pipeline.get", object{"id": w.review})
		w.Refused(fault.NotFound, as, "pipeline.objects", object{"id": w.review})
		w.Refused(fault.NotFound, as, "pipeline.move", w.to(doc, "draft"))
		w.equal(w.column(as, "pipeline.list", object{"scope_id": w.docs}, "id"), "[]")
	}
	for _, as := range outside {
		w.equal(w.column(as, "event.list", object{"type": "object.stage_changed,pipeline.*", "scope_id": w.docs}, "id"), "[]")
	}
	w.equal(w.column(w.alice, "event.list", object{"type": "object.*", "target_id": doc}, "type"), "[object.created object.stage_changed]")
}

func TestRulesDenyMovesToAStage(t *testing.T) {
	for _, target := range []string{"scope", "object", "object_type", "principal"} {
		t.Run(target, func(t *testing.T) {
			w := newWorld(t)
			w.Call(w.Admin(), "principal.create", object{"id": "robot", "kind": "service"})
			w.Call(w.alice, "scope.add_member", object{"id": w.docs, "principal_id": "robot", "role": "admin"})
			robot := w.As(w.Call(w.Admin(), "key.create", object{"id": "robot", "name": "robot"})["token"].(string))
			conditions := object{"action": "stage_transition", "stage": "approved", "principal_kind": "service", "object_type": "invoice", "scope_id": w.docs}
			rule := w.Call(w.Admin(), "rule.create", object{"name": "people", "rule_type": "access", "effect": "deny", "conditions": conditions})["id"]
			id := map[string]string{"scope": w.docs, "object": w.doc, "object_type": "invoice", "principal": "robot"}[target]
			w.Call(w.Admin(), "rule.bind", object{"id": rule, "target_type": target, "target_id": id})
			w.Call(robot, "pipeline.move", w.to(w.doc, "draft"))
			w.equal(w.Refused(fault.PermissionDenied, robot, "pipeline.move", w.to(w.doc, "approved"))["denied_by"], rule)
			w.Call(robot, "pipeline.move", w.to(w.shared("note"), "approved"))
			w.Call(w.alice, "pipeline.move", w.to(w.doc, "approved"))
		})
	}
}

func TestTransitions(t *testing.T) {
	w := newWorld(t)
	w.review = w.pipeline(w.alice, w.docs, `[{"name":"a","entry":true,"next":["b"]},{"name":"b"},{"name":"c","next":[]}]`)
	denied := func(stage, want string) {
		t.Helper()
		f := w.Refused(fault.StageTransitionDenied, w.bob, "pipeline.move", w.to(w.doc, stage))
		w.equal([]any{f["current"], f["allowed"]}, want)
	}
	denied("b", "[ [a]]")
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "a"))
	denied("a", "[a [b]]")
	denied("c", "[a [b]]")
	w.Refused(fault.VersionConflict, w.bob, "pipeline.move", w.to(w.doc, "b", "from", "b"))
	w.Refused(fault.VersionConflict, w.bob, "pipeline.move", w.to(w.doc, "b", "version", 2))
	w.equal(w.Refused(fault.ValidationFailed, w.bob, "pipeline.move", w.to(w.doc, "z"))["pointer"], "/to")
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "b", "from", "a", "version", 1))
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "c"))
	denied("a", "[c []]")
	w.edit(w.doc)
	w.equal(w.Call(w.bob, "pipeline.move", w.to(w.doc, "c"))["object_version"], 2)
	w.Call(w.alice, "pipeline.update", object{"id": w.review, "stages": op.JSON(`[{"name":"a","entry":true},{"name":"b"}]`)})
	denied("b", "[c [a]]")
	w.Call(w.alice, "pipeline.archive", object{"id": w.review})
	w.Refused(fault.InvalidTransition, w.bob, "pipeline.move", w.to(w.doc, "a"))
}

func TestInvalidStages(t *testing.T) {
	w := newWorld(t)
	for stages, pointer := range map[string]string{
		`[{"name":"a"},{"name":"a"}]`:    "/stages/1/name",
		`[]`:                             "/stages",
		`[{"name":"a","next":["z"]}]`:    "/stages/0/next/0",
		`[{"name":"a","role":"viewer"}]`: "/stages/0/role",
		"[" + strings.Repeat(`{"name":"a"},`, 50) + `{"name":"a"}]`: "/stages",
	} {
		w.equal(w.Refused(fault.ValidationFailed, w.alice, "pipeline.create", object{"name": "x", "scope_id": w.docs, "stages": op.JSON(stages)})["pointer"], pointer)
		w.equal(w.Refused(fault.ValidationFailed, w.alice, "pipeline.update", object{"id": w.review, "stages": op.JSON(stages)})["pointer"], pointer)
	}
	w.equal(w.column(w.alice, "pipeline.list", object{}, "version"), "[1]")
}

func TestListOfObjects(t *testing.T) {
	w := newWorld(t)
	second := w.shared("note")
	w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft"))
	w.Call(w.bob, "pipeline.move", w.to(second, "draft"))
	before := w.now()
	w.Call(w.alice, "pipeline.move", w.to(w.doc, "approved"))
	page := w.Call(w.alice, "pipeline.objects", object{"id": w.review, "limit": 1})
	w.equal(column(page, "object_id"), []string{second})
	w.equal(w.column(w.alice, "pipeline.objects", object{"id": w.review, "limit": 1, "cursor": page["next_cursor"]}, "object_id"), []string{w.doc})
	w.equal(column(w.callAt(w.alice, before, "pipeline.objects", object{"id": w.review, "stage": "draft"}), "object_id"), []string{w.doc, second})
	w.equal(column(w.callAt(w.alice, before, "pipeline.history", object{"id": w.review, "object_id": w.doc}), "to"), "[draft]")

	w.Call(w.bob, "scope.unproject", object{"id": w.docs, "object_id": second})
	w.equal(w.column(w.bob, "pipeline.objects", object{"id": w.review}, "object_id"), []string{w.doc})
	w.equal(column(w.callAt(w.alice, before, "pipeline.objects", object{"id": w.review}), "object_id"), []string{w.doc})
	w.Refused(fault.NotFound, w.bob, "pipeline.move", w.to(second, "draft"))
	w.Call(w.bob, "object.delete", object{"id": w.doc})
	w.equal(w.column(w.bob, "pipeline.objects", object{"id": w.review}, "object_id"), "[]")
}

func TestVerifyFindsAStageWithoutItsMove(t *testing.T) {
	w := newWorld(t)
	moved, err := flow.Move.Call(t.Context(), w.bob, flow.MoveInput{ObjectInput: flow.ObjectInput{ID: urn.ID(w.review), ObjectID: urn.ID(w.doc)}, To: "draft"})
	w.equal(err, nil)
	moved.Stage = "approved"
	w.equal(w.Confirmed(t.Context(), func(v *op.View) error {
		_, problem := flow.Verify(v, &moved.ObjectStage)
		w.equal(problem, "its stage differs from its newest move")
		return nil
	}), nil)
}

func TestConditionStageNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	w := &world{Solo: testkit.At(t, 10), t: t}
	rule := object{"name": "people", "rule_type": "access", "effect": "deny", "conditions": object{"stage": "approved"}}
	w.equal(w.Refused(fault.ValidationFailed, w.Admin(), "rule.create", rule)["pointer"], "/conditions/stage")
}

// Each case keeps alice a member of the scope, and takes away the right to read the object.
func TestHistoryOfAStageNeedsTheObject(t *testing.T) {
	t.Parallel()
	for name, hide := range map[string]func(w *world){
		"rule": func(w *world) {
			rule := w.Call(w.Admin(), "rule.create", object{"name": "hide", "rule_type": "access", "effect": "deny", "conditions": object{"action": "read"}})
			w.Call(w.Admin(), "rule.bind", object{"id": rule["id"], "target_type": "object", "target_id": w.doc})
		},
		"archived scope": func(w *world) { w.Call(w.alice, "scope.archive", object{"id": w.docs}) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft"))
			stage := object{"entity": flow.EntityStage, "id": w.column(w.Admin(), "audit.entries", object{"operation": "pipeline.move"}, "target_id")[0]}
			w.Call(w.alice, "temporal.history", stage)
			hide(w)
			w.Refused(fault.NotFound, w.alice, "pipeline.history", object{"id": w.review, "object_id": w.doc})
			w.Refused(fault.NotFound, w.alice, "temporal.history", stage)
			w.Refused(fault.NotFound, w.alice, "temporal.reconstruct", stage)
			if name != "rule" {
				w.Call(w.Admin(), "temporal.history", stage)
			}
		})
	}
}

func TestMoveKeepsItsReason(t *testing.T) {
	w := newWorld(t)
	w.Call(w.bob, "pipeline.move", object{"id": w.review, "object_id": w.doc, "to": "draft", "reason": "first look"})
	w.equal(w.column(w.alice, "pipeline.history", object{"id": w.review, "object_id": w.doc}, "reason"), "[first look]")
}

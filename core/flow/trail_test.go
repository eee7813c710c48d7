package flow_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const publishing = `[{"name":"draft"},{"name":"approved","role":"admin"},{"name":"published"},{"name":"retired"}]`

// newPublishing returns a world whose pipeline has editors' stages after the approval. alice has approved doc.
func newPublishing(t *testing.T) *world {
	w := newWorld(t)
	w.approveInPublishing()
	return w
}

func (w *world) approveInPublishing() {
	w.review = w.pipeline(w.alice, w.docs, publishing)
	w.moves(w.bob, "draft")
	w.moves(w.alice, "approved")
}

func (w *world) moves(as op.Runner, stages ...string) {
	w.t.Helper()
	for _, stage := range stages {
		w.Call(as, "pipeline.move", w.to(w.doc, stage))
	}
}

func (w *world) needsApproval(as op.Runner, stage string) {
	w.t.Helper()
	f := w.Refused(fault.PermissionDenied, as, "pipeline.move", w.to(w.doc, stage))
	w.equal([]any{f["changed_since"], f["role"]}, "[approved admin]")
}

// rewrite writes the current data of doc again.
func (w *world) rewrite(as op.Runner) {
	w.Call(as, "object.update", object{"id": w.doc, "data": w.Call(w.bob, "object.get", object{"id": w.doc})["data"]})
}

func TestChangeAfterApprovalNeedsItsRole(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(w *world){
		"update": func(w *world) { w.edit(w.doc) },
		"patch":  func(w *world) { w.Call(w.bob, "object.patch", object{"id": w.doc, "patch": object{"a": 1}}) },
		"modify": func(w *world) { w.Call(w.bob, "object.modify", object{"id": w.doc, "add": object{"data.n": 1}}) },
		"rollback": func(w *world) {
			w.edit(w.doc)
			w.moves(w.alice, "approved")
			w.Call(w.bob, "rollback.create", w.undo("object.update"))
		},
		"after publishing":  func(w *world) { w.moves(w.bob, "published"); w.edit(w.doc) },
		"back to the start": func(w *world) { w.edit(w.doc); w.moves(w.bob, "draft") },
		"shared again": func(w *world) {
			share := object{"id": w.docs, "object_id": w.doc}
			w.Call(w.bob, "scope.unproject", share)
			w.edit(w.doc)
			w.Call(w.bob, "scope.project", share)
		},
		"approval rolled back": func(w *world) {
			w.edit(w.doc)
			w.moves(w.bob, "draft")
			w.moves(w.alice, "approved")
			w.Call(w.alice, "rollback.create", w.undo("pipeline.move"))
		},
		"role raised later": func(w *world) {
			w.Call(w.alice, "pipeline.update", object{"id": w.review, "stages": op.JSON(`[{"name":"approved"},{"name":"published"}]`)})
			w.edit(w.doc)
			w.moves(w.bob, "approved", "published")
			w.edit(w.doc)
			w.Call(w.alice, "pipeline.update", object{"id": w.review, "stages": op.JSON(publishing)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPublishing(t)
			change(w)
			w.needsApproval(w.bob, "published")
			w.needsApproval(w.bob, "retired")
			w.moves(w.alice, "published") // it counts as an approval
			w.moves(w.bob, "retired", "draft", "published")
		})
	}
}

func TestEachHigherStageNeedsItsOwnRole(t *testing.T) {
	w := newWorld(t)
	w.review = w.pipeline(w.alice, w.docs, `[{"name":"signed","role":"owner"},{"name":"approved","role":"admin"},{"name":"published"}]`)
	ann := w.join(w.docs, "ann", "admin")
	w.moves(w.alice, "signed", "approved")
	w.edit(w.doc)
	w.equal(w.Refused(fault.PermissionDenied, ann, "pipeline.move", w.to(w.doc, "approved"))["role"], "owner")
	w.moves(w.alice, "signed")
	w.needsApproval(w.bob, "published")
	w.moves(ann, "approved")
	w.moves(w.bob, "published")
}

func TestRollbackDoesNotForgetAnApproval(t *testing.T) {
	w := newWorld(t)
	w.review = w.pipeline(w.alice, w.docs, publishing)
	stage := w.Call(w.bob, "pipeline.move", w.to(w.doc, "draft"))["id"]
	back := object{"target": stage, "at": w.now()}
	w.moves(w.alice, "approved")
	w.moves(w.bob, "published")
	w.edit(w.doc)
	w.moves(w.bob, "draft")
	w.Call(w.bob, "rollback.create", w.undo("pipeline.move"))
	if _, err := testkit.Try(t, w.bob, op.Call{Op: "rollback.create"}, back); fault.InternalOf(err).Status() != 403 {
		t.Fatalf("an editor returns to the time before the approval: %v", err)
	}
	w.needsApproval(w.bob, "published")
	w.Call(w.alice, "rollback.create", back)
}

func TestEqualDataKeepTheStage(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(w *world){
		"plain":                     func(*world) {},
		"sealed after the approval": func(w *world) { w.Seal() },
		"sealed": func(w *world) {
			w.Seal()
			w.edit(w.doc)
			w.moves(w.alice, "approved")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPublishing(t)
			prepare(w)
			w.rewrite(w.bob)
			w.Call(w.bob, "object.patch", object{"id": w.doc, "patch": object{"absent": nil}})
			w.Call(w.bob, "object.delete", object{"id": w.doc})
			w.Call(w.bob, "object.restore", object{"id": w.doc})
			w.equal(w.listed("changed"), "[false]")

			released := w.scope(w.bob)
			w.Call(w.bob, "channel.set", object{"id": released, "channels": []object{{"name": "a", "from": "stage", "id": w.review, "stage": "approved"}}})
			w.Call(w.bob, "scope.project", object{"id": released, "object_id": w.doc})
			w.moves(w.bob, "published")
			w.rewrite(w.bob)
			w.moves(w.bob, "published") // a new version can get its stage again
			w.edit(w.doc)
			w.equal(w.listed("changed"), "[true]")
			w.needsApproval(w.bob, "published")
		})
	}
}

func TestEqualDataConfirmNoGuess(t *testing.T) {
	w := newPublishing(t)
	key := object{"id": "bob", "name": "blind", "scopes": []string{"object.update", "pipeline.*"}}
	blind := w.As(w.Call(w.bob, "key.create", key)["token"].(string))
	changed := func(as op.Runner) []any { return w.column(as, "pipeline.objects", object{"id": w.review}, "changed") }
	w.rewrite(blind)
	w.equal([]any{changed(blind), changed(w.alice)}, "[[true] [false]]")
	w.needsApproval(blind, "published")

	masked := w.join(w.docs, "max", "editor")
	testkit.Hide(t, w.Admin(), "max", `{"pin":{}}`)
	w.equal(changed(masked), "[true]")
	w.needsApproval(masked, "published")
}

func TestStagesOfAnEarlierLevel(t *testing.T) {
	t.Parallel()
	w := worldIn(t, testkit.At(t, 11))
	w.approveInPublishing()
	w.moves(w.bob, "published")
	w.edit(w.doc)
	w.moves(w.bob, "published") // the outcome of that level
	w.rewrite(w.bob)
	w.equal(w.listed("changed"), "[true]")
	w.edit(w.doc)
	w.moves(w.bob, "draft")

	w.Call(w.Admin(), "cluster.raise_level", object{"level": 12})
	w.needsApproval(w.bob, "published")
	target := w.Call(w.alice, "target.create", object{"name": "web", "scope_id": w.docs, "gates": []object{{"name": "g", "pipeline_id": w.review, "stage": "published"}}})["id"]
	w.equal(w.Call(w.bob, "deployment.create", object{"id": target, "objects": []object{{"id": w.doc, "version": 2}}})["status"], "deploying")
	w.moves(w.alice, "approved")
	w.moves(w.bob, "published")
	w.Verify()
}

func TestHigherStagesAreClosedToAgents(t *testing.T) {
	w := newPublishing(t)
	scopes := []string{"object.*", "pipeline.move", "rollback.*", "environment.*", "scope.project"}
	agent := w.As(w.Call(w.alice, "agent.create", object{"name": "helper", "scopes": scopes})["token"].(string))
	w.Call(w.Admin(), "principal.create", object{"id": "bot", "kind": "agent"})
	w.Call(w.alice, "scope.add_member", object{"id": w.docs, "principal_id": "bot", "role": "admin"})
	bot := w.As(w.Call(w.Admin(), "key.create", object{"id": "bot", "name": "bot"})["token"].(string))

	w.moves(agent, "published")
	w.Refused(fault.RollbackDenied, agent, "rollback.create", w.undo("pipeline.move"))
	w.edit(w.doc)
	for _, as := range []op.Runner{agent, bot} {
		w.Refused(fault.PermissionDenied, as, "pipeline.move", w.to(w.doc, "approved"))
		w.needsApproval(as, "published")
	}
	w.moves(agent, "draft")

	environment := w.Call(agent, "environment.create", object{"name": "try"})["id"]
	draft := w.Call(agent, "object.create", object{"type": "note", "data": object{}, "environment_id": environment})["id"]
	promote := object{"id": environment, "object_ids": []any{draft}, "scope_id": w.docs, "pipeline_id": w.review, "stage": "approved"}
	w.Refused(fault.PermissionDenied, agent, "environment.promote", promote)
	promote["stage"] = "draft"
	w.Call(agent, "environment.promote", promote)

	id := w.Call(w.Admin(), "impersonation.start", object{"user_id": "alice", "reason": "she is on holiday", "ticket": "SUP-1", "mode": "write"})["id"].(string)
	if _, err := testkit.Try(t, w.Admin(), op.Call{Op: "pipeline.move", Impersonation: urn.ID(id)}, w.to(w.doc, "approved")); fault.InternalOf(err).Status() != 403 {
		t.Fatalf("an impersonation approves: %v", err)
	}
}

func TestPromotionTakesTheVersionsThatWereRead(t *testing.T) {
	w := newWorld(t)
	environment := w.Call(w.alice, "environment.create", object{"name": "try"})["id"]
	create := object{"type": "note", "data": object{}, "environment_id": environment}
	ids := []any{w.Call(w.alice, "object.create", create)["id"], w.Call(w.alice, "object.create", create)["id"]}
	w.Call(w.alice, "object.patch", object{"id": ids[1], "patch": object{"a": 1}})
	promote := func(versions, files []int) object {
		return object{
			"id": environment, "object_ids": ids, "scope_id": w.docs, "pipeline_id": w.review, "stage": "approved", "versions": versions, "files_versions": files,
		}
	}
	w.equal(w.Refused(fault.ValidationFailed, w.alice, "environment.promote", promote([]int{1}, []int{0, 0}))["pointer"], "/versions")
	w.equal(w.Refused(fault.ValidationFailed, w.alice, "environment.promote", promote([]int{1, 0}, []int{0, 0}))["pointer"], "/versions/1")
	w.equal(w.Refused(fault.VersionConflict, w.alice, "environment.promote", promote([]int{1, 1}, []int{0, 0}))["index"], 1)
	w.equal(w.Refused(fault.VersionConflict, w.alice, "environment.promote", promote([]int{1, 2}, []int{1, 0}))["index"], 0)
	w.equal(w.listed("stage"), "[]")
	w.Call(w.alice, "environment.promote", promote([]int{1, 2}, []int{0, 0}))
	w.equal(w.listed("object_version"), "[1 2]")
}

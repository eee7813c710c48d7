package environments_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/worker/unique"
)

// promotion returns the input that promotes objects into the scope Team.
func (w *environmentWorld) promotion(ids ...string) environmentObject {
	return w.it("object_ids", ids, "scope_id", w.team)
}

func TestPromoteAndDiscard(t *testing.T) {
	w := newEnvironmentWorld(t)
	scratch := w.inside(w.bob, "scratch")
	secret := w.id(w.alice, "secret.create", environmentObject{"name": "db", "value": "sesame"})
	w.Call(w.alice, "secret.grant", environmentObject{"id": secret, "holder_id": bob, "scope_id": w.home})
	resolve := environmentObject{"secret_id": secret, "scope_id": w.home}
	w.Call(w.bob, "secret.resolve", resolve)

	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
	w.Call(w.alice, "environment.discard", w.it())
	got := w.get(w.dan, w.doc)
	w.equal([]any{got["owner_id"], got["environment_id"]}, []any{alice, nil})
	w.equal(w.Call(w.alice, "object.get_version", environmentObject{"id": w.doc, "version": 1})["created_by"], bob)
	w.lists(w.alice, "object.list", environmentObject{}, w.doc)
	w.lists(w.alice, "object.list", environmentObject{"type": "note", "search": "doc"}, w.doc)
	w.lists(w.bob, "object.list", environmentObject{})
	w.hidden(w.bob, w.doc)
	w.hidden(w.alice, scratch)
	if _, err := w.run(w.bob, "secret.resolve", resolve); err == nil {
		t.Error("the reference outlives the environment")
	}
	w.equal(w.entries("promotion", "target_id"), []string{w.doc})
	w.equal(w.column(w.dan, "event.list", environmentObject{"type": "object.promoted"}, "target_id"), []string{w.doc})
}

func TestChannelsGuardAPromotion(t *testing.T) {
	w := newEnvironmentWorld(t)
	memo, last := w.id(w.bob, "object.create", note("memo", "type", "memo", "environment_id", w.env)), w.inside(w.bob, "last")
	channel := func(more ...any) {
		t.Helper()
		w.Call(w.alice, "channel.set", environmentObject{"id": w.team, "channels": []environmentObject{with(environmentObject{"name": "a", "from": "environment"}, more...)}})
	}
	channel("id", w.id(w.alice, "environment.create", environmentObject{"name": "other"}))
	w.Refused(fault.FlowBlocked, w.alice, "environment.promote", w.promotion(w.doc))

	channel("id", w.env, "types", []string{"note"})
	w.equal(w.Refused(fault.FlowBlocked, w.alice, "environment.promote", w.promotion(w.doc, memo, last))["index"], 1)
	dry := with(w.promotion(w.doc, memo, last, "obj"+unknown), "dry_run", true)
	w.equal(w.column(w.alice, "environment.promote", dry, "allowed"), "[true false true false]")
	w.equal(w.column(w.alice, "environment.promote", dry, "code"), "[<nil> flow-blocked <nil> not-found]")
	w.lists(w.alice, "environment.objects", w.it(), w.doc, memo, last)
	w.lists(w.dan, "object.list", environmentObject{})
	w.equal(w.entries("promotion", "id"), "[]")

	w.Call(w.alice, "environment.promote", w.promotion(w.doc, last))
	channel()
	w.Call(w.alice, "environment.promote", w.promotion(memo))
	w.lists(w.dan, "object.list", environmentObject{}, w.doc, memo, last)
}

func TestPromoteToAStage(t *testing.T) {
	w := newEnvironmentWorld(t)
	stages := op.JSON(`[{"name":"draft","entry":true},{"name":"approved"}]`)
	review := w.id(w.alice, "pipeline.create", environmentObject{"name": "review", "scope_id": w.team, "stages": stages})
	in := with(w.promotion(w.doc), "pipeline_id", review, "level", "write")
	w.Refused(fault.StageTransitionDenied, w.alice, "environment.promote", with(in, "stage", "approved"))
	noStage := w.Refused(fault.ValidationFailed, w.alice, "environment.promote", with(in, "stage", "none"))
	w.equal(noStage["pointer"], "/stage")
	w.equal(noStage["detail"], "stage must be the name of a stage of this pipeline")
	w.hidden(w.dan, w.doc)
	w.Call(w.alice, "environment.promote", with(in, "stage", "draft"))
	w.equal(w.column(w.dan, "pipeline.objects", environmentObject{"id": review, "stage": "draft"}, "object_id"), []string{w.doc})
	w.equal(w.column(w.alice, "scope.projections", environmentObject{"id": w.team}, "level"), "[write]")
}

func TestChannelFromAStageInTheEnvironment(t *testing.T) {
	w := newEnvironmentWorld(t)
	review := w.id(w.alice, "pipeline.create", environmentObject{"name": "review", "scope_id": w.home, "stages": op.JSON(`[{"name":"approved"}]`)})
	w.Call(w.alice, "channel.set", environmentObject{"id": w.team, "channels": []environmentObject{{"name": "a", "from": "stage", "id": review, "stage": "approved"}}})
	w.Refused(fault.FlowBlocked, w.alice, "environment.promote", w.promotion(w.doc))
	w.Call(w.alice, "pipeline.move", environmentObject{"id": review, "object_id": w.doc, "to": "approved"})
	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
}

func TestRefusedPromotions(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.equal(w.Refused(fault.ValidationFailed, w.alice, "environment.promote", w.promotion(w.doc, w.sharedIn("outside")))["pointer"], "/object_ids/1")
	w.equal(w.Refused(fault.ValidationFailed, w.alice, "environment.promote", w.promotion(w.doc, w.doc))["pointer"], "/object_ids/1")
	w.Refused(fault.NotFound, w.alice, "environment.promote", with(w.promotion(w.doc), "scope_id", w.id(w.carol, "scope.create", environmentObject{"name": "foreign"})))
	rule := w.deny("promotion")
	w.Call(w.Admin(), "rule.bind", environmentObject{"id": rule, "target_type": "object_type", "target_id": "note"})
	w.equal(w.Refused(fault.PermissionDenied, w.alice, "environment.promote", w.promotion(w.doc))["denied_by"], rule)
	w.equal(w.get(w.bob, w.doc)["environment_id"], w.env)
}

func TestUniqueFieldsCountFromThePromotion(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.inside(w.bob, "doc")
	w.Call(w.Admin(), "unique.create", environmentObject{"type": "note", "name": "title", "paths": []string{"data.title"}, "per": "cluster"})
	w.Lead(unique.Task(w.Gateway))
	w.await(w.Admin(), "unique.list", environmentObject{"type": "note"}, "status", func(status []string) bool { return status[0] != "building" })
	w.equal(w.column(w.Admin(), "unique.list", environmentObject{"type": "note"}, "status"), "[active]")

	twin, taken := w.inside(w.bob, "doc"), w.inside(w.bob, "taken")
	w.Call(w.alice, "object.create", note("taken"))
	w.Refused(fault.AlreadyExists, w.alice, "environment.promote", w.promotion(taken))
	w.Refused(fault.AlreadyExists, w.alice, "environment.promote", w.promotion(w.doc, twin))
	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
	w.Refused(fault.AlreadyExists, w.alice, "object.create", note("doc"))
	w.Call(w.alice, "rollback.create", w.undo("promotion"))
	w.Call(w.alice, "object.create", note("doc"))
}

func TestRollbackOfAPromotion(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
	w.Call(w.alice, "rollback.create", w.undo("promotion"))
	got := w.get(w.bob, w.doc)
	w.equal([]any{got["owner_id"], got["environment_id"]}, []any{bob, w.env})
	w.hidden(w.dan, w.doc)
	w.lists(w.alice, "object.list", environmentObject{})
	w.lists(w.alice, "object.list", environmentObject{"environment_id": w.env}, w.doc)
	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
	w.get(w.dan, w.doc)
}

func TestConflictsOfThatRollback(t *testing.T) {
	t.Parallel()
	for name, input := range map[string]func(w *environmentWorld) environmentObject{
		"environment.discard": func(w *environmentWorld) environmentObject { return w.it() },
		"scope.project": func(w *environmentWorld) environmentObject {
			return environmentObject{"id": w.id(w.alice, "scope.create", environmentObject{"name": "second"}), "object_id": w.doc}
		},
		"share.create": func(w *environmentWorld) environmentObject {
			return environmentObject{"object_type": "obj", "object_id": w.doc, "relation": "viewer", "expires_in": 3600}
		},
		"tuple.create": func(w *environmentWorld) environmentObject {
			return environmentObject{"subject_type": "usr", "subject_id": carol, "relation": "viewer", "object_type": "obj", "object_id": w.doc}
		},
		"object.transfer": func(w *environmentWorld) environmentObject {
			w.Call(w.Admin(), "cluster.configure", environmentObject{"trust_all_users": true})
			w.Call(w.alice, "scope.project", environmentObject{"id": w.team, "object_id": w.doc, "level": "admin"})
			return environmentObject{"id": w.doc, "owner_id": dan}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEnvironmentWorld(t)
			w.Call(w.alice, "environment.promote", w.promotion(w.doc))
			undo := w.undo("promotion")
			w.Call(w.alice, name, input(w))
			w.Refused(fault.RollbackConflict, w.alice, "rollback.create", undo)
			w.Refused(fault.RollbackConflict, w.alice, "rollback.create", with(undo, "mode", "overwrite"))
			w.equal(w.get(w.dan, w.doc)["environment_id"], nil)
		})
	}
}

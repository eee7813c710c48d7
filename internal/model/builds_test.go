package model_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/references"
)

func TestApplyRepeatsAFailedBuildOfAReference(t *testing.T) {
	t.Parallel()
	const text = `app: blog
types:
  post: {schema: {}}
  comment:
    schema: {properties: {post: {type: string}}}
    references: [{path: data.post, type: post, on_delete: restrict}]
`

	s := testkit.New(t)
	w := &world{t: t, admin: s.Admin()}
	w.do("object.create", `{"type":"comment","data":{"post":"none"}}`)
	w.do("contract.set", `{"type":"post","schema":{},"model_key":"blog/post"}`)
	w.do("contract.set", `{"type":"comment","schema":{"properties":{"post":{"type":"string"}}},
		"model_key":"blog/comment",
		"references":[{"path":"data.post","type":"post","on_delete":"restrict","existing":true}]}`)
	w.expectChanges(text, plain)

	c := testkit.Do(t, w.admin, contract.Get.Call, contract.GetInput{Type: "comment"})
	damaged := references.BuildInput{ContractID: c.ID, Path: "data.post", Version: c.Version, Unreadable: true}
	testkit.Do(t, s.Gateway.System(), references.BuildStep.Call, damaged)

	plan := w.expectChanges(text, plain, "update contract comment")
	if t.Failed() || !strings.Contains(plan.Changes[0].Note, "data.post has failed") {
		t.Fatalf("the diff has the changes %+v, want one with a note on the failed build", plan.Changes)
	}

	// The contract of post is set in an earlier phase, which must not end at the failed build.
	changed := edited(t, text, "post: {schema: {}}", "post: {schema: {}, label: [data.title]}",
		"{type: string}}}", "{type: string}}, required: [post]}")
	plan = w.diff(changed, model.Options{AllowMisfits: true})

	s.Lead(worker.Task(s.Gateway))
	if err := plan.Apply(t.Context(), model.Run{Runner: w.admin}); err != nil {
		t.Fatalf("apply after a failed build: %v", err)
	}

	if got := fmt.Sprint(plan.Findings); strings.Count(got, "some objects have no valid target") != 1 {
		t.Errorf("an apply without data.read has the findings %s, want one dangling reference without numbers", got)
	}

	w.expectChanges(changed, plain)
}

func TestReferenceWithAFailedBuildIsPruned(t *testing.T) {
	t.Parallel()
	const text = `app: blog
types:
  comment:
    schema: {}
    references: [{path: data.parent, type: comment, on_delete: restrict}]
`

	s := testkit.New(t)
	w := &world{t: t, admin: s.Admin()}
	w.do("object.create", `{"type":"comment","data":{}}`)
	w.do("contract.set", `{"type":"comment","schema":{},"model_key":"blog/comment","references":[
		{"path":"data.parent","type":"comment","on_delete":"restrict","existing":true},
		{"path":"data.quote","type":"comment","on_delete":"restrict","existing":true}]}`)

	c := testkit.Do(t, w.admin, contract.Get.Call, contract.GetInput{Type: "comment"})
	for path, damaged := range map[string]bool{"data.parent": false, "data.quote": true} {
		last := references.BuildInput{ContractID: c.ID, Path: path, Version: c.Version, Unreadable: damaged}
		testkit.Do(t, s.Gateway.System(), references.BuildStep.Call, last)
	}

	w.expectChanges(text, prune, "remove contract comment widens")
	if t.Failed() {
		return // the apply would wait for another build
	}

	labelled := text + "    label: [data.parent]\n"
	w.admin = watched{w.admin, func(*op.Call) error {
		if got := fmt.Sprint(call(t, s.Admin(), "contract.get", `{"type":"comment"}`)); strings.Contains(got, "building") {
			return fmt.Errorf("a build is repeated: %s", got)
		}

		return nil
	}}
	w.apply(labelled, plain)
	w.expectChanges(labelled, plain, "remove contract comment widens")

	w.apply(text, prune)
	w.expectChanges(text, prune)
}

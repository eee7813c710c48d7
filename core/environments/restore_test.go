package environments_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// contents returns the data of the objects that were created in the environment.
func (w *environmentWorld) contents() map[string]any {
	w.t.Helper()
	all := map[string]any{}
	for _, id := range w.column(w.alice, "environment.objects", w.it("origin", "created"), "id") {
		all[id] = w.get(w.alice, id)["data"]
	}
	return all
}

func TestRestore(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.join(w.home, dan, "editor")
	members := []op.Runner{w.alice, w.bob, w.dan}
	var ids []string
	for i := range 8 {
		ids = append(ids, w.inside(members[i%3], fmt.Sprint(i)))
	}
	shared, want := w.sharedIn("shared"), w.contents()
	w.Call(w.bob, "environment.snapshot", w.it("name", "start"))
	for i, id := range ids[:5] {
		w.Call(members[(i+1)%3], "object.update", edit(id, "changed"))
	}
	for i := 5; i < 7; i++ {
		w.Call(members[i%3], "object.delete", environmentObject{"id": ids[i]})
	}
	for _, member := range members {
		w.inside(member, "new")
	}
	w.Call(w.alice, "object.update", edit(shared, "changed"))
	w.Call(w.alice, "object.update", edit(w.doc, "promoted"))
	w.Call(w.alice, "environment.promote", w.it("object_ids", []string{w.doc}))
	delete(want, w.doc)
	changed, before := w.contents(), w.now()

	w.equal(len(w.Call(w.alice, "environment.restore", w.it("snapshot", "start", "dry_run", true))["would_rollback"].([]any)), 10)
	w.equal(w.contents(), changed)
	w.equal(len(w.Call(w.alice, "environment.restore", w.it("snapshot", "start"))["rolled_back"].([]any)), 10)
	w.equal(w.contents(), want)
	w.equal([]any{w.get(w.alice, shared)["data"], w.get(w.alice, w.doc)["data"]}, "[map[title:changed] map[title:promoted]]")

	w.Call(w.alice, "environment.restore", w.it("snapshot", "start"))
	w.equal(w.contents(), want)
	w.equal(w.get(w.alice, ids[0])["version"], 3)
	w.Call(w.alice, "environment.restore", w.it("at", before))
	w.equal(w.contents(), changed)
}

func TestRestoreInSteps(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.Call(w.alice, "environment.snapshot", w.it("name", "start"))
	w.fill(600)
	in := w.it("snapshot", "start")
	first := w.Call(w.alice, "environment.restore", in)
	w.equal([]any{first["entry_count"], first["has_more"]}, "[500 true]")
	second := w.Call(w.alice, "environment.restore", with(in, "cursor", first["next_cursor"]))
	w.equal([]any{second["entry_count"], second["has_more"]}, "[100 <nil>]")
	w.lists(w.alice, "environment.objects", w.it(), w.doc)
	w.Refused(fault.InvalidCursor, w.alice, "environment.restore", with(in, "cursor", "wrong"))
}

func TestNewestSnapshotsAreKept(t *testing.T) {
	w := newEnvironmentWorld(t)
	for i := range 101 {
		w.Call(w.bob, "environment.snapshot", w.it("name", fmt.Sprint("s", i)))
	}
	w.Refused(fault.AlreadyExists, w.bob, "environment.snapshot", w.it("name", "s1"))
	snapshots := w.Call(w.bob, "environment.get", w.it())["snapshots"].([]any)
	w.equal(len(snapshots), 100)
	w.equal(slices.ContainsFunc(snapshots, func(s any) bool { return s.(environmentObject)["name"] == "s0" }), false)
	w.Refused(fault.NotFound, w.alice, "environment.restore", w.it("snapshot", "s0"))
	w.equal(w.entries("env_snapshot", "target_id")[0], w.env)
}

package flow_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// released returns a new scope with channels, in which bob is an editor.
func (w *world) released(channels ...object) string {
	scope := w.scope(w.alice)
	w.join(scope, "bob", "editor")
	w.Call(w.alice, "channel.set", object{"id": scope, "channels": append([]object{}, channels...)})
	return scope
}

func TestChannelFromAStage(t *testing.T) {
	w := newWorld(t)
	scope := w.released(object{"name": "invoices", "from": "stage", "id": w.review, "stage": "approved", "types": []string{"invoice"}})
	share := func(id string) object { return object{"id": scope, "object_id": id} }
	note, draft, changed, late := w.shared("note"), w.shared("invoice"), w.shared("invoice"), w.shared("invoice")
	w.Call(w.bob, "pipeline.move", w.to(draft, "draft"))
	for _, id := range []string{w.doc, note, changed, late} {
		w.Call(w.alice, "pipeline.move", w.to(id, "approved"))
	}
	w.edit(changed)
	for _, id := range []string{note, draft, changed} {
		w.Refused(fault.FlowBlocked, w.bob, "scope.project", share(id))
	}
	w.Refused(fault.PermissionDenied, w.alice, "scope.project", share(note))
	w.Call(w.bob, "scope.project", share(w.doc))

	w.edit(w.doc)
	w.Call(w.bob, "scope.project", share(w.doc))
	w.Refused(fault.FlowBlocked, w.bob, "scope.project", object{"id": scope, "object_id": w.doc, "level": "write"})
	w.Call(w.bob, "scope.unproject", share(w.doc))
	unshare := w.undo("scope.unproject")
	w.Refused(fault.FlowBlocked, w.bob, "rollback.create", unshare)
	w.Call(w.alice, "pipeline.move", w.to(w.doc, "approved"))
	w.Call(w.bob, "rollback.create", unshare)

	w.Call(w.alice, "pipeline.archive", object{"id": w.review})
	w.Refused(fault.FlowBlocked, w.bob, "scope.project", share(late))
}

func TestChannelFromAScope(t *testing.T) {
	w := newWorld(t)
	scope := w.released(object{"name": "docs", "from": "scope", "id": w.docs}, object{"name": "promotions", "from": "environment"})
	w.Call(w.bob, "scope.project", object{"id": scope, "object_id": w.doc})
	other := w.shared("note")
	w.Call(w.bob, "scope.unproject", object{"id": w.docs, "object_id": other})
	w.Refused(fault.FlowBlocked, w.bob, "scope.project", object{"id": scope, "object_id": other})
	w.Call(w.alice, "channel.set", object{"id": scope, "channels": []object{{"name": "itself", "from": "scope", "id": scope}}})
	w.Refused(fault.FlowBlocked, w.bob, "scope.project", object{"id": scope, "object_id": other})
}

func TestEmptyListDiffersFromNone(t *testing.T) {
	w := newWorld(t)
	scope := w.released()
	channels := func() any { return w.Call(w.bob, "channel.get", object{"id": scope})["channels"] }
	w.equal(channels(), "[]")
	w.Refused(fault.FlowBlocked, w.bob, "scope.project", object{"id": scope, "object_id": w.doc})
	w.Refused(fault.PermissionDenied, w.bob, "channel.set", object{"id": scope, "channels": nil})
	w.Refused(fault.RollbackDenied, w.bob, "rollback.create", w.undo("channel.set"))
	w.Refused(fault.PermissionDenied, w.join(scope, "gus", "guest"), "channel.get", object{"id": scope})
	w.Refused(fault.ValidationFailed, w.alice, "channel.set", object{"id": scope})
	w.Call(w.alice, "rollback.create", w.undo("channel.set"))
	w.equal(channels(), nil)
	w.Call(w.bob, "scope.project", object{"id": scope, "object_id": w.doc})
	w.equal(w.column(w.bob, "event.list", object{"type": "channel.*"}, "type"), "[channel.updated channel.restored]")
}

func TestInvalidChannels(t *testing.T) {
	w := newWorld(t)
	for channel, pointer := range map[string]string{
		`"from":"scope"`:                                     "/channels/0/id",
		`"from":"any","id":"` + w.docs + `"`:                 "/channels/0/id",
		`"from":"stage","id":"` + w.review + `"`:             "/channels/0/stage",
		`"from":"stage","stage":"z","id":"` + w.review + `"`: "/channels/0/stage",
		`"from":"any"},{"name":"a","from":"any"`:             "/channels/1/name",
	} {
		in := object{"id": w.docs, "channels": op.JSON(`[{"name":"a",` + channel + `}]`)}
		w.equal(w.Refused(fault.ValidationFailed, w.alice, "channel.set", in)["pointer"], pointer)
	}
	own := w.scope(w.dan)
	for _, c := range []object{{"from": "scope", "id": w.docs}, {"from": "stage", "id": w.review, "stage": "z"}, {"from": "environment", "id": "env" + w.docs[3:]}} {
		c["name"] = "a"
		hidden := w.Refused(fault.NotFound, w.dan, "channel.set", object{"id": own, "channels": []object{c}})
		c["id"] = c["id"].(string)[:4] + "01890a5d0c1e7000a0000000000000ff"
		w.equal(w.Refused(fault.NotFound, w.dan, "channel.set", object{"id": own, "channels": []object{c}}), hidden)
	}
}

// A scope has its list from the start, so the first PUT answers 200, and can be conditional like later ones.
func TestFirstListIsAChange(t *testing.T) {
	w := newWorld(t)
	read, err := w.alice.Run(t.Context(), &op.Call{Op: "channel.get", Input: op.JSON(`{"id":"` + w.docs + `"}`)})
	if err != nil {
		t.Fatal(err)
	}
	set, err := w.alice.Run(t.Context(), &op.Call{Op: "channel.set", IfMatch: read.Version, Input: op.JSON(`{"id":"` + w.docs + `","channels":[]}`)})
	if err != nil {
		t.Fatal(err)
	}
	w.equal([]any{read.Version, set.Version, set.Created}, "[1 2 false]")
	w.Verify()
}

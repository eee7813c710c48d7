package search_test

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/references"
)

// This file adds tasks with grants, and remarks that inherit from them. It defines the queries with through by the data
// of the remarks and by gets.

// addGrants declares the grants, with a private and a public scope.
func (h *history) addGrants() {
	h.must(root, "principal.permit", input{"id": root, "permission": op.ReadData})
	desk := h.must(root, "scope.create", input{"name": "desk", "model_key": "app/desk"}).ID
	blog := h.must(root, "scope.create", input{"name": "blog", "model_key": "app/blog"}).ID
	h.must(root, "scope.update", input{"id": blog, "public": input{"read": "anyone"}})
	for _, id := range []urn.ID{desk, blog} {
		h.must(root, "scope.add_member", input{"id": id, "principal_id": user(0), "role": "owner"})
	}

	h.scopes = append(h.scopes, desk)
	h.public = append(h.public, blog)
	h.declareGrants("data.to")
	h.must(root, "contract.set", input{"type": "remark", "schema": true, "references": []input{
		{"path": "data.task", "type": "task", "inherit": true},
	}})

	for range 8 {
		h.createGranted("task", h.taskData())
	}
}

func (h *history) declareGrants(to string) {
	h.must(root, "contract.set", input{"type": "task", "schema": true, "grants": input{
		"assignee":   input{"to": to},
		"colleagues": input{"to_scope": "organization", "when": "data.state = 1"},
		"desk":       input{"to_scope": "app/desk", "when": "data.state = 1"},
		"blog":       input{"to_scope": "app/blog", "when": "data.state = 2"},
	}})
}

func (h *history) taskData() input {
	data := randomData(h.r)
	data["to"] = []urn.ID{h.anyone(), pick(h.r, h.anyone(), "team")}
	data["also"] = h.anyone()
	data["state"] = h.r.IntN(3)

	return data
}

func (h *history) createGranted(typ string, data input) {
	id := h.attempt(h.anyone(), "object.create", input{"type": typ, "data": data}, pick(h.r, op.Personal, h.org)).ID
	if id == "" {
		return
	}

	h.objects = append(h.objects, id)
	if typ == "task" {
		h.tasks = append(h.tasks, id)
	}
}

// changeGranted changes a task, a remark, a grant or an offer. Other changes reach these objects by change.
func (h *history) changeGranted() {
	switch n := h.r.IntN(12); {
	case n < 1:
		h.createGranted("task", h.taskData())
	case n < 6:
		data := randomData(h.r)
		data["task"] = pick(h.r, h.tasks...)
		h.createGranted("remark", data)
	case n < 8:
		in := input{"id": pick(h.r, h.tasks...), "data": h.taskData()}
		for n := range users {
			h.attempt(user(n), "object.update", in, "")
		}
	case n < 9:
		h.declareGrants(pick(h.r, "data.to", "data.also"))
	case n < 11:
		if _, err := references.Step(h.t.Context(), h.Gateway, new(references.Turns)); err != nil {
			h.t.Fatal(err)
		}
	default:
		as := h.anyone()
		if offers := h.attempt(as, "offer.list", input{}, "").Items; len(offers) > 0 {
			h.attempt(as, "offer.decline", input{"id": offers[len(offers)-1].ID, "block": h.r.IntN(3) == 0}, "")
		}
	}
}

// readThrough returns the remarks whose data name one of some tasks, and that a principal reads because of it.
func (h *history) readThrough(as urn.ID, tasks []urn.ID) (all []objects.Object) {
	for _, id := range h.objects {
		var o objects.Object
		if h.try(h.t.Context(), as, op.Call{Op: objects.Get.Name}, input{"id": id}, &o) != nil || o.Type != "remark" {
			continue
		}

		var data struct{ Task urn.ID }
		if json.Unmarshal(o.Data, &data) == nil && slices.Contains(tasks, data.Task) && h.inherits(as, id) {
			all = append(all, o)
		}
	}

	return all
}

// inherits reports whether the access to its target would be enough to read an object.
func (h *history) inherits(as, object urn.ID) (inherits bool) {
	h.script.View(func(v *op.View) {
		d := v.Authorizer.Decide(v, op.Request{
			Principal: as, Action: "read", Need: op.Read, Target: op.Object(object), Time: v.Time,
			Explain: true, Blocks: true, PublicIn: op.AnyScope,
		})
		inherits = slices.ContainsFunc(d.Reasons, func(why op.Reason) bool {
			return why.Level >= op.Read && why.ThroughID != ""
		})
	})

	return inherits
}

// compareThrough asks a random question about the remarks on some tasks.
func (h *history) compareThrough() {
	as := h.anyone()
	q := randomQuestion(h.r)
	tasks := slices.Compact([]urn.ID{pick(h.r, h.tasks...), pick(h.r, h.tasks...)})
	want := q.answer(h.readThrough(as, tasks))

	q.in["through"] = strings.Join(slicesx.Map(tasks, func(id urn.ID) string { return string(id) }), ",")
	got, err := h.pages(as, op.Call{}, q.in, nil)
	same := func(o objects.Object, it item) bool { return o.ID == it.ID && string(o.Data) == string(it.Data) }
	if err != nil || !slices.EqualFunc(got, want, same) {
		h.t.Fatalf("%s, %.300v:\n got %.100v, %v\nwant %v", as, q.in, got, err, idsOf(want))
	}

	delete(q.in, "order")
	if counted := h.count(as, q.in); counted.Count != uint64(len(want)) {
		h.t.Fatalf("%s, %.300v: counted %d, want %d", as, q.in, counted.Count, len(want))
	}
}

package temporal_test

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// modelPaths are the paths that the model changes.
var modelPaths = []string{"status", "meta.title", "stock", "meta.views", "tags", hiddenField}

// value returns a random value for a path. There are few, so that writes often return to an earlier one.
func (m *undoModel) value(path string) any {
	switch path {
	case "stock", "meta.views", hiddenField:
		return m.random.IntN(4)
	case "tags":
		return m.tags()
	}

	return pick(m, "x", "y", "z")
}

func (m *undoModel) tags() []string {
	tags := []string{"a", "b", "c", "d"}
	m.random.Shuffle(len(tags), func(i, j int) { tags[i], tags[j] = tags[j], tags[i] })

	return tags[:1+m.random.IntN(2)]
}

// paths returns one or two of the paths that a user can write.
func (m *undoModel) paths(actor urn.ID) []string {
	paths := []string{pick(m, modelPaths...), pick(m, modelPaths...)}[:1+m.random.IntN(2)]
	if isMasked(actor) && slices.Contains(paths, hiddenField) {
		return m.paths(actor)
	}

	return slices.Compact(paths)
}

// create creates a ticket, or a comment that is deleted with its ticket.
func (m *undoModel) create() {
	in := objects.CreateInput{Type: "ticket", ScopeID: m.scope, Level: "admin"}
	data := map[string]any{"meta.kind": "constant"}
	for _, path := range modelPaths {
		if m.random.IntN(4) > 0 {
			data[path] = m.value(path)
		}
	}

	tickets := slices.DeleteFunc(m.live(), func(id urn.ID) bool { return m.ref.objects[id].data[parentField] != nil })
	if len(tickets) > 0 && m.random.IntN(2) == 0 {
		in.Type = "comment"
		data[parentField] = string(pick(m, tickets...))
	}

	in.Data = encode(nested(data))
	request, as := m.begin(modelOwner)
	id := testkit.Do(m.t, as, objects.Create.Call, in).ID

	m.ids = append(m.ids, id)
	m.ref.objects[id] = refObject{isLive: true, data: data}
	m.ref.record(request.id, nil, []urn.ID{id})
}

func (m *undoModel) delete() {
	id := pick(m, m.live()...)
	request, as := m.begin(modelOwner)
	testkit.Do(m.t, as, objects.Delete.Call, objects.DeleteInput{ID: id})

	start := maps.Clone(m.ref.objects)
	m.ref.objects[id] = refObject{data: start[id].data, steps: start[id].steps}
	m.ref.record(request.id, start, []urn.ID{id})
}

// write makes a request with one or two commands, each a single call or a batch.
func (m *undoModel) write() {
	request, as := m.begin(pick(m, modelOwner, modelAdmin, modelMasked, modelEditor))
	for range pick(m, 1, 1, 2) {
		start := maps.Clone(m.ref.objects)
		var items []op.Item
		var ids []urn.ID
		for range pick(m, 1, 1, 2, 3) {
			id := pick(m, m.live()...)
			if slices.Contains(ids, id) {
				continue
			}

			write := m.modify
			if pick(m, true, false, false) {
				write = m.patch
			}

			items = append(items, write(id, m.paths(request.actor)))
			ids = append(ids, id)
		}

		call := &op.Call{Op: op.Batch, Items: items}
		if len(items) == 1 {
			call = &op.Call{Op: items[0].Op, Input: items[0].Input}
		}

		if _, err := as.Run(m.t.Context(), call); err != nil {
			m.t.Fatalf("%s: %v", m.calls[len(m.calls)-1], err)
		}

		m.ref.record(request.id, start, ids)
	}
}

// patch sets or removes paths in the reference, and returns the call that does so in the store.
func (m *undoModel) patch(id urn.ID, paths []string) op.Item {
	values := map[string]any{}
	for _, path := range paths {
		values[path] = pick(m, m.value(path), m.value(path), m.value(path), nil)
		m.ref.objects[id] = m.ref.objects[id].with(path, values[path])
	}

	return op.Item{Op: objects.Patch.Name, Input: encode(objects.PatchInput{ID: id, Patch: encode(nested(values))})}
}

// modify is like patch, but adds to numbers, and inserts into or removes from lists.
func (m *undoModel) modify(id urn.ID, paths []string) op.Item {
	o := m.ref.objects[id]
	parts := map[string]map[string]any{"set": {}, "add": {}, "insert": {}, "remove": {}}
	for _, path := range paths {
		list, hasList := o.data[path].([]string)
		switch value := m.value(path).(type) {
		case int:
			amount := pick(m, -2, -1, 1, 2, 30)
			parts["add"]["data."+path] = amount
			o = o.stepTo(path, moved(o.data[path], 0, amount))
		case []string:
			if hasList && m.random.IntN(2) == 0 {
				parts["remove"]["data."+path] = value
				o = o.stepTo(path, removed(list, value))
			} else {
				parts["insert"]["data."+path] = value
				o = o.stepTo(path, inserted(list, value))
			}
		default:
			parts["set"][path] = value
			o = o.with(path, value)
		}
	}

	m.ref.objects[id] = o
	in := map[string]any{"id": id}
	for name, part := range parts {
		if len(part) > 0 {
			in[name] = nested(part)
		}
	}

	return op.Item{Op: objects.Modify.Name, Input: encode(in)}
}

// merge patches one path of up to two objects in a new branch, changes another path of a live object, and merges.
func (m *undoModel) merge() {
	merger := m.users[modelMerger]
	created := testkit.Do(m.t, merger, environments.Create.Call, environments.CreateInput{Name: "draft", Branch: true})
	proposer := modelRunner{m: m, actor: modelMerger, branch: created.ID, request: "proposal"}

	path := pick(m, modelPaths...)
	values := map[urn.ID]any{}
	for _, id := range slices.Compact([]urn.ID{pick(m, m.live()...), pick(m, m.live()...)}) {
		if value := m.value(path); !same(value, m.ref.objects[id].data[path]) {
			values[id] = value
			patch := encode(nested(map[string]any{path: value}))
			testkit.Do(m.t, proposer, objects.Patch.Call, objects.PatchInput{ID: id, Patch: patch})
		}
	}

	if len(values) == 0 {
		return
	}

	ids := slices.Sorted(maps.Keys(values))
	request, as := m.begin(modelAdmin)
	start := maps.Clone(m.ref.objects)
	item := m.modify(ids[0], []string{pick(m, removed(modelPaths, []string{path})...)})
	m.Call(as, item.Op, item.Input)
	m.ref.record(request.id, start, ids[:1])

	in := branch.MergeInput{Input: environments.Input{ID: created.ID}}
	for _, c := range testkit.Do(m.t, merger, branch.Diff.Call, branch.DiffInput{Input: in.Input}).Items {
		in.Items = append(in.Items, branch.Item{ID: c.ID, State: c.State})
	}

	request, as = m.begin(modelMerger)
	testkit.Do(m.t, as, branch.Merge.Call, in)

	start = maps.Clone(m.ref.objects)
	for id, value := range values {
		m.ref.objects[id] = start[id].with(path, value)
	}

	m.ref.record(request.id, start, ids)
}

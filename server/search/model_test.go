package search_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

const users = 3

// history changes a store at random.
type history struct {
	*store
	r        *rand.Rand
	org      urn.ID
	importer *testkit.Importer
	// The scopes include the organization.
	objects, imports, scopes []urn.ID
	// public are the scopes that were made public. The others do not include them.
	public []urn.ID
	// tasks are the objects with grants.
	tasks []urn.ID
	// undo has calls that end a grant.
	undo      []func()
	revisions []uint64
	// found counts the objects in the answers.
	found int
	// foundPublicly counts those in the answers about public scopes.
	foundPublicly int
	// related counts the included objects and the referrers in them.
	related int
	// stepped counts the values that steps have found.
	stepped int
	// redacts makes the rules hide members instead of objects.
	redacts bool
}

func newHistory(t *testing.T, seed uint64) *history {
	h := &history{store: newStore(t, users), r: rand.New(rand.NewPCG(seed, 1))}
	h.org = h.must(user(0), "org.create", input{}).Org.ID
	h.must(root, "principal.create", input{"id": "team", "kind": "group"})
	h.must(user(0), "org.add_member", input{"id": h.org, "usr_id": user(1), "role": "editor"})

	h.importer = h.script.NewImporter(h.org, user(0))
	h.importer.Lease(time.Hour)
	h.importer.Route(true)
	h.scopes = []urn.ID{h.org, h.importer.Incoming, h.importer.Outgoing}
	for _, parent := range []urn.ID{h.org, ""} {
		h.scopes = append(h.scopes, h.must(user(0), "scope.create", withoutEmpty(input{"name": "s", "parent_id": parent})).ID)
	}
	h.scopes = append(h.scopes, h.must(user(0), "scope.create", input{"name": "below", "parent_id": h.scopes[4]}).ID)
	h.must(user(0), "scope.add_member", input{"id": h.scopes[4], "principal_id": user(1), "role": "editor"})
	h.addPublicScopes()
	h.objects = []urn.ID{h.must(user(0), "object.create", input{"type": "note", "data": input{}}).ID}
	for i := range 4 * users { // so that the early queries find objects too
		h.objects = append(h.objects, h.must(user(i%users), "object.create", input{"type": "note", "data": randomData(h.r)}).ID)
	}
	return h
}

func withoutEmpty(in input) input {
	maps.DeleteFunc(in, func(_ string, v any) bool { return fmt.Sprint(v) == "" })
	return in
}

func (h *history) anyone() urn.ID { return user(h.r.IntN(users)) }

// attempt runs a command that may be refused, but is valid.
func (h *history) attempt(as urn.ID, name string, in input, org urn.ID) (out created) {
	err := h.try(h.t.Context(), as, op.Call{Op: name, Trace: op.Trace{OrgID: org}}, withoutEmpty(in), &out)
	if _, known := h.Catalog.Lookup(name); !known || fault.Is(err, fault.Internal) {
		h.t.Fatalf("%s %v: %v", name, in, err)
	}
	return out
}

func (h *history) change() {
	h.Clock.Advance(time.Duration(h.r.IntN(3)) * time.Second)
	object, scope, typ := pick(h.r, h.objects...), pick(h.r, h.scopes...), pick(h.r, "note", "note", "memo")
	var owner urn.ID
	h.script.View(func(v *op.View) {
		header, _ := objects.Find(v, object)
		owner = header.OwnerID
	})
	do := func(as urn.ID, name string, in input) urn.ID { return h.attempt(as, name, in, "").ID }
	grant := func(as urn.ID, name string, in input, undo string, by input) {
		if id := do(as, name, in); id != "" {
			if by == nil {
				by = input{"id": id}
			}
			h.undo = append(h.undo, func() { do(as, undo, by) })
		}
	}
	create := func() {
		if id := h.attempt(h.anyone(), "object.create", input{"type": typ, "data": randomData(h.r)}, pick(h.r, "", h.org)).ID; id != "" {
			h.objects = append(h.objects, id)
		}
	}
	update := func() { do(owner, "object.update", input{"id": object, "data": randomData(h.r)}) }
	share := func() {
		grant(owner, "scope.project", input{"id": scope, "object_id": object}, "scope.unproject", input{"id": scope, "object_id": object})
	}
	pick(h.r, create, create, create, update, update, share, share, share, share,
		func() { do(owner, "object.delete", input{"id": object}) },
		func() { do(owner, "object.restore", input{"id": object}) },
		func() { do(owner, "object.transfer", input{"id": object, "owner_id": h.anyone()}) },
		func() { do(owner, "offer.accept", input{"id": object}) },
		func() { do(owner, "org.adopt", input{"id": h.org, "object_ids": []urn.ID{object}}) },
		func() { do(owner, "rollback.create", input{"target": object, "at": h.earlier()}) },
		func() {
			in := input{"id": scope, "principal_id": pick(h.r, h.anyone(), h.anyone(), "team"), "role": pick(h.r, "editor", "editor", "viewer", "guest")}
			grant(user(0), "scope.add_member", in, "scope.remove_member", input{"id": scope, "principal_id": in["principal_id"]})
		},
		func() {
			grant(root, "relationship.add", input{"parent_id": "team", "child_id": h.anyone()}, "relationship.remove", nil)
		},
		func() {
			grant(owner, "tuple.create", input{"subject_type": "usr", "subject_id": h.anyone(), "relation": "viewer", "object_type": "obj", "object_id": object}, "tuple.delete", nil)
		},
		func() {
			conditions := pick(h.r, input{"action": "read", "role": "viewer"}, input{"action": "read", "object_type": "memo"}, input{"action": "read", "scope_id": scope})
			kind := "access"
			if h.redacts {
				kind, conditions = "redaction", pick(h.r, input{}, input{}, input{"role": "viewer"}, input{"object_type": "memo"})
				conditions["redactions"] = input{pick(h.r, "a", "b"): input{"strategy": pick(h.r, "omit", "replace", "mask"), "visible_chars": 2}}
			}
			rule := h.must(root, "rule.create", input{"name": "r", "rule_type": kind, "effect": "deny", "conditions": conditions}).ID
			target := pick(h.r, [2]any{"object", object}, [2]any{"object", object}, [2]any{"scope", scope}, [2]any{"object_type", typ}, [2]any{"principal", h.anyone()})
			binding := input{"id": rule, "target_type": target[0], "target_id": target[1]}
			grant(root, "rule.bind", binding, "rule.unbind", binding)
		},
		func() {
			if len(h.undo) > 0 {
				pick(h.r, h.undo...)()
			}
		},
		func() {
			data, _ := json.Marshal(randomData(h.r))
			id := pick(h.r, append(h.imports, "")...)
			h.imports = append(h.imports, h.importer.Receive(id, "note", 1, string(data)))
			if h.r.IntN(4) == 0 {
				h.importer.Withdraw(pick(h.r, h.imports...))
			}

			in := input{"id": pick(h.r, h.org, h.scopes[3], scope), "object_id": pick(h.r, h.imports...)}
			grant(user(0), "scope.project", in, "scope.unproject", in)
		},
		func() {
			h.importer.Route(h.r.IntN(3) > 0)
			h.importer.Hide(h.r.IntN(5) == 0)
		},
	)()
	h.revisions = append(h.revisions, h.Engine.Published())
}

func (h *history) earlier() string {
	return strconv.FormatUint(pick(h.r, append(h.revisions, h.Engine.Published())...), 10)
}

// sharedInto reports whether a principal reads an object because of a scope.
func (h *history) sharedInto(as, object, scope urn.ID) (shared bool) {
	h.script.View(func(v *op.View) {
		d := v.Authorizer.Decide(v, op.Request{
			Principal: as, Action: "read", Need: op.Read, Target: op.Object(object), Time: v.Time,
			Explain: true, Blocks: true, OmitsInherited: true,
		})
		shared = slices.ContainsFunc(d.Reasons, func(why op.Reason) bool {
			return why.Level >= op.Read && (why.FromScopeID == scope || why.FromScopeID == "" && why.ScopeID == scope)
		})
	})
	return shared
}

func idsOf(items []item) (ids []urn.ID) {
	for _, it := range items {
		ids = append(ids, it.ID)
	}
	return ids
}

// compare asks a random question as a list and as a count.
func (h *history) compare() { h.compareAs(h.anyone()) }

func (h *history) compareAs(as urn.ID) {
	q := randomQuestion(h.r)
	if h.r.IntN(6) == 0 {
		q.restrictTo(pick(h.r, h.objects...), pick(h.r, h.objects...), pick(h.r, append(h.imports, h.objects[0])...))
	}
	call := op.Call{At: pick(h.r, "", "", h.earlier()), Trace: op.Trace{OrgID: pick(h.r, "", "", "", h.org, op.Personal)}}
	plain := withoutEmpty(input{"type": pick(h.r, "", "note", "note"), "owned_only": h.r.IntN(5) == 0, "include": pick(h.r, "", "tombstoned")})
	listed, refused := h.pages(as, call, plain, nil)
	maps.Copy(q.in, plain)
	if h.r.IntN(4) == 0 {
		scope := pick(h.r, h.scopes...)
		q.in["scope_id"], listed = scope, slices.DeleteFunc(listed, func(o objects.Object) bool { return !h.sharedInto(as, o.ID, scope) })
	}

	want, limit := q.answer(listed), 1+h.r.IntN(12)
	q.in["limit"], call.Count = limit, h.r.IntN(4) == 0
	got, err := h.pages(as, call, q.in, func(page op.Page[objects.Object]) {
		if page.HasMore && len(page.Items) != limit || call.Count && *page.Total != int64(len(want)) {
			h.t.Fatalf("%.300v: a page has %d items and the total %v", q.in, len(page.Items), page.Total)
		}
	})
	if (err == nil) != (refused == nil) || !slices.EqualFunc(got, want, func(o objects.Object, it item) bool { return o.ID == it.ID && string(o.Data) == string(it.Data) }) {
		h.t.Fatalf("%s, %+v, %.300v:\n got %.100v, %v\nwant %v, %v", as, call, q.in, got, err, idsOf(want), refused)
	}
	h.found += len(want)
	if err != nil {
		return
	}
	delete(q.in, "limit")
	delete(q.in, "order")
	q.in["group_by"], call.Op, call.Count = q.groupsOf, objects.Count.Name, false
	var counted objects.Counted
	if err := h.try(h.t.Context(), as, call, q.in, &counted); err != nil {
		h.t.Fatal(err)
	}
	groups := map[string]uint64{}
	for _, g := range *counted.Groups {
		groups[string(g.Value)] = g.Count
	}
	if !counted.Complete || counted.Count != uint64(len(want)) || !maps.Equal(groups, q.groups(want)) {
		h.t.Fatalf("%s, %+v, %.300v: counted %d in %.20v; want %d in %.20v", as, call, q.in, counted.Count, groups, len(want), q.groups(want))
	}
	if h.r.IntN(3) == 0 {
		h.compareMeasures(as, call, &q, plain, want)
	}
}

// compareBehind runs a query in a state that later queries have overtaken.
func (h *history) compareBehind() {
	as, q := h.anyone(), randomQuestion(h.r)
	listed, _ := h.pages(as, op.Call{}, input{}, nil)
	var in objects.ListInput
	if raw, err := json.Marshal(q.in); err != nil || json.Unmarshal(raw, &in) != nil {
		h.t.Fatal("failed to convert the input")
	}
	in.Limit = op.MaxLimit
	h.script.View(func(v *op.View) {
		for range 8 {
			h.change()
			h.count(as, input{"group_by": "data.a"})
		}
		v.Caller.ID, v.Context, v.Services = as, h.t.Context(), h.Config.Services
		out, err := objects.List.Answer(v, in)
		if errors.Is(err, op.ErrNewerState) {
			return
		}
		want := q.answer(listed)
		if err != nil || !slices.EqualFunc(out.(op.Page[objects.Object]).Items, want, func(o objects.Object, it item) bool { return o.ID == it.ID }) {
			h.t.Fatalf("%s, %.300v:\n got %.100v, %v\nwant %v", as, q.in, out, err, idsOf(want))
		}
	})
}

func TestQueriesEqualTheirDefinition(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for seed := range size.Of[uint64](8, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, seed)
			switch seed % 8 {
			case 1:
				h.Search.Limit = 1 << 20
			case 2, 3:
				h.Search.Limit = 12 << 10
			case 4:
				testkit.Hide(t, h.Admin(), user(1), `{"b":{"strategy":"omit"}}`)
			case 5, 6:
				h.redacts = true
			}
			if seed%2 == 1 || seed%8 == 6 {
				h.addGrants()
			}

			for step := range 200 {
				h.change()
				if len(h.tasks) > 0 {
					h.changeGranted()
					h.compareThrough()
				}
				if step%20 == 19 {
					h.compareBehind()
				}
				h.compare()
				if step%2 == 1 {
					h.changePublic()
					h.comparePublic()
				}
				if step%4 == 3 {
					h.compareRelations()
					h.compareSteps()
				}
				if used := h.Search.Stats().Bytes; used > h.Search.Limit {
					t.Fatalf("the cache has %d bytes", used)
				}
			}

			if h.stepped == 0 {
				t.Error("no step has found a value, want some")
			}

			if h.found < 100 || h.related == 0 || h.foundPublicly == 0 {
				t.Errorf("the queries found only %d objects, %d related ones and %d public ones", h.found, h.related, h.foundPublicly)
			}
		})
	}
}

package search_test

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// This file defines the queries about a public scope by the decisions and the masks of single objects.

// addPublicScopes creates a scope for anyone in the organization, and a personal one for all users.
func (h *history) addPublicScopes() {
	h.must(root, "principal.permit", input{"id": user(0), "permission": op.ActAsHost})
	for _, s := range []struct {
		parent  urn.ID
		readers string
	}{{h.org, "anyone"}, {"", "users"}} {
		id := h.must(user(0), "scope.create", withoutEmpty(input{"name": "public", "parent_id": s.parent})).ID
		h.must(user(0), "scope.update", input{"id": id, "public": input{"read": s.readers, "share": "users"}})
		h.public = append(h.public, id)
	}
	h.must(root, "principal.forbid", input{"id": user(0), "permission": op.ActAsHost})
}

// changePublic changes the shares, the members or the rules of a public scope.
func (h *history) changePublic() {
	scope, object := pick(h.r, h.public...), pick(h.r, h.objects...)
	var owner urn.ID
	h.script.View(func(v *op.View) {
		header, _ := objects.Find(v, object)
		owner = header.OwnerID
	})
	switch n := h.r.IntN(20); {
	case n < 15:
		h.attempt(owner, "scope.project", input{"id": scope, "object_id": object}, "")
	case n < 16:
		h.attempt(owner, "scope.unproject", input{"id": scope, "object_id": object}, "")
	case n < 18:
		h.attempt(user(0), "scope.add_member", input{"id": scope, "principal_id": h.anyone(), "role": pick(h.r, "editor", "guest")}, "")
	default:
		kind, conditions := "access", input{"action": "read", "object_type": "memo"}
		if h.redacts {
			kind, conditions = "redaction", input{"redactions": input{pick(h.r, "a", "b"): input{"strategy": "omit"}}}
		}
		conditions["role"] = pick(h.r, "viewer", "editor")
		rule := h.must(root, "rule.create", input{"name": "r", "rule_type": kind, "effect": "deny", "conditions": conditions}).ID
		h.attempt(root, "rule.bind", input{"id": rule, "target_type": "scope", "target_id": scope}, "")
	}
}

// inPublicScope returns the objects that a caller reads because of a public scope, as a member or not.
func (h *history) inPublicScope(as, scope urn.ID) (all []objects.Object) {
	inScope := func(why op.Reason) bool {
		return why.Level >= op.Read && why.ScopeID == scope && why.FromScopeID == "" && why.ThroughID == ""
	}
	h.script.View(func(v *op.View) {
		v.Caller, v.PublicIn = op.Caller{ID: as}, scope
		for _, id := range h.objects {
			d := v.Authorizer.Decide(v, op.Request{
				Principal: as, Action: "read", Need: op.Read, Target: op.Object(id), Time: v.Time,
				Explain: true, Blocks: true, PublicIn: scope,
			})

			if !d.Allowed || !slices.ContainsFunc(d.Reasons, inScope) {
				continue
			}
			out, err := objects.Get.Answer(v, objects.GetInput{ID: id})
			if err != nil {
				h.t.Fatal(err)
			}
			all = append(all, out.(objects.Object))
		}
	})
	return all
}

// comparePublic asks a random question about a public scope, as a list and as a count.
func (h *history) comparePublic() {
	as, scope, q := pick(h.r, h.anyone(), h.anyone(), op.Visitor), pick(h.r, h.public...), randomQuestion(h.r)
	if h.r.IntN(6) == 0 {
		q.restrictTo(pick(h.r, h.objects...), pick(h.r, h.objects...))
	}
	want := q.answer(h.inPublicScope(as, scope))
	q.in["scope_id"] = scope
	got, err := h.pages(as, op.Call{}, q.in, nil)
	if as == op.Visitor && len(want) == 0 && fault.Is(err, fault.Unauthenticated) {
		return
	}
	if err != nil || !slices.EqualFunc(got, want, func(o objects.Object, it item) bool { return o.ID == it.ID && string(o.Data) == string(it.Data) }) {
		h.t.Fatalf("%s, %.300v:\n got %.100v, %v\nwant %v", as, q.in, got, err, idsOf(want))
	}
	h.foundPublicly += len(want)
	delete(q.in, "order")
	q.in["group_by"] = q.groupsOf
	var counted objects.Counted
	if err := h.try(h.t.Context(), as, op.Call{Op: objects.Count.Name}, q.in, &counted); err != nil {
		h.t.Fatal(err)
	}
	groups := map[string]uint64{}
	for _, g := range *counted.Groups {
		groups[string(g.Value)] = g.Count
	}
	if counted.Count != uint64(len(want)) || !maps.Equal(groups, q.groups(want)) {
		h.t.Fatalf("%s, %.300v: counted %d in %.20v; want %d in %.20v", as, q.in, counted.Count, groups, len(want), q.groups(want))
	}
}

package search_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// This file defines subqueries, fields, offset, expand and referrers by plain lists and gets.

// relate changes what only relations depend on: references at data.ref, their masks, the consent to grants, and purges.
func (h *history) relate() {
	as := h.anyone()
	owned, _ := h.pages(as, op.Call{}, input{"owned_only": true}, nil)
	readable, _ := h.pages(as, op.Call{}, input{}, nil)
	target := func() urn.ID {
		if len(readable) > 0 && h.r.IntN(3) > 0 {
			return pick(h.r, readable...).ID
		}
		return pick(h.r, slices.Concat(h.objects, h.imports)...)
	}
	switch n := h.r.IntN(24); {
	case n < 4:
		for _, offer := range h.must(as, "offer.list", input{}).Items {
			h.attempt(as, "offer.accept", input{"id": offer.ID}, "")
		}
	case len(owned) == 0:
	case n == 4:
		id := pick(h.r, owned...).ID
		h.attempt(as, "object.delete", input{"id": id}, "")
		h.attempt(as, "object.purge", input{"id": id}, "")
	case n == 5 && h.redacts && as == user(1):
		testkit.Hide(h.t, h.Admin(), as, fmt.Sprintf(`{"ref":{"strategy":"replace","replacement":%q}}`, target()))
	default:
		for range 3 {
			ref := pick[any](h.r, target(), target(), []any{target(), 1, target(), "obj_0"})
			h.attempt(as, "object.patch", input{"id": pick(h.r, owned...).ID, "patch": input{"ref": ref}}, "")
		}
	}
	h.Clock.Advance(time.Second)
}

// asking is a caller with the restrictions of its call.
type asking struct {
	*history
	as        urn.ID
	call      op.Call
	scope     urn.ID
	ownedOnly bool
}

// accepted returns the objects of a type that the caller reads without an offer.
func (a asking) accepted(typ string) (items []item) {
	listed := a.withoutOffers(a.as, op.Call{At: a.call.At}, input{"type": typ, "owned_only": a.ownedOnly})
	for _, o := range listed {
		if a.isInOrg(o.ID) && (a.scope == "" || a.isAcceptedIn(o.ID)) {
			items = append(items, withID(o))
		}
	}
	return items
}

func withID(o objects.Object) item {
	it := itemOf(o)
	it.values["id"] = string(o.ID)
	return it
}

// isInOrg reports whether an object is now in the organization of the call.
func (a asking) isInOrg(id urn.ID) (in bool) {
	a.script.View(func(v *op.View) {
		in = a.call.Trace.OrgID == "" || v.Authorizer.InOrg(v, op.Object(id), a.call.Trace.OrgID)
	})
	return in
}

// isAcceptedIn is sharedInto for the scope of the call, without offers.
func (a asking) isAcceptedIn(id urn.ID) (shared bool) {
	a.script.View(func(v *op.View) {
		r := op.Request{Principal: a.as, Action: "read", Need: op.Read, Target: op.Object(id), Time: v.Time, Explain: true, OmitsOffers: true}
		shared = slices.ContainsFunc(v.Authorizer.Decide(v, r).Reasons, func(why op.Reason) bool {
			return why.Level >= op.Read && (why.FromScopeID == a.scope || why.FromScopeID == "" && why.ScopeID == a.scope)
		})
	})
	return shared
}

// randomSubquery returns a condition with a subquery, and its meaning.
func (a asking) randomSubquery() (text string, holds func(item) bool) {
	paths := pick(a.r, [2]string{"id", "data.ref"}, [2]string{"data.ref", "id"}, [2]string{"data.a", "data.b"}, [2]string{"owner_id", "owner_id"})
	typ := pick(a.r, "note", "note", "memo")
	text = "SELECT " + paths[1] + " FROM " + typ
	if a.r.IntN(3) == 0 {
		text, a.ownedOnly, a.scope = text+" OWNED", true, ""
	}
	matches := func(item) bool { return true }
	if a.r.IntN(2) == 0 {
		var filter string
		filter, matches = randomFilter(a.r, 1)
		text += " WHERE " + filter
	}
	values := map[any]bool{}
	for _, it := range a.accepted(typ) {
		for _, v := range it.elements(paths[1]) {
			values[v] = values[v] || v != nil && matches(it)
		}
	}
	in := func(it item) bool {
		return slices.ContainsFunc(withID(it.Object).elements(paths[0]), func(v any) bool { return values[v] })
	}
	if a.r.IntN(3) == 0 {
		return paths[0] + " NOT IN (" + text + ")", func(it item) bool { return !in(it) }
	}
	return paths[0] + " IN (" + text + ")", in
}

// get returns an object as a plain get does, or false if that does not find it.
func (a asking) get(in input) (o objects.Object, found bool) {
	call := a.call
	call.Op, call.Count = objects.Get.Name, false
	err := a.try(a.t.Context(), a.as, call, in, &o)
	if err != nil && !slices.Contains([]fault.Code{fault.NotFound, fault.Erased, fault.PermissionDenied}, testkit.CodeOf(a.t, err)) {
		a.t.Fatalf("%v: %v", in, err)
	}
	return o, err == nil
}

// presentation is a random value of the parameters that shape the items.
type presentation struct {
	asking
	fields, expandFields, referringType string
	expands                             bool
	// withoutPublic is set for a list that names no scope.
	withoutPublic bool
	// referring has the objects of referringType, and own has the caller's own.
	referring, own []item
}

func (a asking) randomPresentation() presentation {
	p := presentation{
		asking: a, fields: pick(a.r, "", "data.a", "data.ref,data.b"), referringType: pick(a.r, "", "note", "note", "memo"), expands: a.r.IntN(3) > 0,
	}
	if p.expands {
		p.expandFields = pick(a.r, "", "data.c,data.a")
	}
	if p.referringType != "" {
		p.referring = a.accepted(p.referringType)
		a.ownedOnly = true
		p.own = a.accepted(p.referringType)
	}
	return p
}

func (p *presentation) input() input {
	in := input{"fields": p.fields, "expand_fields": p.expandFields}
	if p.expands {
		in["expand"] = "data.ref,data.a"
	}
	if p.referringType != "" {
		in["referrers"] = p.referringType + ":data.ref"
	}
	return withoutEmpty(in)
}

// shown returns an object with some fields and its referrers.
func (p *presentation) shown(o objects.Object, fields string) objects.Object {
	var data map[string]json.RawMessage
	if fields != "" && json.Unmarshal(o.Data, &data) == nil {
		maps.DeleteFunc(data, func(name string, _ json.RawMessage) bool {
			return !slices.Contains(strings.Split(fields, ","), "data."+name)
		})
		o.Data, _ = op.Marshal(data)
	}
	if p.referringType == "" {
		return o
	}
	refers := func(it item) bool { return slices.Contains(it.elements("data.ref"), any(string(o.ID))) }
	var found objects.Referrers
	for _, it := range p.referring {
		if refers(it) {
			found.Count++
		}
	}
	if i := slices.IndexFunc(p.own, refers); i >= 0 {
		found.Own = p.own[i].ID
	}
	o.Referrers = &map[string]objects.Referrers{p.referringType + ":data.ref": found}
	p.related += int(found.Count)
	return o
}

// page returns the items and the included objects for some objects of a plain list.
func (p *presentation) page(plain []item) (items []objects.Object, included *map[urn.ID]objects.Object) {
	a := p.asking
	if p.withoutPublic && a.call.At == "" { // public access does not count for a get with at
		a.call.At = strconv.FormatUint(p.Engine.Published(), 10)
	}
	items = []objects.Object{}
	for _, it := range plain {
		items = append(items, p.shown(it.Object, p.fields))
	}
	if !p.expands {
		return items, nil
	}
	included = &map[urn.ID]objects.Object{}
	for _, it := range plain {
		for _, v := range it.elements("data.ref") {
			id, _ := v.(string)
			if !urn.IsValid(urn.ID(id)) {
				continue
			}
			if o, found := a.get(input{"id": id}); found {
				(*included)[o.ID] = p.shown(o, p.expandFields)
				p.related++
			}
		}
	}
	return items, included
}

// compareRelations asks for two pages of a random list with an offset, subqueries and related objects, and for one of its objects.
func (h *history) compareRelations() {
	h.relate()
	a := asking{history: h, as: h.anyone(), ownedOnly: h.r.IntN(6) == 0}
	a.call = op.Call{Op: objects.List.Name, At: pick(h.r, "", "", h.earlier()), Trace: op.Trace{OrgID: pick(h.r, "", "", "", h.org, op.Personal)}}
	in := withoutEmpty(input{"type": pick(h.r, "", "note"), "owned_only": a.ownedOnly, "include": pick(h.r, "", "tombstoned")})
	listed, err := h.pages(a.as, a.call, in, nil)
	if err != nil { // not a member of the organization
		return
	}
	if h.r.IntN(5) == 0 {
		a.scope = pick(h.r, h.scopes...)
		in["scope_id"], listed = a.scope, slices.DeleteFunc(listed, func(o objects.Object) bool { return !h.sharedInto(a.as, o.ID, a.scope) })
	}
	q := question{filter: func(item) bool { return true }}
	if order := pick(h.r, "", "-created_at", "data.a"); order != "" {
		in["order"], q.order = order, []string{order}
	}
	first, holds := a.randomSubquery()
	switch h.r.IntN(3) {
	case 0:
		in["filter"], q.filter = first, holds
	case 1:
		second, alsoHolds := a.randomSubquery()
		in["filter"], q.filter = "NOT "+second+" OR "+first, func(it item) bool { return !alsoHolds(it) || holds(it) }
	}
	p := a.randomPresentation()
	p.compareList(in, q.answer(listed))
	if a.scope == "" && !a.ownedOnly && len(listed) > 0 {
		p.compareGet(pick(h.r, listed...).ID)
	}
}

func (p *presentation) compareList(in input, all []item) {
	p.withoutPublic = p.scope == ""
	maps.Copy(in, p.input())
	offset, limit := p.r.IntN(4), 1+p.r.IntN(8)
	in["offset"], in["limit"], p.call.Count = offset, limit, p.r.IntN(3) == 0
	rest := all[min(offset, len(all)):]
	for range 2 {
		var got op.Page[objects.Object]
		if err := p.try(p.t.Context(), p.as, p.call, in, &got); err != nil {
			p.t.Fatalf("%s, %+v, %.300v: %v", p.as, p.call, in, err)
		}
		n := min(limit, len(rest))
		want := op.Page[objects.Object]{NextCursor: got.NextCursor, HasMore: got.HasMore || n < len(rest), Warning: got.Warning}
		want.Findings = got.Findings

		want.Items, want.Included = p.page(rest[:n])
		if p.call.Count {
			want.Total = new(int64(len(all)))
		}
		if diff := cmp.Diff(want, got); diff != "" {
			p.t.Fatalf("%s, %+v, %.300v:\n%s", p.as, p.call, in, diff)
		}
		if !got.HasMore {
			return
		}
		delete(in, "offset")
		in["cursor"], rest = got.NextCursor, rest[n:]
	}
}

func (p *presentation) compareGet(id urn.ID) {
	p.withoutPublic = false
	plain, found := p.get(input{"id": id})
	if !found {
		return
	}
	in := p.input()
	in["id"] = id
	got, _ := p.get(in)
	want, included := p.page([]item{itemOf(plain)})
	want[0].Included = included

	if diff := cmp.Diff(want[0], got); diff != "" {
		p.t.Fatalf("%s, %+v, %v:\n%s", p.as, p.call, in, diff)
	}
}

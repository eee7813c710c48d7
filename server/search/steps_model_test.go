package search_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// This file defines steps and the order by referrers by plain lists and gets.

const byReferrers = "referrers(note:data.ref)"

// stepping is a caller that follows references with gets.
type stepping struct {
	asking
	// targets has the results of gets; nil for an object that the caller does not get.
	targets map[any]*item
}

// valueAt is the definition of the value at a route.
func (s stepping) valueAt(it item, route string) any {
	first, rest, hasSteps := strings.Cut(route, "->")
	if !hasSteps {
		return it.values[first]
	}

	follow := func(reference any) any {
		if target := s.target(reference); target != nil {
			return s.valueAt(*target, rest)
		}

		return nil
	}

	if _, isList := it.values[first].([]any); !isList {
		return follow(it.values[first])
	}

	var all []any
	for _, reference := range it.elements(first) {
		for _, v := range (item{values: input{"": follow(reference)}}).elements("") {
			if !slices.Contains(all, v) {
				all = append(all, v)
			}
		}
	}

	return all
}

func (s stepping) target(reference any) *item {
	id, _ := reference.(string)
	if _, known := s.targets[id]; !known && urn.IsValid(urn.ID(id)) {
		s.targets[id] = nil
		if o, found := s.get(input{"id": id}); found {
			s.targets[id] = new(withID(o))
			s.stepped++
		}
	}

	return s.targets[id]
}

// compareSteps asks a random question about the values at a route, as a list and as a count.
func (h *history) compareSteps() {
	s := stepping{asking{history: h, as: h.anyone()}, map[any]*item{}}
	call := op.Call{At: pick(h.r, "", "", h.earlier()), Trace: op.Trace{OrgID: pick(h.r, "", "", "", h.org)}}
	plain := withoutEmpty(input{"type": pick(h.r, "", "note")})
	listed, err := h.pages(s.as, call, plain, nil)
	if err != nil { // not a member of the organization
		return
	}

	s.call = call
	if call.At == "" { // public access does not count for a get with at, nor for a list without a scope
		s.call.At = strconv.FormatUint(h.Engine.Published(), 10)
	}

	prefix := strings.Repeat("data.ref->", 1+h.r.IntN(3))
	filter, holds := randomFilter(h.r, 1)
	order := pick(h.r, "", "-") + pick(h.r, prefix+"data.a", byReferrers)
	q := question{order: []string{order}, groupsOf: prefix + "data.c"}
	referring := s.accepted("note")

	var want []item
	for _, o := range listed {
		it := withID(o)
		target := item{values: input{}}
		for _, path := range []string{"data.a", "data.b", "data.c", "version", "owner_id"} {
			target.values[path] = s.valueAt(it, prefix+path)
			it.values[prefix+path] = target.values[path]
		}

		refers := func(from item) bool { return slices.Contains(from.elements("data.ref"), any(string(o.ID))) }
		it.values[byReferrers] = float64(len(slices.DeleteFunc(slices.Clone(referring), negate(refers))))
		if holds(target) {
			want = append(want, it)
		}
	}

	slices.SortFunc(want, q.compare)

	in := maps.Clone(plain)
	stepped := strings.NewReplacer("data.", prefix+"data.", "version", prefix+"version", "owner_id", prefix+"owner_id")
	in["filter"] = stepped.Replace(filter)
	s.expect(call, in, &q, want)
}

func negate(holds func(item) bool) func(item) bool { return func(it item) bool { return !holds(it) } }

// expect compares the list and the groups of a question with some items.
func (s stepping) expect(call op.Call, in input, q *question, want []item) {
	list := maps.Clone(in)
	list["order"] = q.order[0]
	list["limit"] = 1 + len(want)/2 + s.r.IntN(4)

	got, err := s.pages(s.as, call, list, nil)
	if err != nil || !slices.EqualFunc(got, want, func(o objects.Object, it item) bool { return o.ID == it.ID }) {
		s.t.Fatalf("%s, %+v, %.300v:\n got %.100v, %v\nwant %v", s.as, call, list, got, err, idsOf(want))
	}

	in["group_by"] = q.groupsOf
	call.Op = objects.Count.Name

	var counted objects.Counted
	if err := s.try(s.t.Context(), s.as, call, in, &counted); err != nil {
		s.t.Fatalf("failed to count %.300v: %v", in, err)
	}

	groups := map[string]uint64{}
	for _, g := range *counted.Groups {
		groups[string(g.Value)] = g.Count
	}

	if !maps.Equal(groups, q.groups(want)) {
		s.t.Fatalf("%s, %+v, %.300v: got the groups %.20v, want %.20v", s.as, call, in, groups, q.groups(want))
	}
}

// With this many targets, steps look most of them up in tables.
func TestStepsThroughTablesEqualTheirDefinition(t *testing.T) {
	t.Parallel()

	for seed := range size.Of[uint64](2, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()

			h := newHistory(t, seed)
			h.redacts = seed%2 == 0
			h.addChains(200)
			testkit.Hide(t, h.Admin(), user(2), `{"a":{"strategy":"omit"}}`)

			for range 10 {
				for range 12 {
					h.change()
				}

				h.relate()
				h.compareSteps()
			}
		})
	}
}

// addChains creates shared notes that refer to each other. The later changes begin with the last ones,
// which steps meet after they have got the tables.
func (h *history) addChains(n int) {
	ids := slices.Clone(h.objects)
	for range 2 {
		targets := ids
		ids = nil

		for i := range n {
			data := randomData(h.r)
			data["ref"] = targets[i%len(targets)]
			ids = append(ids, h.must(user(0), "object.create", input{"type": "note", "data": data, "scope_id": h.scopes[4]}).ID)
		}

		h.objects = append(h.objects, ids[n-10:]...)
	}

	h.must(user(0), "scope.add_member", input{"id": h.scopes[4], "principal_id": user(2), "role": "viewer"})
}

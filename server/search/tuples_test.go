package search_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

func tupleOf(subject urn.ID, relation string, object urn.ID) input {
	return input{
		"subject_type": subject[:3], "subject_id": subject, "relation": relation,
		"object_type": "obj", "object_id": object,
	}
}

// tupleHistory is a history in which most access is by tuples, and many of them lose their effect.
type tupleHistory struct {
	*history
	// team belongs to the organization, and group does not.
	team, group urn.ID
	tuples      []urn.ID
	// reasons counts the tuples of the callers by the reason why they had no effect.
	reasons map[string]int
}

func agentOf(user urn.ID) urn.ID { return "agent of " + user }

func newTupleHistory(t *testing.T, seed uint64) *tupleHistory {
	h := &tupleHistory{history: newHistory(t, seed), reasons: map[string]int{}}
	h.team = h.must(user(0), "principal.create", input{"kind": "team", "org_id": h.org}).ID
	h.group = h.must(root, "principal.create", input{"kind": "group"}).ID
	for n := range users {
		h.tokens[agentOf(user(n))] = h.Call(h.As(h.tokens[user(n)]), "agent.create", `{"name":"assistant"}`)["token"].(string)
	}

	for range 8 {
		in := input{"type": "note", "data": randomData(h.r)}
		h.objects = append(h.objects, h.attempt(user(0), "object.create", in, h.org).ID)
	}

	return h
}

// membership returns the current membership of a principal in the organization; it is zero if there is none.
func (h *tupleHistory) membership(of urn.ID) (m tenancy.Membership) {
	h.script.View(func(v *op.View) {
		org, _ := tenancy.Find(v, h.org)
		m = *state.OrZero(tenancy.Current(v, org, of, v.Time))
	})

	return m
}

func (h *tupleHistory) changeTuples() {
	h.Clock.Advance(time.Duration(h.r.IntN(3)) * time.Second)
	object := pick(h.r, h.objects...)
	someone := user(1 + h.r.IntN(2))
	group := pick(h.r, h.team, h.group)
	subject := pick(h.r, someone, someone, group)
	known := pick(h.r, append(h.tuples, "")...)

	var owner urn.ID
	var row tuple.Row
	h.script.View(func(v *op.View) {
		owner = state.OrZero(objects.Find(v, object)).OwnerID
		row = *state.OrZero(tuple.Find(v, known))
	})

	do := func(as urn.ID, name string, in input) urn.ID { return h.attempt(as, name, in, "").ID }
	asSubject := row.SubjectID
	if h.tokens[asSubject] == "" {
		asSubject = root
	}

	give := func() {
		in := tupleOf(subject, pick(h.r, "viewer", "viewer", "editor", "guest"), object)
		if id := do(pick(h.r, owner, owner, root), "tuple.create", in); id != "" {
			h.tuples = append(h.tuples, id)
		}
	}
	join := func() {
		in := input{"id": h.org, "principal_id": pick(h.r, someone, someone, h.group), "role": "member"}
		if h.r.IntN(3) == 0 {
			in["expires_at"] = h.Clock.Now().Add(20 * time.Second)
		}

		if id := do(user(0), "scope.add_member", in); id != "" && h.r.IntN(4) > 0 {
			do(someone, "offer.accept", input{"id": id})
		}
	}
	pick(h.r, give, give, give, give, give, give, give, give, join, join,
		func() { do(root, "tuple.delete", input{"id": known}) },
		func() { do(asSubject, "offer.accept", input{"id": known}) },
		func() { do(asSubject, "offer.decline", input{"id": known, "block": h.r.IntN(3) == 0}) },
		func() { do(root, "rollback.create", input{"target": known, "at": h.earlier()}) },
		func() { do(user(0), "scope.remove_member", input{"id": h.org, "principal_id": subject}) },
		func() {
			name := pick(h.r, "membership.suspend", "membership.reinstate", "membership.reinstate")
			do(user(0), name, input{"id": h.membership(subject).ID})
		},
		func() {
			in := input{"parent_id": group, "child_id": someone, "offer": h.r.IntN(3) == 0}
			if id := do(root, "relationship.add", in); id != "" {
				h.undo = append(h.undo, func() { do(root, "relationship.remove", input{"id": id}) })
			}
		},
		func() { // as an invitation does
			if stay := h.membership(someone).Root; stay != "" {
				h.script.Change(func(tx *op.Tx) {
					_, _, _ = tuple.Grant(tx, tuple.Key{Subject: someone, Relation: "member", Object: object}, owner, stay)
				})
			}
		},
		func() {
			kind := "access"
			conditions := input{"action": "read", "object_type": "memo"}
			if h.redacts {
				kind = "redaction"
				conditions = input{"redactions": input{pick(h.r, "a", "b"): input{"strategy": "omit"}}}
			}

			in := input{"name": "r", "rule_type": kind, "effect": "deny", "conditions": conditions}
			rule := h.must(root, "rule.create", in)
			binding := input{"id": rule.ID, "target_type": "principal", "target_id": group}
			do(root, "rule.bind", binding)
			h.undo = append(h.undo, func() { do(root, "rule.unbind", binding) })
		},
	)()
	h.revisions = append(h.revisions, h.Engine.Published())
}

// compareTuples compares the queries of a user and its agent with their lists.
func (h *tupleHistory) compareTuples() {
	as := user(1 + h.r.IntN(2))
	h.compareAs(as)
	for _, caller := range []urn.ID{as, agentOf(as)} {
		omitted := false
		listed, err := h.pages(caller, op.Call{}, input{}, func(page op.Page[objects.Object]) {
			omitted = omitted || page.OffersOmitted
		})
		got := h.count(caller, input{"filter": "version > 0"})
		if err != nil || got.Count != uint64(len(listed)) || (omitted && !got.OffersOmitted) {
			h.t.Fatalf("%s counts %+v, and lists %d objects, omitting offers: %t; %v", caller, got, len(listed), omitted, err)
		}
	}

	h.script.View(func(v *op.View) {
		for _, object := range h.objects {
			for _, held := range tuple.Held(v, as, tenancy.SubjectOf(v, as).Groups, object, false) {
				h.reasons[held.InactiveReason(v, v.Time)]++
			}
		}
	})
}

func TestQueriesByTuplesEqualTheirDefinition(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for seed := range size.Of[uint64](4, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			h := newTupleHistory(t, seed)
			h.redacts = seed%2 == 1
			if seed%4 == 2 {
				h.Search.Limit = 12 << 10
			}

			for step := range 250 {
				h.changeTuples()
				if step%3 == 0 {
					h.change()
				}

				h.compareTuples()
				if step%50 == 49 {
					h.compareBehind()
					h.must(root, "org.admin_suspend", input{"id": h.org})
					h.compareTuples()
					h.must(root, "org.admin_reinstate", input{"id": h.org})
				}
			}

			if len(h.reasons) < 3 {
				t.Errorf("tuples had only the states %q", slices.Collect(maps.Keys(h.reasons)))
			}
		})
	}
}

// give gives a subject a tuple on each object.
func (s *store) give(giver, subject urn.ID, ids []urn.ID) {
	s.t.Helper()
	for _, id := range ids {
		s.must(giver, "tuple.create", tupleOf(subject, "viewer", id))
	}
}

// createIn creates tickets of ann in an organization.
func (s *store) createIn(org urn.ID, n int) (ids []urn.ID) {
	s.t.Helper()
	for i := range n {
		var out created
		in := input{"type": "ticket", "data": input{"n": i, "text": "word"}}
		if err := s.try(s.t.Context(), ann, op.Call{Op: "object.create", Trace: op.Trace{OrgID: org}}, in, &out); err != nil {
			s.t.Fatal(err)
		}

		ids = append(ids, out.ID)
	}

	return ids
}

func TestTuplesAreDecidedInTheCache(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	org := s.must(ann, "org.create", input{}).Org.ID
	group := s.must(root, "principal.create", input{"kind": "group"}).ID
	ids := s.createIn(org, 300)
	want := func(when string, want uint64) {
		t.Helper()
		in := objects.CountInput{Where: objects.Where{Search: "word"}}
		s.yieldsOf(bob, in)
		if count, yields := s.yieldsOf(bob, in); count != want || yields > 4 {
			t.Errorf("%s: %d objects, want %d; %d yields", when, count, want, yields)
		}
	}
	join := func() {
		membership := s.must(ann, "scope.add_member", input{"id": org, "principal_id": bob, "role": "member"}).ID
		s.must(bob, "offer.accept", input{"id": membership})
	}

	s.give(ann, bob, ids[:100])
	want("offered to an outsider", 100)

	join()
	s.give(ann, bob, ids[100:200])
	want("as a member", 200)

	second := s.must(ann, "tuple.create", tupleOf(bob, "editor", ids[150])).ID
	s.must(ann, "tuple.delete", input{"id": second})
	want("after the end of a second tuple", 200)

	s.must(ann, "scope.remove_member", input{"id": org, "principal_id": bob})
	want("after leaving", 0)

	join()
	s.give(ann, bob, ids[150:250])
	want("after joining again", 100)

	s.must(root, "relationship.add", input{"parent_id": group, "child_id": bob})
	s.give(ann, group, ids[200:])
	want("in a group", 150)
}

func TestEarlyTuplesOfGroupsDoNotCountForMembers(t *testing.T) {
	t.Parallel()
	solo := testkit.At(t, 10)
	s := &store{Solo: solo, t: t, tokens: map[urn.ID]string{root: solo.Root, ann: solo.Token(ann), bob: solo.Token(bob)}}
	group := s.must(root, "principal.create", input{"kind": "group"}).ID
	s.must(root, "relationship.add", input{"parent_id": group, "child_id": bob})
	ids := s.createIn("", 3)
	s.give(ann, group, ids[:2])

	s.must(root, "cluster.raise_level", input{"level": 11})
	s.give(ann, group, ids[2:])
	s.wantCount(bob, input{"search": "word"}, 1)
}

func TestOffersOfAStrangerDisplaceNoOtherTuples(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 3)
		stranger := user(2)
		org := s.must(ann, "org.create", input{}).Org.ID
		ids := s.createIn(org, 3)
		s.give(ann, bob, ids[:2])
		for range 9 {
			s.fill(stranger, 1, strings.Repeat("a", 250<<10))
		}

		s.give(stranger, bob, s.ids(stranger, input{"fields": "data.n"}))
		want := func(when string, in urn.ID, want objects.Counted) {
			t.Helper()
			var got objects.Counted
			costly := input{"filter": strings.Repeat("data.text NOT LIKE '%b%' AND ", 31) + "data.n >= 0"}
			err := s.try(t.Context(), bob, op.Call{Op: objects.Count.Name, Trace: op.Trace{OrgID: in}}, costly, &got)
			if err != nil || got != want {
				t.Errorf("%s: the count is %+v, want %+v; %v", when, got, want, err)
			}
		}
		want("as an outsider", "", objects.Counted{Complete: true, OffersOmitted: true})

		membership := s.must(ann, "scope.add_member", input{"id": org, "principal_id": bob, "role": "member"}).ID
		s.must(bob, "offer.accept", input{"id": membership})
		s.give(ann, bob, ids[2:])
		want("as a member", "", objects.Counted{Count: 3, Complete: true, OffersOmitted: true})
		want("in the organization", org, objects.Counted{Count: 3, Complete: true})
	})
}

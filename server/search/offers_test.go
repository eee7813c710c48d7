package search_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// The user and its agent share the tables of the cache, so each query decides for the offered rows.
func TestCachedQueriesOmitOffersForAgentsAndOfBlockedGivers(t *testing.T) {
	t.Parallel()
	s := newStore(t, 3)
	const agent urn.ID = "agent"
	s.tokens[agent] = s.Call(s.As(s.tokens[ann]), "agent.create", `{"name":"assistant"}`)["token"].(string)
	give := func(giver urn.ID) urn.ID {
		id := s.must(giver, "object.create", input{"type": "ticket", "data": input{"text": "urgent"}}).ID
		s.must(giver, "object.transfer", input{"id": id, "owner_id": ann})
		return id
	}
	want := func(as urn.ID, count uint64, omitted bool) {
		t.Helper()
		if got := s.count(as, input{"search": "urgent"}); got != (objects.Counted{Count: count, Complete: true, OffersOmitted: omitted}) {
			t.Errorf("%s counts %+v, want %d and omitted: %t", as, got, count, omitted)
		}
	}
	s.fill(ann, 1, "urgent")
	want(agent, 1, false)
	declined, ofAnother := give(bob), give(user(2))
	give(bob)
	want(ann, 4, false)
	want(agent, 1, true)

	s.must(ann, "offer.decline", input{"id": declined, "block": true})
	want(ann, 2, false)
	s.must(ann, "offer.accept", input{"id": ofAnother})
	want(agent, 2, false)
}

func TestOffersNeverFailAQuery(t *testing.T) {
	t.Parallel()
	stranger, colleague := bob, user(2)
	ways := map[string]func(s *store, giver urn.ID, ids []urn.ID){
		"ownership": func(s *store, giver urn.ID, ids []urn.ID) {
			for _, id := range ids {
				s.must(giver, "object.transfer", input{"id": id, "owner_id": ann})
			}
		},
		"tuple": func(s *store, giver urn.ID, ids []urn.ID) {
			for _, id := range ids {
				s.must(giver, "tuple.create", input{"subject_type": "usr", "subject_id": ann, "relation": "viewer", "object_type": "obj", "object_id": id})
			}
		},
		"membership": offerScope,
	}
	for name, offer := range ways {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newStore(t, 3)
				s.fill(ann, 1, "urgent")
				s.fill(colleague, 1, "urgent")
				offerScope(s, colleague, s.ids(colleague, input{}))
				for range 9 {
					s.fill(stranger, 1, strings.Repeat("a", 250<<10))
				}
				offer(s, stranger, s.ids(stranger, input{"fields": "data.n"}))
				in := input{"filter": strings.Repeat("data.text NOT LIKE '%b%' AND ", 31) + "data.n = 0"}
				if got := s.count(ann, in); got != (objects.Counted{Count: 2, Complete: true, OffersOmitted: true}) {
					t.Errorf("the count is %+v", got)
				}
				var page op.Page[objects.Object]
				in["order"] = "data.n"
				if err := s.try(t.Context(), ann, op.Call{Op: "object.list"}, in, &page); err != nil || len(page.Items) != 2 || !page.OffersOmitted {
					t.Errorf("the page has %d items, and omits offers: %t; %v", len(page.Items), page.OffersOmitted, err)
				}
				if got := s.count(ann, input{"filter": "data.n = 0"}); got != (objects.Counted{Count: 11, Complete: true}) {
					t.Errorf("a cheap count is %+v", got)
				}
			})
		})
	}
}

func offerScope(s *store, giver urn.ID, ids []urn.ID) {
	scope := s.must(giver, "scope.create", input{"name": "offered"}).ID
	s.must(giver, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})
	for _, id := range ids {
		s.must(giver, "scope.project", input{"id": scope, "object_id": id})
	}
}

func TestAQueryDoesNotFailWhileOffersAreLoaded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 2)
		s.fill(ann, 1, "word")
		scope := s.must(bob, "scope.create", input{"name": "offered"}).ID
		s.must(bob, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})
		for range 6 {
			s.must(bob, "object.import", input{"scope_id": scope, "items": slices.Repeat([]input{{"type": "ticket", "data": input{"text": "word"}}}, 500)})
		}
		defer s.Search.TakeTurn()()
		start := time.Now()
		for range 3 {
			s.wantCount(ann, input{"search": "word"}, 3001)
		}
		if waited := time.Since(start); waited != 2*time.Second {
			t.Errorf("the queries have waited %v", waited)
		}
	})
}

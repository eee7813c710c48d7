package search_test

import (
	"testing"

	"github.com/weir-store/weir/core/objects"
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

package search_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ids returns the first page of a list.
func (s *store) ids(as urn.ID, in input) (ids []urn.ID) {
	s.t.Helper()
	for _, item := range s.must(as, "object.list", in).Items {
		ids = append(ids, item.ID)
	}
	return ids
}

// newScope returns a scope of ann with some objects, and bob in a role.
func (s *store) newScope(role string, ids []urn.ID) urn.ID {
	s.t.Helper()
	scope := s.must(ann, "scope.create", input{"name": role}).ID
	membership := s.must(ann, "scope.add_member", input{"id": scope, "principal_id": bob, "role": role}).ID
	s.must(bob, "offer.accept", input{"id": membership})
	for _, id := range ids {
		s.must(ann, "scope.project", input{"id": scope, "object_id": id})
	}
	return scope
}

func TestAPurgeRemovesOnlyItsObject(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 2)
		s.must(root, "cluster.configure", input{"seal_content": true, "keyring_copied": true})
		s.fill(ann, 100, "word")
		ids := s.ids(ann, input{})
		s.newScope("viewer", ids)
		s.wantCount(ann, input{"search": "word", "owned_only": true}, 100)
		s.wantCount(bob, input{"search": "word"}, 50)
		s.must(ann, "object.delete", input{"id": ids[0]})
		s.wantCount(bob, input{"search": "word"}, 49)
		before := s.Search.Stats()
		if !s.Search.HasEarlierRows(ids[0]) {
			t.Fatal("the deleted object has left no row")
		}
		s.must(ann, "object.purge", input{"id": ids[0]})
		synctest.Wait()
		if s.Search.HasEarlierRows(ids[0]) {
			t.Error("a row of the purged object remains")
		}
		s.wantCount(ann, input{"search": "word", "owned_only": true, "include": "tombstoned"}, 99)
		s.wantCount(ann, input{"filter": "data.n IS NULL", "owned_only": true, "include": "tombstoned"}, 1)
		s.wantCount(bob, input{"search": "word"}, 49)
		if after := s.Search.Stats(); after.Loads != before.Loads {
			t.Errorf("from %+v to %+v", before, after)
		}
	})
}

func TestShortPathsAndIDsNeedNoLoad(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	long := strings.Repeat("x", 65)
	s.fill(ann, 20, long)
	ids := s.ids(ann, input{})
	named := fmt.Sprintf("id IN (%q, %q, 'other', %q) AND data.n > 0", ids[0], ids[1], ids[1][:len(ids[1])-8]+"00000000")
	s.wantCount(ann, input{"filter": named}, 1)
	s.wantCount(ann, input{"filter": named, "type": "other"}, 0)
	s.wantCount(bob, input{"filter": named}, 0)
	if got := s.Search.Stats(); got.Bytes > 0 {
		t.Errorf("after queries by ID, the cache has %+v", got)
	}
	for _, step := range []struct {
		filter       string
		count, loads uint64
	}{
		{"version = 1", 20, 1},
		{"data.n < 5 AND updated_at > '2000' AND id != ''", 5, 1},
		{"data.absent.name IS NULL", 20, 1},
		{"data.text = '" + long + "'", 20, 2},
	} {
		s.wantCount(ann, input{"filter": step.filter}, step.count)
		if got := s.Search.Stats().Loads; got != step.loads {
			t.Errorf("%d loads after %s, want %d", got, step.filter, step.loads)
		}
	}
}

func TestSpareColumnsNeverDisplaceNeededOnes(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	s.Search.Limit = 64 << 10
	var items []input
	for i := range 200 {
		data := input{"n": i}
		for member := range 30 {
			data[fmt.Sprint("m", member)] = fmt.Sprintf("%040d", i)
		}
		items = append(items, input{"type": "ticket", "data": data})
	}
	s.must(ann, "object.create_many", input{"items": items})
	s.wantCount(ann, input{"filter": "data.n < 5"}, 5)
	if got := s.Search.Stats(); got.Evictions > 0 || got.Bytes < 200*16 {
		t.Errorf("the cache has %+v", got)
	}
}

func TestALoadDoesNotWaitForALargerOneOfItsCaller(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 1)
		s.fill(ann, 4500, "word")
		s.must(ann, "object.create", input{"type": "note", "data": input{}})
		s.wantCount(ann, input{"filter": "data.n IS NULL"}, 1)
		parts := s.Search.InUse()
		if strings.Contains(string(parts[0].Prefix), "note") {
			parts[0], parts[1] = parts[1], parts[0]
		}
		parts[0].Words, parts[1].Words = true, true
		release := s.Search.TakeTurn()
		large := s.Search.Load(ann, parts[0])
		synctest.Wait()
		small := s.Search.Load(ann, parts[1])
		synctest.Wait()
		for range 2 { // one slice for each load
			release()
			release = s.Search.TakeTurn()
			synctest.Wait()
		}
		if !small.Ended() || large.Ended() {
			t.Errorf("the small load has ended: %t, and the large one: %t", small.Ended(), large.Ended())
		}
		release()
		if err := large.Wait(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// yieldsOf returns the result of a count and its number of yields, which is high if it reads objects singly.
func (s *store) yieldsOf(as urn.ID, in objects.CountInput) (count uint64, yields int) {
	s.t.Helper()
	call := &turn{Context: s.t.Context(), onYield: func() {}}
	s.script.View(func(v *op.View) {
		v.Caller.ID, v.Context, v.Services = as, call, s.Config.Services
		out, err := objects.Count.Answer(v, in)
		if err != nil {
			s.t.Fatal(err)
		}
		count = out.(objects.Counted).Count
	})
	return count, call.yields
}

func TestRedactedObjectsStayInTheCache(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	s.fill(ann, 200, "word")
	ids := s.ids(ann, input{"limit": 200})
	hidesText, hidesBoth := s.newScope("viewer", ids[:150]), s.newScope("editor", ids[100:])
	s.newScope("admin", ids[:20])
	for scope, paths := range map[urn.ID]input{
		hidesText: {"text": input{"strategy": "omit"}},
		hidesBoth: {"text": input{"strategy": "replace"}, "n": input{"strategy": "omit"}},
	} {
		rule := s.must(root, "rule.create", input{"name": scope, "rule_type": "redaction", "effect": "deny", "conditions": input{"redactions": paths}}).ID
		s.must(root, "rule.bind", input{"id": rule, "target_type": "scope", "target_id": scope})
	}
	for where, want := range map[objects.Where]uint64{
		{Search: "word"}:                                 20,
		{Search: "word", ScopeID: hidesText}:             20,
		{Search: "-word", ScopeID: hidesBoth}:            100,
		{Search: "120"}:                                  1,
		{Search: "170"}:                                  0,
		{Filter: "data.text IS NULL"}:                    180,
		{Filter: "data.n >= 0", ScopeID: hidesBoth}:      50,
		{Filter: "data.n IS NULL", Search: "-something"}: 50,
	} {
		s.yieldsOf(bob, objects.CountInput{Where: where})
		if count, yields := s.yieldsOf(bob, objects.CountInput{Where: where}); count != want || yields > 4 {
			t.Errorf("%+v: %d objects, want %d; %d yields", where, count, want, yields)
		}
	}
}

func TestAMergeTakesNoColumnFromItsQuery(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	add := func(n int, data func(i int) input) {
		s.count(ann, input{"filter": "version > 0"})
		s.createMany(ann, n, func(i int) input { return input{"type": "ticket", "data": data(i)} })
	}
	for prefix, members := range []int{25, 25, 18} {
		data := input{}
		for m := range members {
			data[fmt.Sprint("m", prefix, m)] = 1
		}
		add(30, func(int) input { return data })
	}
	add(20, func(i int) input { return input{"x": 100 - i} })
	add(20, func(i int) input { return input{"x": 50 - i} })
	for range 2 {
		s.wantCount(ann, input{"filter": "data.x < 40"}, 9)
	}
}

func TestLongPlainCountsLoadNothing(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	s.fill(ann, 1100, "word")
	ids, earlier := s.ids(ann, input{"limit": 10}), strconv.FormatUint(s.Engine.Published(), 10)
	s.Clock.Advance(time.Second)
	s.must(ann, "object.delete", input{"id": ids[0]})
	s.must(ann, "scope.project", input{"id": s.newScope("viewer", nil), "object_id": ids[1]})
	s.fill(bob, 2, "word")
	offerScope(s, bob, s.ids(bob, input{"owned_only": true}))
	s.wantCount(ann, input{}, 1101)
	s.wantCount(ann, input{"owned_only": true, "include": "tombstoned"}, 1100)
	var page op.Page[objects.Object]
	if err := s.try(t.Context(), ann, op.Call{Op: "object.list", Count: true, At: earlier}, input{"limit": 1}, &page); err != nil || *page.Total != 1100 {
		t.Errorf("the earlier page is %+v: %v", page, err)
	}
	if used := s.Search.Stats().Bytes; used > 0 {
		t.Errorf("the cache has %d bytes", used)
	}
}

package search_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	cache "github.com/weir-store/weir/server/search"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

var ann, bob = user(0), user(1)

func (s *store) wantCount(as urn.ID, in input, want uint64) {
	s.t.Helper()
	if got := s.count(as, in); got.Count != want || !got.Complete {
		s.t.Errorf("%v: counted %+v, want %d", in, got, want)
	}
}

func TestSmallLoadsDoNotWaitForLargeOnes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 2)
		s.fill(ann, 4500, "word")
		s.fill(bob, 2000, "word")
		release, begin := s.Search.TakeTurn(), time.Now()
		s.wantCount(bob, input{"search": "word"}, 2000)
		err := s.try(t.Context(), ann, op.Call{Op: "object.count"}, input{"search": "word"}, nil)
		if !fault.Is(err, fault.IndexNotReached) || testkit.Member(err, "progress") == nil || testkit.Member(err, "retry_after") == nil || time.Since(begin) != 5*time.Second {
			t.Fatalf("after %v: %v", time.Since(begin), err)
		}
		s.fill(ann, 1, "word")
		release()
		synctest.Wait()
		defer s.Search.TakeTurn()() // the load has continued without its caller
		s.wantCount(ann, input{"search": "word"}, 4501)
	})
}

func TestTheLargestTenantIsEvicted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 2)
		s.Search.Limit = 64 << 10
		s.fill(bob, 10, "word")
		s.wantCount(bob, input{"filter": "data.n < 5"}, 5)
		for i := range 80 {
			s.must(ann, "object.create", input{"type": fmt.Sprint("type", i), "data": input{"n": 1}})
			s.wantCount(ann, input{"type": fmt.Sprint("type", i), "filter": "data.n < 5"}, 1)
		}
		before := s.Search.Stats()
		s.wantCount(bob, input{"filter": "data.n < 5"}, 5)
		s.wantCount(ann, input{"type": "type79", "filter": "data.n < 5"}, 1)
		synctest.Wait()
		after := s.Search.Stats()
		if after.Loads != before.Loads || after.Evictions == 0 || after.Bytes > s.Search.Limit || s.Search.Holders() > 50 {
			t.Errorf("from %+v to %+v, with %d holders", before, after, s.Search.Holders())
		}
	})
}

func TestQueriesBeyondTheCache(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := size.Of(1500, 25_000)
		s := newStore(t, 1)
		s.Search.Limit = 16 << 10
		s.fill(ann, n, "word")
		s.wantCount(ann, input{"filter": "data.n >= 0"}, uint64(n))
		if found, err := s.pages(ann, op.Call{}, input{"order": "data.n", "filter": "data.n < 3"}, nil); err != nil || len(found) != 3 {
			t.Errorf("found %d objects in the order of a field: %v", len(found), err)
		}
		if found, err := s.pages(ann, op.Call{}, input{"filter": fmt.Sprintf("data.n IN (0, %d)", n-1)}, nil); err != nil || len(found) != 2 {
			t.Errorf("found %d objects in the order of creation: %v", len(found), err)
		}
	})
}

func TestUnchangedObjectsAppearOnce(t *testing.T) {
	t.Parallel()
	const n, changing = 300, 20
	s := newStore(t, 1)
	s.fill(ann, n, "word")
	all, err := s.pages(ann, op.Call{}, input{"order": "data.n", "limit": 200}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var workers sync.WaitGroup
	for w := range 2 {
		workers.Go(func() { // enough versions for several compactions
			for i := range 400 {
				if err := s.try(t.Context(), ann, op.Call{Op: "object.patch"}, input{"id": all[i%changing].ID, "patch": input{"n": (i*37 + w) % n}}, nil); err != nil {
					t.Error(err)
				}
				if i%4 == 0 {
					s.wantCount(ann, input{"search": "word", "filter": "data.n >= 0"}, n)
				}
			}
		})
	}
	for range 5 {
		found, err := s.pages(ann, op.Call{}, input{"order": "-data.n", "search": "word", "limit": 20}, nil)
		seen := map[urn.ID]int{}
		for _, o := range found {
			seen[o.ID]++
		}
		for _, o := range all[changing:] {
			if seen[o.ID] != 1 {
				t.Errorf("%s appears %d times: %v", o.Data, seen[o.ID], err)
			}
		}
	}
	workers.Wait()
}

func TestOtherTenantsCostNoLoad(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	s.fill(ann, 100, "word")
	s.wantCount(ann, input{"search": "word"}, 100)
	before := s.Search.Stats()
	s.fill(bob, 1000, "word")
	s.wantCount(ann, input{"search": "word"}, 100)
	if after := s.Search.Stats(); after != before || s.Search.Holders() != 100 {
		t.Errorf("from %+v to %+v", before, after)
	}
}

// Each tenant can make its table newer than the state of a list with all_data, and so could fail each attempt.
func TestAllDataListsReadNewerTablesFromTheirState(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	s.must(root, "principal.permit", input{"id": bob, "permission": "data.read"})
	s.fill(ann, 10, "word")

	s.script.View(func(v *op.View) {
		s.fill(ann, 1, "later")
		v.Caller = op.Caller{ID: bob, AllData: true}
		v.Context = t.Context()
		v.Services = s.Config.Services

		out, err := objects.List.Answer(v, objects.ListInput{Type: "ticket", AllData: true, Order: "data.n"})
		if page, _ := out.(op.Page[objects.Object]); err != nil || len(page.Items) != 10 {
			t.Errorf("the list has %d items and the error %v, want the 10 of its state", len(page.Items), err)
		}
	})
}

func TestLongQueuesAndReplacedStatesDropShards(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	s.Search.Limit = 100 << 10
	s.fill(ann, 10, "word")
	s.wantCount(ann, input{"search": "word"}, 10)
	s.fill(ann, 500, "word")
	if s.Search.Stats().Bytes != 0 {
		t.Error("the shard remains after its queue has overflowed")
	}
	s.wantCount(ann, input{"search": "word"}, 510)
	var versions []storage.Version
	revision := s.Engine.Published()
	err := s.Engine.Dump(t.Context(), revision, nil, func(v storage.Version) error {
		v.Key, v.Value = append([]byte(nil), v.Key...), append([]byte(nil), v.Value...)
		versions = append(versions, v)
		return nil
	})
	s.fill(ann, 1, "word")
	s.wantCount(ann, input{"search": "word"}, 511)
	if err == nil {
		err = s.Engine.Replace(revision, func(add func(storage.Version) error) (err error) {
			for i := 0; i < len(versions) && err == nil; i++ {
				err = add(versions[i])
			}
			return err
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.wantCount(ann, input{"search": "word"}, 510)
}

func TestContentOfADestroyedKeyLeavesTheCache(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	importer := s.script.NewImporter(s.must(ann, "org.create", input{}).Org.ID, ann)
	importer.Lease(time.Hour)
	importer.Receive("", "invoice", 1, `{"text":"word"}`)
	s.wantCount(ann, input{"search": "word"}, 1)
	s.script.Change(func(tx *op.Tx) { objects.DestroyContentKey(tx, string(importer.ID)) })
	if s.Search.Stats().Bytes != 0 {
		t.Error("the shard remains")
	}
	s.wantCount(ann, input{"search": "word"}, 0)
	s.wantCount(ann, input{"filter": "data.text IS NULL"}, 1)
}

func TestRoutedContentOfADestroyedKeyLeavesTheCache(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	org := s.must(ann, "org.create", input{}).Org.ID
	importer := s.script.NewImporter(org, ann)
	importer.Lease(time.Hour)
	importer.Route(true)
	s.must(ann, "scope.project", input{"id": org, "object_id": importer.Receive("", "invoice", 1, `{"text":"word"}`)})
	s.wantCount(ann, input{"search": "word", "scope_id": org}, 1)

	s.script.Change(func(tx *op.Tx) { objects.DestroyContentKey(tx, string(importer.ID)) })
	if got := s.Search.Stats().Bytes; got != 0 {
		t.Errorf("the cache has %d bytes after the key was destroyed, want 0", got)
	}
}

func TestPagesEndAfterOneMebibyte(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 1)
		for range 7 {
			s.fill(ann, 1, strings.Repeat("x", 250<<10))
		}
		var sizes []int
		if _, err := s.pages(ann, op.Call{}, input{"order": "data.text"}, func(p op.Page[objects.Object]) { sizes = append(sizes, len(p.Items)) }); err != nil || fmt.Sprint(sizes) != "[5 2]" {
			t.Errorf("the pages have %v items: %v", sizes, err)
		}
	})
}

func TestPropertiesAndTimes(t *testing.T) {
	t.Parallel()
	s := newStore(t, 2)
	id := s.must(ann, "object.create", input{"type": "ticket", "data": input{}}).ID
	s.Clock.Advance(time.Hour)
	between := s.Clock.Now().In(time.FixedZone("", 7200)).Add(-time.Minute).Format(time.RFC3339)
	s.must(ann, "object.update", input{"id": id, "data": input{}})
	s.must(ann, "object.transfer", input{"id": id, "owner_id": bob})
	filter := fmt.Sprintf("id = %q AND type = 'ticket' AND created_by = %q AND owner_id = %q AND version = 2 AND created_at < %q AND updated_at > %[4]q", id, ann, bob, between)
	for parameter, want := range map[string]int{"created_before": 1, "created_after": 0, "updated_before": 0, "updated_after": 1} {
		if found, err := s.pages(bob, op.Call{}, input{"filter": filter, parameter: between}, nil); err != nil || len(found) != want {
			t.Errorf("%s: %d objects, %v", parameter, len(found), err)
		}
	}
}

func TestLoadsThatDisplaceEachOtherEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 1)
		s.fill(ann, 1500, "word")
		s.wantCount(ann, input{"filter": "data.n = 1"}, 1)
		part := s.Search.InUse()[0]
		release := s.Search.TakeTurn()
		var loads sync.WaitGroup
		for caller := range 3 {
			part.Paths = nil
			for i := range 32 {
				part.Paths = append(part.Paths, search.Path{search.Data, fmt.Sprint(caller, i)})
			}
			started := s.Search.Load(user(caller), part)
			loads.Go(func() {
				if err := started.Wait(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		release()
		loads.Wait()
	})
}

func TestPreloadFillsTheCacheOrGivesUp(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	s.fill(ann, 500, "word")
	s.wantCount(ann, input{"filter": "data.n != 1", "search": "word"}, 499) // without an index, which is quickly built
	parts := s.Search.InUse()
	parts = append(parts, parts[0])
	parts[1].Words = false
	for limit, want := range map[int64]int64{1 << 20: s.Search.Stats().Bytes, 20 << 10: 0} {
		starting, _ := cache.New(s.Engine, s.Catalog.Wiring(), limit)
		if err := starting.Preload(t.Context(), parts, nil); err != nil || starting.Stats().Bytes != want {
			t.Errorf("with %d bytes, the cache has %+v, want %d: %v", limit, starting.Stats(), want, err)
		}
	}
}

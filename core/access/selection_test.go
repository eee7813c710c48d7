package access_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// view returns the newest state.
func (s *manyScopes) view() state.View {
	snapshot, err := s.Engine.Snapshot(s.Engine.Published())
	if err != nil {
		s.tb.Fatal(err)
	}
	s.tb.Cleanup(snapshot.Close)
	return state.NewView(snapshot, s.Catalog.Wiring())
}

// selectNotes returns the notes that kim reads.
func (s *manyScopes) selectNotes(v state.View, scope urn.ID) objects.Selection {
	g := op.ObjectQuery{Principal: kim, Type: "note", Blocks: true, Time: state.Time(s.Clock.Now().UnixMicro())}
	return access.Authorizer{}.Select(v, g, scope, search.Skip, nil)
}

// There are more scopes than the rows that other cached results can depend on.
func TestCachedSourcesFollowEachChange(t *testing.T) {
	t.Parallel()
	const n = 530
	cache := rowcache.New(memdb.New(), 64<<20, key.Hot)
	s := newManyScopes(t, cache, layout{sparse: true}, n)
	expect := func(when string, scopes int, cached bool) {
		t.Helper()
		var before rowcache.Count
		for range 3 {
			before, _ = cache.Counts()
			if got := len(s.selectNotes(s.view(), "").Sources()); got != scopes+2 { // own and offered objects
				t.Fatalf("%s: %d sources, want %d", when, got, scopes+2)
			}
		}
		if after, _ := cache.Counts(); (after.Hits-before.Hits < 50) != cached {
			t.Errorf("%s: a repeated selection reads %d rows", when, after.Hits-before.Hits)
		}
	}
	expect("at first", n, true)
	succeed(s, s.kim, tenancy.Leave.Call, tenancy.ScopeInput{ID: s.scopes[0]})
	expect("after leaving", n-1, true)
	s.request("archive", s.boss, "scope.archive", map[string]urn.ID{"id": s.scopes[n-1]}).run()
	expect("after archiving", n-2, true)
	s.join(s.scope(), kim, tenancy.Viewer)
	expect("after joining", n-1, true)
	s.request("add", s.boss, tenancy.Add.Name, map[string]any{"id": s.scope(), "principal_id": kim, "expires_at": s.Clock.Now().Add(time.Hour)}).run()
	expect("before an expiry", n, false)
	s.Clock.Advance(time.Hour)
	expect("after it", n-1, false)
}

func TestRowsReadForOneScope(t *testing.T) {
	t.Parallel()
	rows := func(n int) int64 {
		engine := &testkit.Reads{Engine: memdb.New()}
		s := newManyScopes(t, engine, layout{inOrg: true, sparse: true}, n)
		v := s.view()
		engine.N.Store(0)
		for scope, id := range map[urn.ID]urn.ID{s.scopes[0]: s.shared, s.org: s.withOrg} {
			if h, _ := objects.Find(v, id); !s.selectNotes(v, scope).Reads(h) {
				t.Errorf("kim does not read %s in %s", id, scope)
			}
		}
		return engine.N.Load()
	}
	if some, more := rows(40), rows(80); more != some {
		t.Errorf("selections read %d rows in 40 scopes, and %d in 80", some, more)
	}
}

// The search for memberships below a scope reads a few scopes first. The one that it finds there is not enough.
func TestListOfScopeUsesTheMembershipThatNoRuleCloses(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))

	s.Play(`zoe scope.create {"name":"upper"} upper=id
		zoe object.create {"type":"note","data":{},"scope_id":"$upper"} note=id
		zoe scope.create {"name":"first","parent_id":"$upper"} first=id
		zoe scope.add_member {"id":"$first","principal_id":"$pat","role":"viewer"}
		root rule.create {"name":"r","rule_type":"access","effect":"deny"} rule=id
		root rule.bind {"id":"$rule","target_type":"scope","target_id":"$first"}
		pat object.get {"id":"$note"} -> not-found`)
	for range 20 {
		s.Play(`zoe scope.create {"name":"other","parent_id":"$upper"} last=id`)
	}

	s.Play(`zoe scope.add_member {"id":"$last","principal_id":"$pat","role":"viewer"}
		pat object.get {"id":"$note"}
		pat object.list {"scope_id":"$upper"} -> items.*.id=$note
		pat object.count {"scope_id":"$upper","filter":"version = 1"} -> count=1`)
}

// BenchmarkSelect measures the fixed costs of a query of a principal in 1,000 scopes. A principal with a membership that expires gets the
// figures without answers.
func BenchmarkSelect(b *testing.B) {
	for _, l := range layouts[:2] {
		uncached := engineWithoutAnswers(b).(withoutAnswers)
		s := newManyScopes(b, uncached.Engine, l, 1000)
		snapshot, err := uncached.Snapshot(uncached.Published())
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(snapshot.Close)
		for name, v := range map[string]state.View{"cached": s.view(), "without answers": state.NewView(snapshot, s.Catalog.Wiring())} {
			for where, scope := range map[string]urn.ID{"all scopes": "", "one scope": s.scopes[999]} {
				b.Run(l.name+", "+name+", "+where, func(b *testing.B) {
					for b.Loop() {
						s.selectNotes(v, scope)
					}
				})
				b.Run(l.name+", "+name+", "+where+", Reads", func(b *testing.B) {
					selection := s.selectNotes(v, scope)
					h, _ := objects.Find(v, s.shared)
					for b.Loop() {
						if !selection.Reads(h) {
							b.Fatal("kim does not read the object")
						}
					}
				})
			}
		}
	}
}

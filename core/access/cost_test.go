package access_test

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"syscall"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

// layout describes how kim belongs to many scopes.
type layout struct {
	name string
	// inOrg puts the scopes below an organization. byGroup makes a group of kim the member.
	inOrg, byGroup bool
	// sparse leaves all but ten scopes empty. foreign is the number of objects of other scopes
	// between two of kim's first 100.
	sparse  bool
	foreign int
}

var layouts = []layout{{name: "plain"}, {name: "org", inOrg: true}, {name: "group", inOrg: true, byGroup: true}, {name: "sparse", sparse: true}}

// manyScopes is a store in which boss shares objects with kim. leo is in one of the scopes.
type manyScopes struct {
	*testkit.Solo
	tb             testing.TB
	boss, kim, leo op.Runner
	org            urn.ID
	scopes         []urn.ID
	// kim owns own. shared is in one scope, withOrg in the organization, everywhere in all scopes.
	own, shared, withOrg, everywhere urn.ID
}

func succeed[In, Out any](s *manyScopes, as op.Runner, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	out, err := call(context.Background(), as, in)
	if err != nil {
		s.tb.Fatalf("%+v: %v", in, err)
	}
	return out
}

func newManyScopes(tb testing.TB, engine storage.Engine, l layout, n int) *manyScopes {
	tb.Helper()
	s := &manyScopes{Solo: testkit.Bare(tb, engine), tb: tb}
	s.boss, s.kim, s.leo = s.User(boss), s.User(kim), s.User(leo)
	member := kim
	if l.byGroup {
		member = s.group(0)
	}
	if l.inOrg {
		s.org = succeed(s, s.boss, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
		host := s.As(s.Host("app")) // members of a group are visible only by an accepted membership
		succeed(s, host, tenancy.Add.Call, tenancy.AddInput{ID: s.org, PrincipalID: member, Role: tenancy.Member})
		s.join(s.org, leo, tenancy.Member)
	}
	other := s.scope()
	for i := range max(n, 101) {
		if i < n {
			s.scopes = append(s.scopes, s.scope())
			s.join(s.scopes[i], member, tenancy.Admin)
		}
		if !l.sparse {
			s.shared = s.share(s.scopes[i%n])
		} else if i <= 100 {
			s.shared = s.share(s.scopes[i%10])
		}
		for j := 0; j < l.foreign && i < 100; j++ {
			s.share(other)
		}
	}
	s.join(s.scopes[n/2], leo, tenancy.Viewer)
	if l.inOrg {
		s.withOrg = s.share(s.org)
	}
	if !l.sparse {
		s.everywhere = s.share(s.scopes...)
	}
	s.own = succeed(s, s.kim, objects.Create.Call, emptyNote).ID
	return s
}

var emptyNote = objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}

func (s *manyScopes) scope() urn.ID {
	return succeed(s, s.boss, tenancy.Create.Call, tenancy.CreateInput{Name: "s", ParentID: s.org}).ID
}

// group returns a new group of kim.
func (s *manyScopes) group(n int) urn.ID {
	id := urn.ID(fmt.Sprintf("svc_01890a5d0c1e7000a%015d", n))
	succeed(s, s.Admin(), identity.Create.Call, identity.CreateInput{ID: id, Kind: relation.KindTeam})
	succeed(s, s.Admin(), relation.Add.Call, relation.AddInput{ParentID: id, ChildID: kim})
	return id
}

func (s *manyScopes) join(scope, member urn.ID, role tenancy.Role) {
	succeed(s, s.boss, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: member, Role: role})
}

// share returns a new object that is shared into the scopes.
func (s *manyScopes) share(scopes ...urn.ID) urn.ID {
	id := succeed(s, s.boss, objects.Create.Call, emptyNote).ID
	for _, scope := range scopes {
		succeed(s, s.boss, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: id})
	}
	return id
}

// request is a call whose cost is measured. Its output is not decoded.
type request struct {
	name string
	run  func()
}

func (s *manyScopes) request(name string, as op.Runner, operation string, in any) request {
	raw, err := op.Marshal(in)
	if err != nil {
		s.tb.Fatal(err)
	}
	return request{name, func() {
		if _, err := as.Run(context.Background(), &op.Call{Op: operation, Input: raw}); err != nil {
			s.tb.Fatalf("%s: %v", name, err)
		}
	}}
}

func (s *manyScopes) check() request {
	return s.request("check", s.kim, access.Check.Name, access.Question{Action: "read", ObjectID: s.shared})
}

func (s *manyScopes) requests() []request {
	page := op.Paging{Limit: 100}
	all := []request{
		s.request("get-own", s.kim, objects.Get.Name, objects.GetInput{ID: s.own}),
		s.request("get-shared", s.kim, objects.Get.Name, objects.GetInput{ID: s.shared}),
		s.request("get-principal", s.leo, identity.Get.Name, map[string]urn.ID{"id": kim}),
		s.check(),
		s.request("list", s.kim, objects.List.Name, objects.ListInput{Paging: page}),
		s.request("visible", s.kim, access.Visible.Name, access.VisibleInput{Paging: page}),
		s.request("environments", s.kim, environments.List.Name, environments.ListInput{}),
		s.request("audit", s.kim, audit.Entries.Name, audit.EntriesInput{Paging: page}),
	}
	if s.withOrg != "" {
		all = append(all, s.request("get-of-org", s.kim, objects.Get.Name, objects.GetInput{ID: s.withOrg}))
	}
	if s.everywhere != "" {
		all = append(all, s.request("get-widely-shared", s.leo, objects.Get.Name, objects.GetInput{ID: s.everywhere}))
	}
	return append(all, s.request("create", s.kim, objects.Create.Name, emptyNote))
}

// Without any cache, requests read the same number of rows in twice as many scopes. Both sizes
// exceed a page, whose objects are then all in different scopes.
func TestRowsReadInManyScopes(t *testing.T) {
	t.Parallel()
	for _, l := range layouts {
		t.Run(l.name, func(t *testing.T) {
			before := map[string]int64{}
			for _, n := range []int{110, 220} {
				engine := &testkit.Reads{Engine: memdb.New()}
				s := newManyScopes(t, engine, l, n)
				measure := func(r request) {
					engine.N.Store(0)
					r.run()
					rows := engine.N.Load()
					// Appending to the audit trail reads a few rows more or less.
					if was, ok := before[r.name]; ok && rows > was+10 {
						t.Errorf("%s reads %d rows in %d scopes, and %d in half as many", r.name, rows, n, was)
					}
					before[r.name] = rows
				}

				for _, r := range s.requests() {
					measure(r)
				}

				rule := succeed(s, s.Admin(), rules.Create.Call, rules.CreateInput{
					Name: "r", Type: rules.TypeRedaction, Effect: rules.Deny, Conditions: op.JSON(`{"redactions":{"a":{}}}`),
				}).ID

				succeed(s, s.Admin(), rules.Bind.Call, rules.BindInput{ID: rule, TargetType: rules.TargetObjectType, TargetID: "note"})
				measure(s.request("redacted get", s.kim, objects.Get.Name, objects.GetInput{ID: cmp.Or(s.withOrg, s.shared)}))
				succeed(s, s.Admin(), reads.SetPolicy.Call, reads.SetPolicyInput{ScopeID: s.scope(), Mode: reads.Strict})
				measure(s.request("list beside a strict scope", s.kim, objects.List.Name, objects.ListInput{}))
			}
		})
	}
}

// A list reads a bounded number of the shares of other scopes.
func TestRowsReadAmongForeignShares(t *testing.T) {
	rows := func(foreign int) int64 {
		engine := &testkit.Reads{Engine: memdb.New()}
		s := newManyScopes(t, engine, layout{sparse: true}, 40)
		other := s.scope()
		for range foreign {
			s.share(other)
		}
		engine.N.Store(0)
		succeed(s, s.kim, objects.List.Call, objects.ListInput{Order: "-created_at"})
		return engine.N.Load()
	}
	if some, more := rows(150), rows(300); more != some {
		t.Errorf("a list reads %d rows after 150 foreign shares, and %d after 300", some, more)
	}
}

// The read policy of a scope applies to inherited objects, although the decision does not
// need that reason.
func TestStrictScopeBelowShare(t *testing.T) {
	s := newManyScopes(t, memdb.New(), layout{inOrg: true, sparse: true}, 40)
	succeed(s, s.Admin(), reads.SetPolicy.Call, reads.SetPolicyInput{ScopeID: s.scopes[39], Mode: reads.Strict})
	for as, want := range map[op.Runner]int{s.kim: 2, s.leo: 0} {
		before := s.Length()
		succeed(s, as, objects.Get.Call, objects.GetInput{ID: s.withOrg})
		succeed(s, as, objects.List.Call, objects.ListInput{})
		if got := s.Length() - before; got != want {
			t.Errorf("a get and a list added %d log entries, want %d", got, want)
		}
	}
}

// withoutAnswers is an engine that caches rows and the groups of principals, but that computes each
// decision and answer again.
type withoutAnswers struct{ storage.Engine }

func (e withoutAnswers) Snapshot(revision uint64) (storage.Snapshot, error) {
	s, err := e.Engine.Snapshot(revision)
	if err != nil {
		return nil, err
	}
	return answerless{s.(cachingSnapshot)}, nil
}

type cachingSnapshot interface {
	storage.Snapshot
	storage.ResultCache
}

type answerless struct{ cachingSnapshot }

func (s answerless) LoadResult(question any) (any, bool) {
	if _, ok := question.(tenancy.SubjectKey); !ok {
		return nil, false
	}
	return s.cachingSnapshot.LoadResult(question)
}

func engineWithoutAnswers(b *testing.B) storage.Engine {
	b.Helper()
	db, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := db.Close(); err != nil {
			b.Error(err)
		}
	})
	return withoutAnswers{rowcache.New(db, 64<<20, key.Hot)}
}

// compareCPU runs two requests in turn, and reports the median CPU time of each.
func compareCPU(b *testing.B, few, many request) {
	b.Helper()
	now := func() int64 {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return u.Utime.Nano() + u.Stime.Nano()
	}
	b.Run(few.name, func(b *testing.B) {
		runtime.GC()
		var times [2][]float64
		for b.Loop() {
			for i, r := range []request{few, many} {
				begin, calls := now(), 0
				for ; now()-begin < 10e6; calls++ {
					r.run()
				}
				times[i] = append(times[i], float64(now()-begin)/float64(calls)/1000)
			}
		}
		slices.Sort(times[0])
		slices.Sort(times[1])
		x, y := times[0][b.N/2], times[1][b.N/2]
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(x, "few-µs")
		b.ReportMetric(y, "many-µs")
		b.ReportMetric(y/x, "ratio")
	})
}

// BenchmarkScopes compares requests of a principal in 10 and in 10,000 scopes, from the gateway on.
func BenchmarkScopes(b *testing.B) {
	for _, l := range append(slices.Clone(layouts), layout{name: "foreign", sparse: true, foreign: 100}) {
		b.Run(l.name, func(b *testing.B) {
			requests := func(n int) []request {
				s := newManyScopes(b, engineWithoutAnswers(b), l, n)
				byType := s.request("list-by-type", s.kim, objects.List.Name, objects.ListInput{Order: "type", Paging: op.Paging{Limit: 100}})
				return append(s.requests(), byType)
			}
			few, many := requests(10), requests(10_000)
			for i := range few {
				compareCPU(b, few[i], many[i])
			}
		})
	}
}

// BenchmarkGroups compares a check of a principal in no group and in 20, each with five scopes.
func BenchmarkGroups(b *testing.B) {
	for _, l := range layouts[:2] {
		b.Run(l.name, func(b *testing.B) {
			none, twenty := newManyScopes(b, engineWithoutAnswers(b), l, 10), newManyScopes(b, engineWithoutAnswers(b), l, 10)
			for i := range 20 {
				group := twenty.group(i)
				if l.inOrg {
					twenty.join(twenty.org, group, tenancy.Member)
				}
				for range 5 {
					scope := twenty.scope()
					twenty.join(scope, group, tenancy.Viewer)
					twenty.shared = twenty.share(scope)
				}
			}
			compareCPU(b, none.check(), twenty.check())
		})
	}
}

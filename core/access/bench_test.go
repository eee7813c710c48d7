package access_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// uma and bob are members without tuples. tia is not a member and has a tuple for each of alice's
// unshared objects.
const (
	uma urn.ID = "usr_01890a5d0c1e7000a0000000000000f1"
	tia urn.ID = "usr_01890a5d0c1e7000a0000000000000f2"
)

// benchStore is a store in which alice shares all but every eleventh object with a scope whose viewer is
// bob. carl also belongs to fifty empty scopes. dora is five scopes below the first. Every
// hundredth object has a rare type, the others one of five.
type benchStore struct {
	*stage.Stage
	sharedOnes, others []urn.ID
}

const crowdBatch = 250

func newBenchStore(b *testing.B, size int) *benchStore {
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
	s := &shared{Stage: stage.Over(b, db, core.NewCatalog()), t: b}
	for _, id := range []urn.ID{"alice", "bob", "carl", "dora", "sam", uma, tia} {
		s.Principal(id)
	}
	first := must(s, "alice", tenancy.Create.Call, tenancy.CreateInput{Name: "first"}).ID
	s.add(first, "bob", tenancy.Viewer)
	s.add(first, "carl", tenancy.Viewer)
	s.add(first, uma, tenancy.Viewer)
	for range 50 {
		s.add(must(s, "alice", tenancy.Create.Call, tenancy.CreateInput{Name: "more"}).ID, "carl", tenancy.Viewer)
	}
	deep := first
	for range 5 {
		deep = must(s, "alice", tenancy.Create.Call, tenancy.CreateInput{Name: "below", ParentID: deep}).ID
	}
	s.add(deep, "dora", tenancy.Viewer)
	c := &benchStore{Stage: s.Stage}
	for range size / crowdBatch {
		c.Change(func(tx *op.Tx) { c.fill(b, tx, first) })
	}
	return c
}

// fill creates a batch of shared objects and a tenth as many unshared ones.
func (c *benchStore) fill(b *testing.B, tx *op.Tx, scope urn.ID) {
	b.Helper()
	tx.Caller = op.Caller{ID: "alice"}
	for i := range crowdBatch + crowdBatch/10 {
		typ := fmt.Sprintf("type%d", i%5)
		if i%100 == 1 {
			typ = "rare"
		}
		out, err := op.Execute(objects.Create.Operation, tx, objects.CreateInput{Type: typ, Data: op.JSON(`{"n":1}`)})
		if err != nil {
			b.Fatal(err)
		}
		id := out.(objects.Object).ID
		if i%11 == 10 {
			c.others = append(c.others, id)
			if _, _, err := tuple.Grant(tx, tuple.Key{Subject: tia, Relation: "viewer", Object: id}, "alice", ""); err != nil {
				b.Fatal(err)
			}
			continue
		}
		c.sharedOnes = append(c.sharedOnes, id)
		if _, err := op.Execute(tenancy.Project.Operation, tx, tenancy.ProjectInput{ID: scope, ObjectID: id}); err != nil {
			b.Fatal(err)
		}
	}
}

// sizes runs a benchmark with stores of different sizes.
func sizes(b *testing.B, run func(b *testing.B, c *benchStore)) {
	b.Helper()
	for _, size := range []int{1_000, 10_000, 100_000} {
		b.Run(fmt.Sprintf("of %d", size), func(b *testing.B) { run(b, newBenchStore(b, size)) })
	}
}

// BenchmarkDecide measures one decision with the storage engine of real nodes.
func BenchmarkDecide(b *testing.B) {
	sizes(b, func(b *testing.B, c *benchStore) {
		b.Helper()
		for _, x := range []struct {
			name string
			who  urn.ID
			of   []urn.ID
			want op.Level
		}{
			{"owner", "alice", c.others, op.Own},
			{"one membership", "bob", c.sharedOnes, op.Read},
			{"one membership, no tuples", uma, c.sharedOnes, op.Read},
			{"one of many tuples", tia, c.others, op.Read},
			{"five scopes up", "dora", c.sharedOnes, op.Read},
			{"51 memberships", "carl", c.sharedOnes, op.Read},
			{"stranger", "sam", c.others, op.None},
		} {
			b.Run(x.name, func(b *testing.B) {
				b.ReportAllocs()
				c.Look(func(v state.View) {
					i := 0
					var each []time.Duration
					for b.Loop() {
						begin := time.Now()
						d := access.Authorizer{}.Decide(v, op.Request{Principal: x.who, Action: "read", Target: op.Object(x.of[i%len(x.of)]), Need: op.Read, Time: c.Now})
						each = append(each, time.Since(begin))
						if d.Level != x.want {
							b.Fatalf("decided %+v, want %s", d, x.want)
						}
						i += 7919
					}
					report(b, each)
				})
			})
		}
	})
}

// report adds the 99th percentile and the throughput.
func report(b *testing.B, each []time.Duration) {
	b.Helper()
	slices.Sort(each)
	b.ReportMetric(float64(each[len(each)*99/100].Nanoseconds()), "p99-ns/op")
	b.ReportMetric(float64(len(each))/b.Elapsed().Seconds(), "decisions/s")
}

// BenchmarkPage measures a page of 100 objects with their content, from the middle of a list.
func BenchmarkPage(b *testing.B) {
	sizes(b, func(b *testing.B, c *benchStore) {
		b.Helper()
		for _, x := range []struct {
			name string
			in   objects.ListInput
		}{
			{"all", objects.ListInput{}},
			{"reverse", objects.ListInput{Order: "-created_at"}},
			{"rare type", objects.ListInput{Type: "rare"}},
			{"by type", objects.ListInput{Order: "-type"}},
		} {
			for _, who := range []urn.ID{"alice", "bob", "carl", "dora", tia} {
				b.Run(fmt.Sprintf("%s, %s", x.name, who), func(b *testing.B) {
					b.ReportAllocs()
					in := x.in
					in.Limit, in.Cursor = 100, string(c.sharedOnes[len(c.sharedOnes)/2])
					c.Look(func(v state.View) {
						view := op.NewView(op.View{View: v, Now: v, Caller: op.Caller{ID: who}, Time: c.Now, At: c.Now, Authorizer: access.Authorizer{}}, nil)
						for b.Loop() {
							out, err := objects.List.Answer(view, in)
							if page := out.(op.Page[objects.Object]); err != nil || len(page.Items) < 100 && len(c.sharedOnes) == 100_000 && who != tia {
								b.Fatalf("%d objects, %v", len(page.Items), err)
							}
						}
					})
				})
			}
		}
	})
}

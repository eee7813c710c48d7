package job_test

import (
	"context"
	"flag"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

var backlog = flag.Int("backlog", 1500, "the number of jobs that wait before the one that is reserved")

func TestBacklogDelaysNoOtherJob(t *testing.T) {
	for name, c := range map[string]struct {
		waiting func(i int) job.Definition
		delay   int
		scoped  bool
		names   []string
	}{
		"another scope": {waiting: func(int) job.Definition { return job.Definition{Priority: 9} }, scoped: true},
		"other names":   {waiting: func(i int) job.Definition { return job.Definition{Name: strconv.Itoa(i)} }, names: []string{"first", "work"}},
		"blocked key":   {waiting: func(int) job.Definition { return job.Definition{ConcurrencyKey: "k"} }},
		"not available": {waiting: func(int) job.Definition { return job.Definition{Priority: 9} }, delay: 3600},
	} {
		t.Run(name, func(t *testing.T) {
			reads := &testkit.Reads{Engine: memdb.New()}
			w := worldOf(t, testkit.Bare(t, reads))
			w.configure(job.Limits{ConcurrencyPerKey: 1})
			var scope urn.ID
			if c.scoped {
				scope = w.scope("")
			}
			first := w.enqueue(w.alice, "", job.Definition{Name: "first", ConcurrencyKey: "k"})
			w.one(first)
			w.fill(w.alice, *backlog, func(i int) job.EnqueueInput {
				in := input(c.waiting(i))
				in.DelaySeconds = c.delay
				return in
			})
			id := w.enqueue(w.alice, scope, job.Definition{})
			before := reads.N.Load()
			equal(t, idsOf(w.reserve(w.worker, 1, c.names...)), id)
			if n := reads.N.Load() - before; n > 150 {
				t.Fatalf("the reserve read %d rows", n)
			}
		})
	}
}

func TestGroupsTakeTurns(t *testing.T) {
	w := newWorld(t)
	scopes := []urn.ID{w.scope(""), w.scope(""), ""}
	var ids [3][4]urn.ID
	for g, scope := range scopes {
		for i := range ids[g] {
			ids[g][3-i] = w.enqueue(w.alice, scope, job.Definition{Priority: i, Name: "n" + strconv.Itoa(i%2)})
		}
	}
	w.take(w.worker, 1, ids[0][0])
	w.take(w.worker, 4, ids[1][0], ids[2][0], ids[0][1], ids[1][1])
	for _, want := range []urn.ID{ids[2][1], ids[0][2], ids[1][2], ids[2][2]} {
		equal(t, idsOf(w.reserve(w.worker, 1, "n0", "n1")), want)
	}
	w.take(w.alice, 50, ids[0][3], ids[1][3], ids[2][3])
}

func TestClosedGroupsStarveNoOther(t *testing.T) {
	w := worldOf(t, testkit.Bare(t, memdb.New()))
	w.configure(job.Limits{ConcurrencyPerGroup: 1})
	var scopes []urn.ID
	for range 220 {
		scopes = append(scopes, w.scope(""))
	}
	w.fill(w.alice, 2*len(scopes), func(i int) job.EnqueueInput {
		in := input(job.Definition{})
		in.ScopeID = scopes[i/2]
		return in
	})
	for len(w.reserve(w.worker, 50)) > 0 {
	}
	id := w.enqueue(w.bob, "", job.Definition{})
	equal(t, idsOf(append(w.reserve(w.worker, 1), w.reserve(w.worker, 1)...)), id)
	before := w.Length()
	w.take(w.worker, 1)
	if w.Length() != before {
		t.Fatal("a reserve without jobs was proposed")
	}
	w.verify()
}

func TestLimitsAndPauses(t *testing.T) {
	w := newWorld(t)
	scope := w.scope("")
	w.configure(job.Limits{Concurrency: 3, ConcurrencyPerGroup: 2, ConcurrencyPerKey: 1, MaxWaitingPerGroup: 4})
	keyed := []urn.ID{w.enqueue(w.alice, scope, job.Definition{ConcurrencyKey: "k"}), w.enqueue(w.alice, scope, job.Definition{ConcurrencyKey: "k"})}
	free := []urn.ID{w.enqueue(w.alice, scope, job.Definition{}), w.enqueue(w.alice, scope, job.Definition{})}
	full := input(job.Definition{})
	full.ScopeID = scope
	_ = testkit.Fails(w.t, fault.QuotaExceeded, w.alice, job.Enqueue.Call, full)
	leases := w.take(w.worker, 50, keyed[0], free[0])
	others := []urn.ID{w.enqueue(w.bob, "", job.Definition{ConcurrencyKey: "k"}), w.enqueue(w.bob, "", job.Definition{})}
	w.take(w.worker, 50, others[0])

	testkit.Do(w.t, w.alice, job.Pause.Call, job.PauseInput{Queue: queue, ScopeID: scope})
	testkit.Do(w.t, w.Admin(), job.Pause.Call, job.PauseInput{Queue: queue})
	w.ack(leaseOf(leases[0]))
	w.ack(leaseOf(leases[1]))
	w.take(w.worker, 50)
	testkit.Do(w.t, w.Admin(), job.Resume.Call, job.PauseInput{Queue: queue})
	w.take(w.worker, 50, others[1])
	testkit.Do(w.t, w.alice, job.Resume.Call, job.PauseInput{Queue: queue, ScopeID: scope})
	w.take(w.worker, 50, keyed[1])
	w.verify()
}

func TestLargestCommandsFit(t *testing.T) {
	w := worldOf(t, testkit.Bare(t, memdb.New()))
	large := input(job.Definition{})
	large.Payload = op.Value(`"` + strings.Repeat("x", 256<<10-2) + `"`)
	for range 5 {
		testkit.Do(w.t, w.alice, job.Enqueue.Call, large)
	}
	if n := len(w.reserve(changing{w.worker, func(c *op.Call) { c.IdempotencyKey = "k" }}, 50)); n != 3 {
		t.Fatalf("reserved %d of the largest payloads", n)
	}
	w.fill(w.alice, 100, func(i int) job.EnqueueInput {
		in := input(job.Definition{UniqueKey: "u", ConcurrencyKey: "c", Grant: grant})
		in.Queue, in.ScopeID = strconv.Itoa(i), w.scope("")
		return in
	})
	var in job.FinishManyInput
	for i := range 100 {
		l := testkit.Do(w.t, w.worker, job.Reserve.Call, job.ReserveInput{Queue: strconv.Itoa(i)}).Jobs[0]
		in.Items = append(in.Items, job.FinishItem{ID: l.ID, LeaseToken: l.LeaseToken, Outcome: job.OutcomeFail, Error: job.Failure{Text: strings.Repeat("x", 4096)}})
	}
	testkit.Do(w.t, w.worker, job.FinishMany.Call, in)
}

func TestJobsOfOneKeyNeverOverlap(t *testing.T) {
	w := worldOf(t, testkit.Bare(t, memdb.New()))
	w.configure(job.Limits{ConcurrencyPerKey: 1})
	total := min(*backlog/10, 1000)
	w.fill(w.alice, total, func(int) job.EnqueueInput { return input(job.Definition{ConcurrencyKey: "k"}) })
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var running, done atomic.Int64
	var workers sync.WaitGroup
	for range 20 {
		workers.Go(func() {
			defer stop()
			for done.Load() < int64(total) {
				out, err := job.Reserve.Call(ctx, w.worker, job.ReserveInput{Queue: queue, Max: 5, WaitSeconds: 20})
				for _, l := range out.Jobs {
					if running.Add(1) > 1 || len(out.Jobs) > 1 {
						t.Error("two jobs of the key run")
					}
					runtime.Gosched()
					running.Add(-1)
					_, err = job.Ack.Call(ctx, w.worker, job.AckInput{LeaseInput: leaseOf(l)})
					done.Add(1)
				}
				if err != nil && ctx.Err() == nil {
					t.Error(err)
				}
				if err != nil {
					return
				}
			}
		})
	}
	workers.Wait()
	if done.Load() != int64(total) {
		t.Fatalf("%d of %d jobs ran", done.Load(), total)
	}
}

// BenchmarkCycle measures enqueue, reserve and finish of a batch on one node.
func BenchmarkCycle(b *testing.B) {
	for _, size := range []int{1, 50} {
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			engine, err := badgerdb.Open(b.TempDir(), badgerdb.Options{})
			if err != nil {
				b.Fatal(err)
			}
			b.Cleanup(func() { _ = engine.Close() }) // the data are removed
			w := worldOf(b, testkit.Bare(b, rowcache.New(engine, 64<<20, key.Hot)))
			in := input(job.Definition{})
			in.Payload = op.Value(`{"format":"pdf","report":1042,"title":"Revenue by region, first quarter"}`)
			for b.Loop() {
				w.fill(w.alice, size, func(int) job.EnqueueInput { return in })
				var done job.FinishManyInput
				for _, l := range w.reserve(w.worker, size) {
					done.Items = append(done.Items, job.FinishItem{ID: l.ID, LeaseToken: l.LeaseToken, Outcome: job.OutcomeAck})
				}
				testkit.Do(w.t, w.worker, job.FinishMany.Call, done)
			}
		})
	}
}

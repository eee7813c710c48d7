package job_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const queue = "q"

// world is a store with the users alice and bob, and a worker with the permission job.work.
type world struct {
	*testkit.Solo
	t                  testing.TB
	alice, bob, worker op.Runner
	// hosted is a host that acts for alice, so its grants are accepted.
	hosted op.Runner
}

func newWorld(t *testing.T) *world { return worldOf(t, testkit.New(t)) }

func worldOf(tb testing.TB, s *testkit.Solo) *world {
	tb.Helper()
	w := &world{Solo: s, t: tb, alice: s.User("alice"), bob: s.User("bob"), worker: s.User("worker")}
	w.hosted = s.For(s.Host("application"), "alice")
	testkit.Do(w.t, s.Admin(), identity.Permit.Call, identity.PermitInput{ID: "worker", Permission: op.WorkJobs})
	return w
}

func input(d job.Definition) job.EnqueueInput {
	d.Queue = queue
	if d.Name == "" {
		d.Name = "work"
	}
	return job.EnqueueInput{Template: job.Template{Definition: d}}
}

func (w *world) enqueue(r op.Runner, scope urn.ID, d job.Definition) urn.ID {
	w.t.Helper()
	in := input(d)
	in.ScopeID = scope
	return testkit.Do(w.t, r, job.Enqueue.Call, in).ID
}

// fill enqueues n jobs in batches.
func (w *world) fill(r op.Runner, n int, item func(i int) job.EnqueueInput) {
	w.t.Helper()
	var in job.EnqueueManyInput
	for i := range n {
		in.Items = append(in.Items, item(i))
		if len(in.Items) == 100 || i == n-1 {
			testkit.Do(w.t, r, job.EnqueueMany.Call, in)
			in.Items = nil
		}
	}
}

func (w *world) reserve(r op.Runner, most int, names ...string) []job.Lease {
	w.t.Helper()
	return testkit.Do(w.t, r, job.Reserve.Call, job.ReserveInput{Queue: queue, Max: most, Names: names}).Jobs
}

// take reserves jobs, which must be the given ones in this order.
func (w *world) take(r op.Runner, most int, want ...urn.ID) []job.Lease {
	w.t.Helper()
	leases := w.reserve(r, most)
	if got := idsOf(leases); !slices.Equal(got, want) {
		w.t.Fatalf("reserved %v, want %v", got, want)
	}
	return leases
}

func idsOf(leases []job.Lease) (ids []urn.ID) {
	for _, l := range leases {
		ids = append(ids, l.ID)
	}
	return ids
}

// one reserves the only available job.
func (w *world) one(id urn.ID) job.LeaseInput {
	w.t.Helper()
	return leaseOf(w.take(w.worker, 50, id)[0])
}

func leaseOf(l job.Lease) job.LeaseInput { return job.LeaseInput{ID: l.ID, LeaseToken: l.LeaseToken} }

func (w *world) ack(l job.LeaseInput) job.Job {
	w.t.Helper()
	return testkit.Do(w.t, w.worker, job.Ack.Call, job.AckInput{LeaseInput: l})
}

// expect returns a job, which must have a status and an error code.
func (w *world) expect(id urn.ID, status, code string) job.Job {
	w.t.Helper()
	j := testkit.Do(w.t, w.worker, job.Get.Call, job.Input{ID: id})
	if j.Status != status || j.Error == nil && code != "" || j.Error != nil && j.Error.Code != code {
		w.t.Fatalf("the job is %s with the error %+v, want %s with %q", j.Status, j.Error, status, code)
	}
	return j
}

// pass advances the time, and processes all deadlines.
func (w *world) pass(d time.Duration) {
	w.Clock.Advance(d)
	for len(w.Due()) > 0 {
		w.RunDeadlines("")
	}
}

// scope creates a scope of alice, in which bob has a role unless it is empty.
func (w *world) scope(bob tenancy.Role) urn.ID {
	w.t.Helper()
	id := testkit.Do(w.t, w.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	if bob != "" {
		testkit.Do(w.t, w.hosted, tenancy.Add.Call, tenancy.AddInput{ID: id, PrincipalID: "bob", Role: bob})
	}
	return id
}

func (w *world) configure(l job.Limits) {
	w.t.Helper()
	testkit.Do(w.t, w.Admin(), job.Configure.Call, job.ConfigureInput{Queue: queue, Limits: l})
}

func (w *world) violations() (found []string) {
	w.t.Helper()
	for _, r := range testkit.Checks(w.t, w.Admin(), "job_consistency", "row_integrity", "secret_hygiene", "trace_coverage") {
		found = append(found, r.Violations...)
	}
	return found
}

func (w *world) verify() {
	w.t.Helper()
	if found := w.violations(); len(found) > 0 {
		w.t.Fatalf("violations: %q", found)
	}
	w.Verify()
}

// changing is a runner that changes each call.
type changing struct {
	op.Runner
	change func(c *op.Call)
}

func (r changing) Run(ctx context.Context, c *op.Call) (*op.Reply, error) {
	r.change(c)
	return r.Runner.Run(ctx, c)
}

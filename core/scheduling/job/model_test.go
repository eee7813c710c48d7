package job_test

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var seeds = flag.Int("seeds", 3, "the number of random histories of the model test")

// modelJob is a job as the state table of the documentation describes it.
type modelJob struct {
	job.EnqueueInput
	id, owner         urn.ID
	status            string
	attempts, expired int
	cancel            bool
	// available and until are seconds of the model. order sorts jobs that became available in the same second.
	available, order, until int
	lease                   job.LeaseInput
	holder                  op.Runner
}

func (j *modelJob) group() urn.ID { return cmp.Or(j.ScopeID, j.owner) }

type model struct {
	*world
	r         *rand.Rand
	scopes    []urn.ID
	jobs      []*modelJob
	limits    job.Limits
	now, step int
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func TestRandomHistoriesMatchModel(t *testing.T) {
	for seed := range *seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			m := &model{world: newWorld(t), r: rand.New(rand.NewPCG(uint64(seed), 0))}
			m.scopes = []urn.ID{"", m.scope(tenancy.Editor), m.scope(tenancy.Admin)}
			for m.step = range 400 {
				oneOf(m.r, m.add, m.add, m.add, m.lease, m.lease, m.finish, m.finish, m.finish, m.cancelOrRedrive, m.wait, m.setLimits)()
				if m.step%50 == 49 {
					m.compare()
				}
			}
			m.verify()
		})
	}
}

func (m *model) add() {
	j := &modelJob{owner: oneOf[urn.ID](m.r, "alice", "bob"), status: job.Queued, order: m.step, EnqueueInput: input(job.Definition{
		Name: oneOf(m.r, "a", "b", "c"), Priority: m.r.IntN(3), MaxAttempts: oneOf(m.r, 2, 5), VisibilitySeconds: oneOf(m.r, 5, 15),
		ConcurrencyKey: oneOf(m.r, "", "x", "y"), UniqueKey: oneOf(m.r, "", "", "u"),
	})}
	j.ScopeID, j.DelaySeconds = oneOf(m.r, m.scopes...), oneOf(m.r, 0, 0, 15)
	out := testkit.Do(m.t, map[urn.ID]op.Runner{"alice": m.alice, "bob": m.bob}[j.owner], job.Enqueue.Call, j.EnqueueInput)
	if out.Existing != m.duplicated(j) {
		m.t.Fatalf("step %d: existing is %v", m.step, out.Existing)
	}
	j.id, j.available = out.ID, m.now+j.DelaySeconds
	if !out.Existing {
		m.jobs = append(m.jobs, j)
	}
}

func (m *model) duplicated(j *modelJob) bool {
	return j.UniqueKey != "" && slices.ContainsFunc(m.jobs, func(o *modelJob) bool {
		return o.UniqueKey == j.UniqueKey && o.owner == j.owner && o.ScopeID == j.ScopeID && (o.status == job.Queued || o.status == job.Running)
	})
}

// ready returns the jobs that a reserve could take next, the first of each group first.
func (m *model) ready(in job.ReserveInput, asBob bool) (ready []*modelJob) {
	for _, j := range m.jobs {
		all, group, keyed := 0, 0, 0
		for _, o := range m.jobs {
			if o.status == job.Running {
				all++
			}
			if o.status == job.Running && o.group() == j.group() {
				group++
				if j.ConcurrencyKey != "" && o.ConcurrencyKey == j.ConcurrencyKey {
					keyed++
				}
			}
		}
		below := func(n, limit int) bool { return limit == 0 || n < limit }
		if j.status == job.Queued && j.available <= m.now && (in.Names == nil || slices.Contains(in.Names, j.Name)) &&
			(in.ScopeID == "" || in.ScopeID == j.ScopeID) && (!asBob || j.owner == "bob" || j.ScopeID == m.scopes[2]) &&
			below(all, m.limits.Concurrency) && below(group, m.limits.ConcurrencyPerGroup) && below(keyed, m.limits.ConcurrencyPerKey) {
			ready = append(ready, j)
		}
	}
	slices.SortStableFunc(ready, func(a, b *modelJob) int {
		return cmp.Or(b.Priority-a.Priority, a.available-b.available, a.order-b.order)
	})
	return ready
}

func (m *model) lease() {
	in := job.ReserveInput{Queue: queue, Max: oneOf(m.r, 1, 4), Names: oneOf(m.r, nil, []string{"a"}, []string{"c", "b"}), ScopeID: oneOf(m.r, "", "", m.scopes[1])}
	holder, caller := m.worker, op.Caller{ID: "worker", Permissions: []op.Permission{op.WorkJobs}}
	if m.r.IntN(3) == 0 {
		holder, caller = m.bob, op.Caller{ID: "bob"}
	}
	predicted := m.predict(caller, in)
	leases := testkit.Do(m.t, holder, job.Reserve.Call, in).Jobs
	for _, l := range leases {
		ready := m.ready(in, caller.ID == "bob")
		i := slices.IndexFunc(ready, func(j *modelJob) bool { return j.group() == cmp.Or(l.ScopeID, l.OwnerID) })
		if i < 0 || ready[i].id != l.ID {
			m.t.Fatalf("step %d: %+v is not the first job of its group for %+v", m.step, l, in)
		}
		j := ready[i]
		j.status, j.attempts, j.until, j.lease, j.holder = job.Running, j.attempts+1, m.now+j.VisibilitySeconds, leaseOf(l), holder
	}
	if left := len(m.ready(in, caller.ID == "bob")); len(leases) < in.Max && left > 0 || predicted.Items != len(leases) {
		m.t.Fatalf("step %d: %+v returned %d jobs, left %d, and was predicted as %+v", m.step, in, len(leases), left, predicted)
	}
	now := m.now
	m.now += 1000
	if len(leases) == 0 && len(m.ready(in, caller.ID == "bob")) > 0 && predicted.Next == 0 {
		m.t.Fatalf("step %d: a waiting call would miss a delayed job", m.step)
	}
	m.now = now
}

func (m *model) predict(caller op.Caller, in job.ReserveInput) (ready op.Ready) {
	if err := m.Look(func(v state.View) error {
		var f *fault.Fault
		if ready, f = job.Ready(&op.View{View: v, Now: v, Caller: caller, Time: state.Time(m.Now().UnixMicro()), Authorizer: op.AuthorizerOf(v)}, in, in.Max); f != nil {
			return f
		}
		return nil
	}); err != nil {
		m.t.Fatal(err)
	}
	return ready
}

func (m *model) finish() {
	leased := slices.DeleteFunc(slices.Clone(m.jobs), func(j *modelJob) bool { return j.holder == nil || j.status != job.Running && m.r.IntN(20) > 0 })
	if len(leased) == 0 {
		return
	}
	j := oneOf(m.r, leased...)
	item := job.FinishItem{ID: j.id, LeaseToken: j.lease.LeaseToken, Outcome: oneOf(m.r, "ack", "fail", "fail", "release", "extend")}
	if item.Outcome == "fail" {
		item.DelaySeconds, item.Retryable = new(oneOf(m.r, 0, 15)), new(m.r.IntN(5) > 0)
	}
	got := testkit.Do(m.t, j.holder, job.FinishMany.Call, job.FinishManyInput{Items: []job.FinishItem{item}}).Items[0]
	if got.OK != (j.status == job.Running || j.status == job.Completed && item.Outcome == "ack") {
		m.t.Fatalf("step %d: %s of a job that is %s: %+v", m.step, item.Outcome, j.status, got)
	}
	switch {
	case j.status != job.Running:
	case item.Outcome == "extend":
		j.until = m.now + j.VisibilitySeconds
	case item.Outcome == "ack":
		j.status, j.expired = job.Completed, 0
	case item.Outcome == "release":
		j.status, j.attempts, j.expired = map[bool]string{true: job.Cancelled, false: job.Queued}[j.cancel], j.attempts-1, 0
	default:
		j.expired = 0
		m.retry(j, *item.Retryable, *item.DelaySeconds)
	}
}

func (m *model) retry(j *modelJob, retryable bool, delay int) {
	switch {
	case j.cancel:
		j.status = job.Cancelled
	case !retryable || j.attempts == j.MaxAttempts:
		j.status = job.Dead
	default:
		j.status, j.available, j.order = job.Queued, m.now+delay, m.step
	}
}

func (m *model) cancelOrRedrive() {
	if len(m.jobs) == 0 {
		return
	}
	j := oneOf(m.r, m.jobs...)
	owner, in := map[urn.ID]op.Runner{"alice": m.alice, "bob": m.bob}[j.owner], job.Input{ID: j.id}
	switch {
	case j.status == job.Dead && m.duplicated(j):
		_ = testkit.Fails(m.t, fault.AlreadyExists, owner, job.Redrive.Call, in)
	case j.status == job.Dead:
		testkit.Do(m.t, owner, job.Redrive.Call, in)
		j.status, j.attempts, j.expired, j.available, j.order = job.Queued, 0, 0, m.now, m.step
	case j.status == job.Queued:
		testkit.Do(m.t, owner, job.Cancel.Call, in)
		j.status = job.Cancelled
	case j.status == job.Running:
		testkit.Do(m.t, owner, job.Cancel.Call, in)
		j.cancel = true
	default:
		_ = testkit.Fails(m.t, fault.InvalidTransition, owner, job.Cancel.Call, in)
	}
}

// wait passes 10 s. Leases and delays last odd multiples of 5 s, so none ends at that time.
func (m *model) wait() {
	m.now += 10
	m.pass(10 * time.Second)
	for _, j := range m.jobs {
		if j.status == job.Running && j.until < m.now {
			j.expired++
			m.retry(j, j.expired < 3, 0)
		}
	}
}

func (m *model) setLimits() {
	m.limits = job.Limits{Concurrency: oneOf(m.r, 0, 0, 5), ConcurrencyPerGroup: oneOf(m.r, 0, 0, 2), ConcurrencyPerKey: oneOf(m.r, 0, 1, 1, 2)}
	m.configure(m.limits)
}

func (m *model) compare() {
	listed := testkit.Do(m.t, m.worker, job.List.Call, job.ListInput{Filter: job.Filter{Paging: op.Paging{Limit: 200}}}).Items
	counts := map[string]int{}
	var oldest state.Time
	for i, j := range m.jobs {
		got := listed[i]
		if got.ID != j.id || got.Status != j.status || got.Attempts != j.attempts || got.ExpiredLeases != j.expired || got.CancelRequested != j.cancel {
			m.t.Fatalf("step %d: got %+v, want %+v", m.step, got, j)
		}
		counts[j.status]++
		if j.status == job.Queued {
			oldest = min(cmp.Or(oldest, got.AvailableAt), got.AvailableAt)
		}
	}
	want := job.Counts{Queued: counts[job.Queued], Running: counts[job.Running], Completed: counts[job.Completed], Dead: counts[job.Dead], Cancelled: counts[job.Cancelled]}
	if got := testkit.Do(m.t, m.worker, job.GetQueue.Call, job.QueueInput{Queue: queue}); got.Counts != want || got.OldestAvailableAt != oldest {
		m.t.Fatalf("step %d: got %+v, want %+v and %v", m.step, got, want, oldest)
	}
}

package job_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/scheduling/job/bulk"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var (
	wholeQueue = bulk.Selection{Queue: queue}
	allDead    = bulk.DeadInput{Selection: wholeQueue}
)

// killAll makes the available jobs dead.
func (w *world) killAll(why job.Failure) {
	w.t.Helper()
	for leases := w.reserve(w.worker, 50); len(leases) > 0; leases = w.reserve(w.worker, 50) {
		var in job.FinishManyInput
		for _, l := range leases {
			in.Items = append(in.Items, job.FinishItem{ID: l.ID, LeaseToken: l.LeaseToken, Outcome: job.OutcomeFail, Error: why, Retryable: new(false)})
		}
		testkit.Do(w.t, w.worker, job.FinishMany.Call, in)
	}
}

func (w *world) expectCounts(want job.Counts) {
	w.t.Helper()
	if got := testkit.Do(w.t, w.worker, job.GetQueue.Call, job.QueueInput{Queue: queue}).Counts; got != want {
		w.t.Fatalf("got %+v, want %+v", got, want)
	}
}

func (w *world) limit(l system.TenantLimits) {
	w.t.Helper()
	testkit.Do(w.t, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: l})
}

// org replaces alice and bob by users that can be in organizations. It returns an organization of alice, and its member bob.
func (w *world) org() (id, bob urn.ID) {
	w.t.Helper()
	host, user := w.Host("shop"), identity.CreateInput{Kind: "user"}
	alice, bob := testkit.Do(w.t, w.Admin(), identity.Create.Call, user).ID, testkit.Do(w.t, w.Admin(), identity.Create.Call, user).ID
	w.alice, w.bob, w.hosted = w.For(host, alice), w.For(host, bob), w.For(host, alice)
	id = testkit.Do(w.t, w.hosted, org.Create.Call, org.CreateInput{}).Org.ID
	testkit.Do(w.t, w.hosted, org.AddMember.Call, org.AddMemberInput{ID: id, UsrID: bob, Role: tenancy.Member})
	return id, bob
}

func inOrg(r op.Runner, id urn.ID) op.Runner {
	return changing{r, func(c *op.Call) { c.Trace.OrgID = id }}
}

func TestBulkCommandsReachOnlyPermittedJobs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		as              func(w *world) op.Runner
		owner           urn.ID
		managed, driven int
	}{
		"a stranger":                 {as: func(w *world) op.Runner { return w.User("eve") }},
		"a stranger, by owner":       {as: func(w *world) op.Runner { return w.User("eve") }, owner: "bob"},
		"a member":                   {func(w *world) op.Runner { return w.bob }, "", 3, 3},
		"the owner of the scopes":    {func(w *world) op.Runner { return w.alice }, "", 4, 4},
		"a worker":                   {func(w *world) op.Runner { return w.worker }, "", 0, 5},
		"an administrator":           {func(w *world) op.Runner { return w.Admin() }, "", 5, 1},
		"an administrator, by owner": {func(w *world) op.Runner { return w.Admin() }, "bob", 3, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			company, bob := w.org()
			scope := testkit.Do(w.t, inOrg(w.alice, op.Personal), tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
			testkit.Do(w.t, w.hosted, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: bob, Role: tenancy.Editor})
			for _, r := range []op.Runner{w.alice, w.bob} {
				w.enqueue(inOrg(r, op.Personal), "", job.Definition{})
				w.enqueue(r, scope, job.Definition{})
			}
			w.enqueue(inOrg(w.bob, company), "", job.Definition{})
			r, in := c.as(w), wholeQueue
			if c.owner != "" {
				in.OwnerID = bob
			}
			w.killAll(job.Failure{})
			if got := testkit.Do(w.t, r, bulk.Redrive.Call, bulk.DeadInput{Selection: in}); got != (bulk.Redriven{RedrivenCount: c.driven}) {
				t.Fatalf("redriven: %+v", got)
			}
			testkit.Do(w.t, w.worker, bulk.Redrive.Call, allDead)
			if got := testkit.Do(w.t, r, bulk.Purge.Call, bulk.PurgeInput{Selection: in}); got != (bulk.PurgeResult{CancelledCount: c.managed}) {
				t.Fatalf("purged: %+v", got)
			}
			w.killAll(job.Failure{})
			testkit.Do(w.t, r, bulk.Discard.Call, bulk.DeadInput{Selection: in})
			w.expectCounts(job.Counts{Cancelled: c.managed, Dead: 5 - c.managed})
			w.verify()
		})
	}
}

func TestAdministratorStaysInNamedOrganization(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	company, _ := w.org()
	other := testkit.Do(w.t, w.hosted, org.Create.Call, org.CreateInput{}).Org.ID
	user := testkit.Do(w.t, w.Admin(), identity.Create.Call, identity.CreateInput{Kind: "user"}).ID
	testkit.Do(w.t, w.hosted, org.AddMember.Call, org.AddMemberInput{ID: company, UsrID: user, Role: tenancy.Member})
	testkit.Do(w.t, w.Admin(), identity.Permit.Call, identity.PermitInput{ID: user, Permission: op.Administer})
	admin := w.As(testkit.Do(w.t, w.Admin(), apikey.Create.Call, apikey.CreateInput{PrincipalID: user, Name: "test"}).Token)
	enqueue := func() {
		for _, id := range []urn.ID{company, other, op.Personal} {
			w.enqueue(inOrg(w.alice, id), "", job.Definition{})
		}
	}
	enqueue()
	w.killAll(job.Failure{})
	enqueue()
	for i, id := range []urn.ID{company, op.Personal} {
		testkit.Do(w.t, inOrg(admin, id), bulk.Purge.Call, bulk.PurgeInput{Selection: wholeQueue})
		testkit.Do(w.t, inOrg(admin, id), bulk.Discard.Call, allDead)
		w.expectCounts(job.Counts{Queued: 2 - i, Dead: 2 - i, Cancelled: 1 + i})
	}
	equal(t, []urn.ID{w.reserve(w.worker, 1)[0].OrgID}, other)
}

func TestBulkCommandsTakeSteps(t *testing.T) {
	t.Parallel()
	const n = 520
	w := newWorld(t)
	scope := w.scope("")
	w.fill(w.alice, n, func(i int) job.EnqueueInput {
		long := fmt.Sprintf("%0128d", i)
		in := input(job.Definition{Name: long, UniqueKey: long, ConcurrencyKey: long})
		in.ScopeID, in.Payload = scope, op.Value(text(600))
		return in
	})
	// steps repeats a call until it is complete, and returns the sum of its counts.
	steps := func(call func(in bulk.Selection) (int, bulk.Step)) (sum int) {
		for in := wholeQueue; ; {
			count, step := call(in)
			sum, in.Cursor = sum+count, urn.ID(step.NextCursor)
			if !step.HasMore {
				return sum
			}
		}
	}
	w.killAll(job.Failure{Text: strings.Repeat("x", 4096)})
	redriven := steps(func(in bulk.Selection) (int, bulk.Step) {
		out := testkit.Do(w.t, w.alice, bulk.Redrive.Call, bulk.DeadInput{Selection: in})
		return out.RedrivenCount, out.Step
	})
	cancelled := steps(func(in bulk.Selection) (int, bulk.Step) {
		out := testkit.Do(w.t, w.Admin(), bulk.Purge.Call, bulk.PurgeInput{Selection: in})
		return out.CancelledCount, out.Step
	})
	w.fill(w.alice, n, func(int) job.EnqueueInput { return input(job.Definition{}) })
	w.killAll(job.Failure{})
	discarded := steps(func(in bulk.Selection) (int, bulk.Step) {
		out := testkit.Do(w.t, w.alice, bulk.Discard.Call, bulk.DeadInput{Selection: in})
		return out.DiscardedCount, out.Step
	})
	equal(t, []int{redriven, cancelled, discarded}, n, n, n)
	w.expectCounts(job.Counts{Cancelled: n})
	w.verify()
}

func TestPurgeStopsRunningJobs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	lease := w.one(w.enqueue(w.alice, "", job.Definition{}))
	w.enqueue(w.alice, "", job.Definition{})
	queued := testkit.Do(w.t, w.alice, bulk.Purge.Call, bulk.PurgeInput{Selection: wholeQueue, Status: job.Queued})
	rest := testkit.Do(w.t, w.alice, bulk.Purge.Call, bulk.PurgeInput{Selection: wholeQueue})
	equal(t, []bulk.PurgeResult{queued, rest}, bulk.PurgeResult{CancelledCount: 1}, bulk.PurgeResult{RunningCount: 1})
	testkit.Do(w.t, w.worker, job.Fail.Call, job.FailInput{LeaseInput: lease})
	w.expectCounts(job.Counts{Cancelled: 2})
	for _, filter := range []string{"owner_id", "scope_id", "name", "status"} {
		if _, err := w.Admin().Run(t.Context(), new(callOf("queue.purge", `{"queue":"q",%q:""}`, filter))); err == nil {
			t.Errorf("an empty %s selects all jobs", filter)
		}
	}
}

func TestDeadJobsAreFiltered(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var ids []urn.ID
	for _, name := range []string{"a", "b", "c", "d", "e", "f"} {
		ids = append(ids, w.enqueue(w.alice, "", job.Definition{Name: name, UniqueKey: name}))
		w.killAll(job.Failure{Code: name})
		w.pass(time.Minute)
	}
	for _, in := range []bulk.DeadInput{
		{Selection: bulk.Selection{Queue: queue, Name: "a"}},
		{Selection: wholeQueue, ErrorCode: "b"},
		{Selection: wholeQueue, Until: w.expect(ids[3], job.Dead, "d").FinishedAt, Since: w.expect(ids[2], job.Dead, "c").FinishedAt},
	} {
		equal(t, []int{testkit.Do(w.t, w.alice, bulk.Discard.Call, in).DiscardedCount}, 1)
	}
	_ = testkit.Fails(w.t, fault.NotFound, w.alice, job.Get.Call, job.Input{ID: ids[0]})
	equal(t, w.actions(ids[0]), "create", "job_reserve", "job_die", "job_discard")
	w.enqueue(w.alice, "", job.Definition{UniqueKey: "d"})
	w.limit(system.TenantLimits{WaitingJobs: 2})
	equal(t, []bulk.Redriven{testkit.Do(w.t, w.alice, bulk.Redrive.Call, allDead)}, bulk.Redriven{RedrivenCount: 1, SkippedCount: 1, OverLimitCount: 1})
	w.verify()
}

func TestWaitingRetryRunsNow(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	in := job.Input{ID: w.enqueue(w.alice, "", job.Definition{})}
	testkit.Do(w.t, w.worker, job.Fail.Call, job.FailInput{LeaseInput: w.one(in.ID)})
	_ = testkit.Fails(w.t, fault.NotFound, w.bob, job.Retry.Call, in)
	w.take(w.worker, 1)
	testkit.Do(w.t, w.alice, job.Retry.Call, in)
	testkit.Do(w.t, w.alice, job.Retry.Call, in)
	equal(t, []int{w.take(w.worker, 1, in.ID)[0].Attempts}, 2)
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, job.Retry.Call, in)
	w.verify()
}

func TestJobsOfArchivedOwnerEnd(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]job.Counts{10: {Queued: 60, Running: 1}, 11: {Queued: 1, Dead: 60}} {
		w := worldOf(t, testkit.At(t, level))
		w.fill(w.bob, 60, func(int) job.EnqueueInput { return input(job.Definition{}) })
		running := w.reserve(w.worker, 1)[0].ID
		w.enqueue(w.alice, "", job.Definition{})
		testkit.Do(w.t, w.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: "bob"})
		w.pass(time.Second)
		w.expectCounts(want)
		if level == 10 {
			continue
		}
		w.expect(running, job.Dead, job.CodeAccessRevoked)
		_ = testkit.Fails(w.t, fault.InvalidTransition, w.worker, job.Redrive.Call, job.Input{ID: running})
		entries := testkit.Do(w.t, w.Admin(), audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: "bob", Action: "lifecycle_change"}}).Items
		testkit.Do(w.t, w.Admin(), temporal.Create.Call, temporal.CreateInput{EntryID: entries[0].ID})
		equal(t, []int{testkit.Do(w.t, w.bob, bulk.Redrive.Call, allDead).RedrivenCount}, 60)
		w.verify()
	}
}

func TestAdministratorDiscardsJobsOfArchivedOwner(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.enqueue(w.alice, "", job.Definition{})
	w.killAll(job.Failure{})
	id := w.enqueue(w.bob, "", job.Definition{})
	testkit.Do(w.t, w.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: "bob"})
	testkit.Do(w.t, w.Admin(), bulk.Discard.Call, bulk.DeadInput{Selection: bulk.Selection{Queue: queue, OwnerID: "bob"}})
	_ = testkit.Fails(w.t, fault.NotFound, w.worker, job.Get.Call, job.Input{ID: id})
	w.expectCounts(job.Counts{Dead: 1})
	w.verify()
}

func TestBatchArchivesManyOwnersOfJobs(t *testing.T) {
	t.Parallel()
	const owners, each = 30, 50
	w := newWorld(t)
	var calls []op.Call
	for i := range owners {
		id := urn.ID(fmt.Sprint("user", i))
		w.fill(w.User(id), each, func(int) job.EnqueueInput { return input(job.Definition{}) })
		calls = append(calls, callOf("principal.archive", `{"id":%q}`, id))
	}
	w.keyed(w.Admin(), batchOf(calls...))
	w.pass(time.Second)
	w.expectCounts(job.Counts{Dead: owners * each})
}

func TestRedriveKeepsTheLimitOnBytes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	in := input(job.Definition{})
	in.Payload = op.Value(text(240_000)) // about 320,000 bytes when it is sealed
	for range 17 {
		testkit.Do(w.t, w.alice, job.Enqueue.Call, in)
	}
	w.killAll(job.Failure{})
	w.limit(system.TenantLimits{WaitingBytes: 5_000_000})
	equal(t, []bulk.Redriven{testkit.Do(w.t, w.alice, bulk.Redrive.Call, allDead)}, bulk.Redriven{RedrivenCount: 15, OverLimitCount: 2})
}

func TestBuiltInJobsPassFullLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.limit(system.TenantLimits{WaitingJobs: 1})
	w.enqueue(w.alice, "", job.Definition{})
	_ = testkit.Fails(w.t, fault.QuotaExceeded, w.alice, job.Enqueue.Call, input(job.Definition{}))
	secret := testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "first", Rotation: &secrets.Rotation{Queue: queue}})
	testkit.Do(w.t, w.alice, rotation.Start.Call, secrets.Input{ID: secret.ID})
	w.expectCounts(job.Counts{Queued: 2})
	testkit.Do(w.t, w.alice, bulk.Purge.Call, bulk.PurgeInput{Selection: wholeQueue})
	w.enqueue(w.alice, "", job.Definition{})
	_ = testkit.Fails(w.t, fault.QuotaExceeded, w.alice, job.Enqueue.Call, input(job.Definition{}))
}

func TestWaitingJobsAreLimited(t *testing.T) {
	t.Parallel()
	in := input(job.Definition{})
	in.Payload = op.Value(text(3000)) // about 4,100 bytes when it is sealed
	for name, c := range map[string]struct {
		limits system.TenantLimits
		shared bool
	}{
		"jobs of an owner":         {system.TenantLimits{WaitingJobs: 2}, false},
		"bytes of an owner":        {system.TenantLimits{WaitingBytes: 10_000}, false},
		"jobs of an organization":  {system.TenantLimits{OrgWaitingJobs: 2}, true},
		"bytes of an organization": {system.TenantLimits{OrgWaitingBytes: 10_000}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			company, _ := w.org()
			w.limit(c.limits)
			alice, second := inOrg(w.alice, company), inOrg(w.alice, op.Personal)
			if c.shared {
				second = inOrg(w.bob, company)
			}
			full := func() { t.Helper(); _ = testkit.Fails(w.t, fault.QuotaExceeded, alice, job.Enqueue.Call, in) }
			_ = testkit.Fails(w.t, fault.QuotaExceeded, alice, job.EnqueueMany.Call, job.EnqueueManyInput{Items: []job.EnqueueInput{in, in, in}})
			dead := job.Input{ID: testkit.Do(w.t, alice, job.Enqueue.Call, in).ID}
			w.killAll(job.Failure{})
			lease := w.one(testkit.Do(w.t, alice, job.Enqueue.Call, in).ID)
			queued := job.Input{ID: testkit.Do(w.t, second, job.Enqueue.Call, in).ID}
			full()
			_ = testkit.Fails(w.t, fault.QuotaExceeded, alice, job.Redrive.Call, dead)
			w.ack(lease)
			testkit.Do(w.t, alice, job.Redrive.Call, dead)
			full()
			testkit.Do(w.t, second, job.Cancel.Call, queued)
			testkit.Do(w.t, alice, job.Enqueue.Call, in)
			full()
			testkit.Do(w.t, inOrg(w.bob, op.Personal), job.Enqueue.Call, in)
		})
	}
}

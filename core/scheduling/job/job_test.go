package job_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

func (w *world) actions(id urn.ID) (actions []string) {
	w.t.Helper()
	for _, e := range testkit.Do(w.t, w.Admin(), audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: id}}).Items {
		actions = append(actions, e.Action)
	}
	return actions
}

func (w *world) events(r op.Runner, f events.Filter) (types []string) {
	w.t.Helper()
	for _, e := range testkit.Do(w.t, r, events.List.Call, events.ListInput{Filter: f}).Items {
		types = append(types, e.Type)
	}
	return types
}

func equal[T comparable](t *testing.T, got []T, want ...T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestJobIsCompleted(t *testing.T) {
	for _, payload := range []string{`{"card":"4242 4242"}`, `"4242 4242"`, `["4242 4242` + strings.Repeat("x", 250_000) + `"]`} {
		w := newWorld(t)
		in := input(job.Definition{})
		in.Payload = op.Value(payload)
		created := testkit.Do(w.t, w.alice, job.Enqueue.Call, in)
		if string(created.Payload) != payload || w.expect(created.ID, job.Queued, "").Payload != nil {
			t.Fatal("only the owner must see the payload of a queued job")
		}
		testkit.Do(w.t, w.alice, job.EnqueueMany.Call, job.EnqueueManyInput{Items: []job.EnqueueInput{in}})
		lease := w.take(w.worker, 1, created.ID)[0]
		if string(lease.Payload) != payload || string(w.expect(created.ID, job.Running, "").Payload) != payload {
			t.Fatal("the worker does not see the payload")
		}
		for _, result := range []string{"42", "43"} { // a repeat changes nothing
			done := testkit.Do(w.t, w.worker, job.Ack.Call, job.AckInput{LeaseInput: leaseOf(lease), Result: op.Value(result)})
			if done.Status != job.Completed || string(done.Result) != "42" || done.Attempts != 1 || done.Payload != nil {
				t.Fatalf("completed: %+v", done)
			}
		}
		equal(t, w.actions(created.ID), "create", "job_reserve", "job_complete")
		equal(t, w.events(w.alice, events.Filter{TargetID: created.ID}), "job.created", "job.completed")
		if slices.ContainsFunc(w.Entries, func(e []byte) bool { return bytes.Contains(e, []byte("4242 4242")) }) {
			t.Fatal("the log contains the payload")
		}
		w.verify()
	}
}

func TestFailedJobIsRetriedUntilDead(t *testing.T) {
	for name, c := range map[string]struct {
		backoff job.Backoff
		pauses  []time.Duration
	}{
		"default": {job.Backoff{}, []time.Duration{60, 120, 240, 480}},
		"linear":  {job.Backoff{Policy: job.Linear, BaseSeconds: new(10), CapSeconds: new(35)}, []time.Duration{10, 20, 30, 35}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			id := w.enqueue(w.alice, "", job.Definition{Backoff: c.backoff})
			for _, pause := range c.pauses {
				testkit.Do(w.t, w.worker, job.Fail.Call, job.FailInput{LeaseInput: w.one(id)})
				w.pass(pause * 899 * time.Millisecond)
				w.take(w.worker, 1)
				w.pass(pause * 202 * time.Millisecond)
			}
			testkit.Do(w.t, w.worker, job.Fail.Call, job.FailInput{LeaseInput: w.one(id), Error: job.Failure{Code: "boom", Text: "used " + w.Root + "."}})
			dead := testkit.Do(w.t, w.alice, job.ListDead.Call, job.DeadInput{Queue: queue}).Items
			if len(dead) != 1 || dead[0].Attempts != 5 || *dead[0].Error != (job.Failure{Code: "boom", Text: "used [redacted]."}) {
				t.Fatalf("dead jobs: %+v", dead)
			}
			_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, job.Cancel.Call, job.Input{ID: id})
			testkit.Do(w.t, w.worker, job.Redrive.Call, job.Input{ID: id})
			_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, job.Redrive.Call, job.Input{ID: id})
			if done := w.ack(w.one(id)); done.Attempts != 1 {
				t.Fatalf("attempts after a redrive: %d", done.Attempts)
			}
			equal(t, w.events(w.alice, events.Filter{Type: "job.*"}), "job.created", "job.dead", "job.completed")
			w.verify()
		})
	}
}

func TestLeasesExpire(t *testing.T) {
	w := newWorld(t)
	poison := w.enqueue(w.alice, "", job.Definition{VisibilitySeconds: 10})
	for range 2 {
		lease := w.one(poison)
		w.pass(9 * time.Second)
		w.take(w.worker, 1)
		w.Clock.Advance(time.Second)
		_ = testkit.Fails(w.t, fault.LeaseLost, w.worker, job.Ack.Call, job.AckInput{LeaseInput: lease}) // before the deadline has run
		w.pass(0)
		w.expect(poison, job.Queued, job.CodeLeaseExpired)
	}
	w.one(poison)
	w.pass(10 * time.Second)
	w.expect(poison, job.Dead, job.CodeWorkerLost)

	slow := w.enqueue(w.alice, "", job.Definition{VisibilitySeconds: 10, TimeoutSeconds: 25, MaxAttempts: 1})
	lease := w.one(slow)
	for range 3 {
		w.pass(8 * time.Second)
		testkit.Do(w.t, w.worker, job.Extend.Call, job.ExtendInput{LeaseInput: lease})
	}
	w.pass(time.Second)
	w.expect(slow, job.Dead, job.CodeTimeout)
	equal(t, w.actions(slow), "create", "job_reserve", "job_die")
	w.verify()
}

func TestTimeoutWithoutAReport(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.enqueue(w.alice, "", job.Definition{TimeoutSeconds: 5})
	for _, pause := range []time.Duration{60, 120, 240, 480} {
		w.one(id)
		w.pass(5 * time.Second)
		w.expect(id, job.Queued, job.CodeTimeout)
		w.pass(pause * 899 * time.Millisecond)
		w.take(w.worker, 1)
		w.pass(pause * 202 * time.Millisecond)
	}
	w.one(id)
	w.pass(5 * time.Second)
	if j := w.expect(id, job.Dead, job.CodeTimeout); j.Attempts != 5 || j.ExpiredLeases != 0 {
		t.Errorf("dead after %d attempts and %d expired leases", j.Attempts, j.ExpiredLeases)
	}
	w.verify()
}

func TestStopSecondsKeepTheConcurrencyKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.configure(job.Limits{ConcurrencyPerKey: 1})
	d := job.Definition{TimeoutSeconds: 5, ConcurrencyKey: "k"}
	first, second := w.enqueue(w.alice, "", d), w.enqueue(w.alice, "", d)
	testkit.Do(w.t, w.worker, job.Reserve.Call, job.ReserveInput{Queue: queue, StopSeconds: 10})
	w.pass(14 * time.Second)
	w.take(w.worker, 1)
	w.pass(time.Second)
	w.expect(first, job.Queued, job.CodeTimeout)
	w.one(second)
}

func TestEndedJobsAreDeletedAfter90Days(t *testing.T) {
	w := newWorld(t)
	big := input(job.Definition{Grant: grant, UniqueKey: "u", ConcurrencyKey: "c"})
	big.Payload, big.ScopeID = op.Value(`"`+strings.Repeat("x", 1000)+`"`), w.scope("")
	dead := testkit.Do(w.t, w.alice, job.Enqueue.Call, big).ID
	testkit.Do(w.t, w.worker, job.Fail.Call, job.FailInput{LeaseInput: w.one(dead), Retryable: new(false)})
	w.ack(w.one(testkit.Do(w.t, w.alice, job.Enqueue.Call, big).ID))
	w.pass(90*24*time.Hour - time.Second)
	if j := testkit.Do(w.t, w.alice, job.Get.Call, job.Input{ID: dead}); string(j.Payload) != string(big.Payload) {
		t.Fatal("the dead job lost its payload")
	}
	w.pass(time.Second)
	_ = testkit.Fails(w.t, fault.NotFound, w.alice, job.Get.Call, job.Input{ID: dead})
	if err := w.Look(func(v state.View) error {
		for _, table := range state.Tables() {
			if at := (state.ScanPosition{}); table.Space().Layer == "jobs" && !at.Check(v, table, nil) {
				t.Errorf("%s still has rows", table.Space().Name)
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestUniqueKeys(t *testing.T) {
	w := newWorld(t)
	in := input(job.Definition{UniqueKey: "daily"})
	first := testkit.Do(w.t, w.alice, job.Enqueue.Call, in)
	both := testkit.Do(w.t, w.alice, job.EnqueueMany.Call, job.EnqueueManyInput{Items: []job.EnqueueInput{in, in}}).Items
	if first.Existing || !both[0].Existing || both[1].ID != first.ID {
		t.Fatalf("%+v, then %+v", first, both)
	}
	if testkit.Do(w.t, w.bob, job.Enqueue.Call, in).Existing {
		t.Fatal("the key of another owner is in use")
	}
	testkit.Do(w.t, w.alice, job.Fail.Call, job.FailInput{LeaseInput: leaseOf(w.take(w.alice, 1, first.ID)[0]), Retryable: new(false)})
	if testkit.Do(w.t, w.alice, job.Enqueue.Call, in).Existing {
		t.Fatal("the key of an ended job is in use")
	}
	_ = testkit.Fails(w.t, fault.AlreadyExists, w.alice, job.Redrive.Call, job.Input{ID: first.ID})
	w.verify()
}

func TestInvalidInputs(t *testing.T) {
	w := newWorld(t)
	for _, c := range []struct {
		code   fault.Code
		change func(in *job.EnqueueInput)
	}{
		{fault.PayloadTooLarge, func(in *job.EnqueueInput) { in.Payload = op.Value(`"` + strings.Repeat("x", 256<<10) + `"`) }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.Queue = "Reports" }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.Queue = ".." }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.Name = "a b" }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.Name = "weir.deploy" }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.Priority = 10 }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.UniqueKey = strings.Repeat("é", 65) }},
		{fault.SecretLeakDetected, func(in *job.EnqueueInput) { in.ConcurrencyKey = w.Root }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.ConcurrencyKey = w.Root[:len(w.Root)-1] + "x" }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.Sealed = "1.x" }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.AvailableAt = state.MaxTime }},
		{fault.ValidationFailed, func(in *job.EnqueueInput) { in.AvailableAt, in.DelaySeconds = 1, 1 }},
	} {
		in := input(job.Definition{})
		c.change(&in)
		_ = testkit.Fails(w.t, c.code, w.alice, job.Enqueue.Call, in)
		_ = testkit.Fails(w.t, c.code, w.alice, job.EnqueueMany.Call, job.EnqueueManyInput{Items: []job.EnqueueInput{input(job.Definition{}), in}})
	}
	_ = testkit.Fails(w.t, fault.ValidationFailed, w.worker, job.Reserve.Call, job.ReserveInput{Queue: queue, Max: 51})
	a := w.one(w.enqueue(w.alice, "", job.Definition{}))
	b := w.one(w.enqueue(w.alice, "", job.Definition{}))
	_ = testkit.Fails(w.t, fault.LeaseLost, w.worker, job.Ack.Call, job.AckInput{LeaseInput: job.LeaseInput{ID: a.ID, LeaseToken: b.LeaseToken}})
	_ = testkit.Fails(w.t, fault.LeaseLost, w.alice, job.Ack.Call, job.AckInput{LeaseInput: a})
	_ = testkit.Fails(w.t, fault.NotFound, w.bob, job.Ack.Call, job.AckInput{LeaseInput: job.LeaseInput{ID: a.ID, LeaseToken: "1"}})
	_ = testkit.Fails(w.t, fault.SecretLeakDetected, w.worker, job.Ack.Call, job.AckInput{LeaseInput: a, Result: op.Value(`"` + w.Root + `"`)})
}

func TestFinishManyHasOneEntry(t *testing.T) {
	w := worldOf(t, testkit.Bare(t, memdb.New()))
	w.fill(w.alice, 6, func(int) job.EnqueueInput { return input(job.Definition{}) })
	leases := w.reserve(w.worker, 6)
	var in job.FinishManyInput
	for i, outcome := range []string{"ack", "fail", "fail", "release", "extend", "ack"} {
		in.Items = append(in.Items, job.FinishItem{ID: leases[i].ID, LeaseToken: leases[i].LeaseToken, Outcome: outcome})
	}
	in.Items[2].Retryable, in.Items[5].LeaseToken = new(false), "1"
	var got []string
	for _, r := range testkit.Do(w.t, w.worker, job.FinishMany.Call, in).Items {
		got = append(got, r.Status+string(r.Code))
	}
	equal(t, got, job.Completed, job.Queued, job.Dead, job.Queued, job.Running, "lease-lost")
	equal(t, w.actions(job.Entity), "create", "job_reserve", "job_complete")
	for _, indexed := range []bool{false, true} {
		if indexed {
			for range auditindex.Segment {
				w.enqueue(w.Admin(), "", job.Definition{})
			}
			if err := w.Index.CatchUp(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		equal(t, w.actions(leases[2].ID), "create", "job_reserve", "job_die")
		equal(t, w.events(w.alice, events.Filter{Type: "job.completed,job.dead"}), "job.completed", "job.dead")
		equal(t, w.events(w.worker, events.Filter{TargetID: leases[1].ID}), "job.created")
		equal(t, w.events(w.bob, events.Filter{Type: "job.*"}))
	}
}

func TestPausedClusterGivesNoLeases(t *testing.T) {
	w := newWorld(t)
	w.fill(w.alice, 300, func(int) job.EnqueueInput { return input(job.Definition{}) })
	leases := w.reserve(w.worker, 3)
	testkit.Do(w.t, w.Admin(), system.Pause.Call, system.PauseInput{})
	_ = testkit.Fails(w.t, fault.Maintenance, w.worker, job.Reserve.Call, job.ReserveInput{Queue: queue})
	w.ack(leaseOf(leases[0]))
	testkit.Do(w.t, w.Admin(), system.Maintain.Call, system.MaintainInput{Mode: system.AdminOnly, Reason: "test"})
	w.ack(leaseOf(leases[1]))
	testkit.Do(w.t, w.Admin(), system.Maintain.Call, system.MaintainInput{Mode: system.Off})

	testkit.Do(w.t, w.Admin(), system.Resume.Call, system.PauseInput{Pending: "skip"})
	w.expect(leases[2].ID, job.Dead, job.CodeRestored)
	w.take(w.worker, 50) // although the deadline has not reached all jobs
	fresh := w.enqueue(w.alice, "", job.Definition{})
	testkit.Do(w.t, w.alice, job.Redrive.Call, job.Input{ID: leases[2].ID})
	w.pass(0)
	if got := testkit.Do(w.t, w.worker, job.GetQueue.Call, job.QueueInput{Queue: queue}).Counts; got != (job.Counts{Queued: 2, Completed: 2, Dead: 297}) {
		t.Fatalf("counts: %+v", got)
	}
	w.take(w.worker, 50, fresh, leases[2].ID)
	w.verify()
}

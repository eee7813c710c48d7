package job_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/deadline"
	firing "github.com/weir-store/weir/worker/job"
	"github.com/weir-store/weir/worker/job/cron"
	"github.com/weir-store/weir/worker/runner"
)

type settings = scheduling.Settings

// world is a store in virtual time. Its leader tasks run only during lead, so Clock.Advance is an outage.
type world struct {
	*testkit.Solo
	t          *testing.T
	alice, bob op.Runner
}

func inWorld(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		s := testkit.New(t)
		s.Clock.Follow()
		w := &world{Solo: s, t: t, alice: s.User("alice"), bob: s.User("bob")}
		test(w)
		for _, r := range testkit.Checks(w.t, s.Admin()) {
			if r.Found > 0 {
				t.Errorf("%s: %v", r.Check, r.Violations)
			}
		}
	})
}

// lead runs the tasks of a new leader for some time.
func (w *world) lead(d time.Duration) {
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	defer cancel()
	log := w.Config.Logger
	runner.New(w.Gateway, log, firing.Schedules(w.Gateway, cron.New(), log), deadline.Task(w.Gateway, w.Catalog, log)).Run(ctx)
}

func every(seconds int) scheduling.Timing { return scheduling.Timing{IntervalSeconds: seconds} }

func input(s settings) scheduling.CreateInput {
	return scheduling.CreateInput{Settings: s, Job: job.Template{Definition: job.Definition{Queue: "q", Name: "work"}, Payload: op.Value(`{"n":1}`)}}
}

// create creates a schedule of alice.
func (w *world) create(s settings) scheduling.Schedule {
	w.t.Helper()
	return testkit.Do(w.t, w.alice, scheduling.Create.Call, input(s))
}

func (w *world) get(id urn.ID) scheduling.Schedule {
	w.t.Helper()
	return testkit.Do(w.t, w.alice, scheduling.Get.Call, scheduling.Input{ID: id})
}

// sharedScope returns a scope of bob in which alice can write.
func (w *world) sharedScope() urn.ID {
	id := testkit.Do(w.t, w.bob, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(w.t, w.bob, tenancy.Add.Call, tenancy.AddInput{ID: id, PrincipalID: "alice", Role: "editor"})
	return id
}

// runs returns the occurrences for which a schedule of alice has created jobs.
func (w *world) runs(id urn.ID) (all []state.Time) {
	w.t.Helper()
	for in := (job.ListInput{}); ; {
		page := testkit.Do(w.t, w.alice, job.List.Call, in)
		for _, j := range page.Items {
			if j.ScheduleID == id {
				all = append(all, j.ScheduledFor)
			}
		}
		if in.Cursor = string(page.NextCursor); in.Cursor == "" {
			return all
		}
	}
}

// ran checks the occurrences of the jobs of a schedule, as seconds after its creation.
func (w *world) ran(s scheduling.Schedule, seconds ...int) {
	w.t.Helper()
	var got []int
	for _, at := range w.runs(s.ID) {
		got = append(got, int((at-s.CreatedAt)/1e6))
	}
	if !slices.Equal(got, seconds) {
		w.t.Errorf("jobs after %v seconds, want %v", got, seconds)
	}
}

func (w *world) skipped(id urn.ID, reason string) {
	w.t.Helper()
	if got := w.get(id).LastSkipReason; got != reason {
		w.t.Errorf("skipped because of %q, want %q", got, reason)
	}
}

func timeOf(t time.Time) state.Time { return state.Time(t.UnixMicro()) }

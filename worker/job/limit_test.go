package job_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func (w *world) limit(l system.TenantLimits) {
	w.t.Helper()
	testkit.Do(w.t, w.Admin(), system.Configure.Call, system.ConfigureInput{TenantLimits: l})
}

func (w *world) postponements() int {
	w.t.Helper()
	return len(testkit.Do(w.t, w.alice, events.List.Call, events.ListInput{Filter: events.Filter{Type: "schedule.postponed"}}).Items)
}

func TestOwnerBeyondItsBytesIsPostponed(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.limit(system.TenantLimits{ScheduleBytes: 1 << 20}) // 7 of these jobs at once, and then one in 140 s
		large := input(settings{Timing: every(1)})
		large.Job.Payload = op.Value(`"` + strings.Repeat("x", 30_000) + `"`)
		var greedy []scheduling.Schedule
		for range 10 {
			greedy = append(greedy, testkit.Do(w.t, w.alice, scheduling.Create.Call, large))
		}
		rare := w.create(settings{Timing: every(3600)})
		rare = testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: rare.ID, StartAt: op.Put(rare.CreatedAt + 20e6)})
		other := testkit.Do(w.t, w.bob, scheduling.Create.Call, input(settings{Timing: every(30)}))
		w.lead(10 * time.Second)
		entries := w.Length()
		w.lead(55 * time.Second)
		jobs := func(r op.Runner) int { return len(testkit.Do(w.t, r, job.List.Call, job.ListInput{}).Items) }
		if n := w.Length() - entries; n > 25 || jobs(w.alice) != 7 || jobs(w.bob) != 2 {
			t.Errorf("%d log entries, %d jobs of the owner, %d of another", n, jobs(w.alice), jobs(w.bob))
		}
		if s := w.get(rare.ID); s.PostponedReason != "quota-exceeded" || s.PostponedAt == 0 || s.LastSkipReason != "" || s.NextRunAt != rare.NextRunAt {
			t.Errorf("%+v", s)
		}
		w.skipped(greedy[0].ID, "quota-exceeded")
		_ = testkit.Fails(w.t, fault.RateLimited, w.alice, scheduling.Trigger.Call, scheduling.Input{ID: rare.ID})
		testkit.Do(w.t, w.bob, scheduling.Archive.Call, scheduling.Input{ID: other.ID})
		testkit.Do(w.t, w.alice, scheduling.Pause.Call, scheduling.Input{ID: greedy[9].ID})

		w.lead(25 * time.Minute)
		if s := w.get(rare.ID); s.LastRunAt != rare.NextRunAt || s.PostponedReason != "" || jobs(w.alice) > 20 || len(w.runs(greedy[9].ID)) > 0 {
			t.Errorf("%d jobs; the hourly schedule is %+v", jobs(w.alice), s)
		}
		if n := w.postponements(); n != 11 {
			t.Errorf("%d events for 11 schedules", n)
		}

		w.limit(system.TenantLimits{ScheduleBytes: 1 << 40})
		w.lead(8 * time.Second)
		if s := w.get(greedy[0].ID); s.PostponedReason != "" || timeOf(w.Now())-s.LastRunAt > 1e6 {
			t.Errorf("after the limit was raised: %+v", s)
		}
	})
}

func TestSkippedOccurrencesAreCharged(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.limit(system.TenantLimits{ScheduleBytes: 16 << 10})
		w.create(settings{Timing: every(1), Overlap: scheduling.OverlapForbid})
		w.lead(time.Minute)
		if w.postponements() != 1 {
			t.Errorf("%d events", w.postponements())
		}
	})
}

func TestOwnersTakeTurns(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		for range 12 { // 1,200 occurrences need two commands
			w.create(settings{Timing: every(1), Misfire: scheduling.MisfireAll})
		}
		other := testkit.Do(w.t, w.bob, scheduling.Create.Call, input(settings{Timing: every(100)}))
		w.Clock.Advance(100 * time.Second)
		w.lead(time.Second / 2)
		last := testkit.Do(w.t, w.bob, scheduling.Get.Call, scheduling.Input{ID: other.ID}).LastJobID
		all := testkit.Do(w.t, w.alice, scheduling.List.Call, scheduling.ListInput{}).Items
		if before := slices.DeleteFunc(all, func(s scheduling.Schedule) bool { return s.LastJobID > last }); len(before) > 3 {
			t.Errorf("%d schedules of one owner ran first", len(before))
		}
	})
}

// Each owner adds rows for its limits, which must fit into the command.
func TestManyOwnersAtOnce(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.limit(system.TenantLimits{ScheduleBytes: 1 << 10})
		for i := range scheduling.MaxFirings {
			testkit.Do(w.t, w.User(urn.ID("owner"+strconv.Itoa(i))), scheduling.Create.Call, input(settings{Timing: every(10), Misfire: scheduling.MisfireAll}))
		}
		s := w.create(settings{Timing: every(10)})
		w.lead(21 * time.Second)
		w.ran(s, 10)
		if w.get(s.ID).PostponedReason == "" {
			t.Errorf("%+v", w.get(s.ID))
		}
	})
}

func TestAdministratorStopsSchedulesWithoutTheirContent(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		in := input(settings{Timing: every(10)})
		in.Job.UniqueKey, in.Job.ConcurrencyKey = "customer-7", "customer-7"
		id := scheduling.Input{ID: testkit.Do(w.t, w.alice, scheduling.Create.Call, in).ID}
		list := func(r op.Runner, all bool) []scheduling.Schedule {
			return testkit.Do(w.t, r, scheduling.List.Call, scheduling.ListInput{All: all}).Items
		}
		if n := len(list(w.Admin(), false)) + len(list(w.bob, true)); n > 0 {
			t.Errorf("%d schedules of another owner are listed", n)
		}
		_ = testkit.Fails(w.t, fault.NotFound, w.bob, scheduling.Pause.Call, id)
		_ = testkit.Fails(w.t, fault.NotFound, w.Admin(), scheduling.Trigger.Call, id)
		shown := append(list(w.Admin(), true), testkit.Do(w.t, w.Admin(), scheduling.Pause.Call, id),
			testkit.Do(w.t, w.Admin(), scheduling.Resume.Call, scheduling.ResumeInput{Input: id}), testkit.Do(w.t, w.Admin(), scheduling.Archive.Call, id))
		for i, status := range []string{scheduling.Active, scheduling.Paused, scheduling.Active, scheduling.Archived} {
			if s := shown[i]; s.Status != status || s.OwnerID != "alice" || s.Job.Payload != nil || s.Job.UniqueKey+s.Job.ConcurrencyKey != "" {
				t.Errorf("%s: %+v", status, s)
			}
		}
	})
}

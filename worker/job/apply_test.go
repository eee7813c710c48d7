package job_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

func named(name string) scheduling.ApplyInput {
	return scheduling.ApplyInput{CreateInput: input(settings{Name: name, Timing: every(10)})}
}

func TestApply(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		in := named("nightly")
		in.Job.Grant, in.JitterSeconds = []keyscope.Scope{"object.read"}, 3
		first := testkit.Do(w.t, w.alice, scheduling.Apply.Call, in)
		w.Clock.Advance(5 * time.Second)
		apply := func(version uint64, changed bool) scheduling.Applied {
			t.Helper()
			got := testkit.Do(w.t, w.alice, scheduling.Apply.Call, in)
			if got.ID != first.ID || !got.Existing || got.Changed != changed || got.Version != version || string(got.Job.Payload) != string(in.Job.Payload) {
				t.Fatalf("want version %d: %+v", version, got)
			}
			return got
		}
		in.Job.MaxAttempts = 5 // the default
		apply(1, false)
		in.Job.Payload = op.Value(`{"n":2}`)
		if got := apply(2, true); first.Existing || got.NextRunAt != first.NextRunAt {
			t.Errorf("created %+v, updated %+v", first, got)
		}
		testkit.Do(w.t, w.alice, scheduling.Pause.Call, scheduling.Input{ID: first.ID})
		apply(3, false)
		in.JitterSeconds, in.Timing = 0, scheduling.Timing{Cron: "@daily"}
		if got := apply(4, true); got.Status != scheduling.Paused || got.JitterSeconds != 0 || got.IntervalSeconds != 0 {
			t.Errorf("%+v", got)
		}

		scoped := in
		scoped.ScopeID = w.sharedScope()
		ofBob, inScope := testkit.Do(w.t, w.bob, scheduling.Apply.Call, in), testkit.Do(w.t, w.alice, scheduling.Apply.Call, scoped)
		second := w.create(in.Settings)
		_ = testkit.Fails(w.t, fault.AlreadyExists, w.alice, scheduling.Apply.Call, in)
		testkit.Do(w.t, w.alice, scheduling.Archive.Call, scheduling.Input{ID: second.ID})
		apply(4, false)
		if ofBob.Existing || inScope.Existing {
			t.Errorf("of another owner %+v, in a scope %+v", ofBob, inScope)
		}
		_ = testkit.Fails(w.t, fault.ValidationFailed, w.alice, scheduling.Apply.Call, named(" "))
	})
}

func TestSimultaneousAppliesCreateOneSchedule(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		var deployments sync.WaitGroup
		for range 8 {
			deployments.Go(func() {
				if _, err := scheduling.Apply.Call(t.Context(), w.alice, named("nightly")); err != nil {
					t.Error(err)
				}
			})
		}
		deployments.Wait()
		if all := testkit.Do(w.t, w.alice, scheduling.List.Call, scheduling.ListInput{}).Items; len(all) != 1 || all[0].Version != 1 {
			t.Errorf("%+v", all)
		}
	})
}

func TestLimitOnSchedules(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.limit(system.TenantLimits{Schedules: 1})
		first := testkit.Do(w.t, w.alice, scheduling.Apply.Call, named("a"))
		_ = testkit.Fails(w.t, fault.LimitExceeded, w.alice, scheduling.Apply.Call, named("b"))
		_ = testkit.Fails(w.t, fault.LimitExceeded, w.alice, scheduling.Create.Call, named("b").CreateInput)
		testkit.Do(w.t, w.alice, scheduling.Apply.Call, named("a"))
		testkit.Do(w.t, w.alice, scheduling.Archive.Call, scheduling.Input{ID: first.ID})
		testkit.Do(w.t, w.alice, scheduling.Apply.Call, named("b"))
	})
}

func TestAnswersWarnOfCronDialects(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		in := named("monthly")
		in.Timing = scheduling.Timing{Cron: "0 0 1-7 * */7"}
		s := w.create(in.Settings)
		all := slices.Concat(s.Warnings, testkit.Do(w.t, w.alice, scheduling.Apply.Call, in).Warnings,
			testkit.Do(w.t, w.alice, scheduling.Next.Call, scheduling.NextInput{Input: scheduling.Input{ID: s.ID}}).Warnings,
			testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, Cron: op.Put("0 0 */2 * MON")}).Warnings)
		if strings.Count(strings.Join(all, ""), "Vixie") != 4 || string(s.Job.Payload) != `{"n":1}` {
			t.Errorf("warnings %q, payload %s", all, s.Job.Payload)
		}
	})
}

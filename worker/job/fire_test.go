package job_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

func TestEachOccurrenceCreatesOneJobOnTime(t *testing.T) {
	inWorld(t, func(w *world) {
		s, entries := w.create(settings{Timing: every(10)}), w.Length()
		for range 5 {
			w.lead(7 * time.Second)
		}
		w.ran(s, 10, 20, 30)
		if n := w.Length() - entries; n != 3 {
			t.Errorf("%d log entries for 3 occurrences", n)
		}
		s = w.get(s.ID)
		j := testkit.Do(w.t, w.alice, job.Get.Call, job.Input{ID: s.LastJobID})
		if j.ScheduledFor != s.LastRunAt || s.NextRunAt != s.LastRunAt+10e6 || j.CreatedAt-j.ScheduledFor > 1e5 || string(j.Payload) != `{"n":1}` {
			t.Errorf("schedule %+v, job %+v", s, j)
		}
	})
}

func TestMisfireAfterADayWithoutALeader(t *testing.T) {
	inWorld(t, func(w *world) {
		hourly := scheduling.Timing{Cron: "@hourly"}
		once, skip := w.create(settings{Timing: hourly}), w.create(settings{Timing: hourly, Misfire: "skip"})
		all, recent := w.create(settings{Timing: hourly, Misfire: "all", MaxCatchUp: 5}), w.create(settings{Timing: hourly, Misfire: "all", MaxLatenessSeconds: 7200})
		newest := w.Now().Truncate(time.Hour).Add(24 * time.Hour)
		w.Clock.Advance(newest.Add(30 * time.Minute).Sub(w.Now()))
		w.lead(time.Second)
		for s, n := range map[*scheduling.Schedule]int{&once: 1, &skip: 0, &all: 5, &recent: 2} {
			var want []state.Time
			for i := range n {
				want = append(want, timeOf(newest.Add(time.Duration(i+1-n)*time.Hour)))
			}
			if got := w.runs(s.ID); !slices.Equal(got, want) || w.get(s.ID).NextRunAt != timeOf(newest.Add(time.Hour)) {
				t.Errorf("%s: jobs for %v, want %v; next %v", s.Misfire, got, want, w.get(s.ID).NextRunAt)
			}
		}
		w.skipped(skip.ID, "too-late")
		w.Clock.Advance(30*time.Minute + 50*time.Second)
		w.lead(time.Second)
		if len(w.runs(skip.ID)) != 1 {
			t.Error("skip dropped an occurrence that was less than a minute late")
		}
	})
}

func TestOutageOfACentury(t *testing.T) {
	inWorld(t, func(w *world) {
		const century = 100 * 365 * 24 * 3600
		s := w.create(settings{Timing: every(1), Misfire: "all", MaxCatchUp: 3})
		minutely := w.create(settings{Timing: scheduling.Timing{Cron: "* * * 1 *", Timezone: "Europe/Berlin"}, Misfire: "all"})
		w.Clock.Advance(century * time.Second)
		w.lead(time.Second / 2)
		w.ran(s, century-2, century-1, century)
		if runs := w.runs(minutely.ID); len(runs) != 100 || !strings.Contains(runs[99].String(), "-01-31T22:59:00") {
			t.Errorf("jobs for %v", runs)
		}
	})
}

func TestCatchUpThatExceedsOneCommand(t *testing.T) {
	inWorld(t, func(w *world) {
		in := input(settings{Timing: every(10), Misfire: "all"})
		in.Job.Payload = op.Value(`"` + strings.Repeat("x", 250<<10) + `"`)
		s := testkit.Do(w.t, w.alice, scheduling.Create.Call, in)
		w.Clock.Advance(145 * time.Second)
		w.lead(time.Second)
		w.ran(s, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120, 130, 140)
	})
}

func TestOverlap(t *testing.T) {
	for overlap, want := range map[string][]int{"allow": {10, 20, 30, 40, 50}, "forbid": {10, 50}, "queue_one": {10, 30}} {
		inWorld(t, func(w *world) {
			s := w.create(settings{Timing: every(10), Overlap: overlap})
			w.lead(25 * time.Second)
			lease := testkit.Do(w.t, w.alice, job.Reserve.Call, job.ReserveInput{Queue: "q"}).Jobs[0]
			w.lead(20 * time.Second)
			testkit.Do(w.t, w.alice, job.Ack.Call, job.AckInput{LeaseInput: job.LeaseInput{ID: lease.ID, LeaseToken: lease.LeaseToken}})
			w.lead(10 * time.Second)
			w.ran(s, want...)
		})
	}
}

func TestFullQueueAndUniqueKeySkipOccurrences(t *testing.T) {
	inWorld(t, func(w *world) {
		in := input(settings{Timing: every(10)})
		in.Job.Queue, in.Job.UniqueKey = "other", "k"
		unique, limited := testkit.Do(w.t, w.alice, scheduling.Create.Call, in), w.create(settings{Timing: every(10)})
		if _, err := w.Admin().Run(t.Context(), &op.Call{Op: "queue.configure", Input: op.JSON(`{"queue":"q","max_waiting_per_group":2}`)}); err != nil {
			t.Fatal(err)
		}
		w.lead(35 * time.Second)
		w.ran(unique, 10)
		w.skipped(unique.ID, "duplicate")
		w.ran(limited, 10, 20)
		w.skipped(limited.ID, "quota-exceeded")
	})
}

func TestJitterKeepsTheOrderAndIsAnnounced(t *testing.T) {
	for _, jitter := range []int{20, 3600} {
		inWorld(t, func(w *world) {
			s := w.create(settings{Timing: scheduling.Timing{Cron: "* * * * *"}, JitterSeconds: jitter})
			announced := testkit.Do(w.t, w.alice, scheduling.Next.Call, scheduling.NextInput{Input: scheduling.Input{ID: s.ID}}).Items
			w.lead(12 * time.Minute)
			runs, shifts := w.runs(s.ID), map[state.Time]bool{}
			for i, text := range announced {
				shift := runs[i] - (s.CreatedAt/60e6+state.Time(i+1))*60e6
				if at, _ := state.ParseTime(text); at != runs[i] || shift < 0 || shift >= state.Time(min(jitter, 60))*1e6 {
					t.Errorf("announced %s, ran at %v", text, runs[i])
				}
				shifts[shift] = true
			}
			if len(shifts) < 9 || s.NextRunAt != runs[0] {
				t.Errorf("shifts %v, next run %v", shifts, s.NextRunAt)
			}
		})
	}
}

func TestStartAndEnd(t *testing.T) {
	inWorld(t, func(w *world) {
		start := timeOf(w.Now()) + 100_500_000
		s := w.create(settings{Timing: scheduling.Timing{IntervalSeconds: 10, StartAt: start}, EndAt: start + 20e6})
		w.lead(145 * time.Second)
		w.ran(s, 100, 110, 120)
		if got := w.get(s.ID); got.Status != "finished" || got.NextRunAt != 0 {
			t.Errorf("after its end: %+v", got)
		}
		testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, EndAt: op.Clear[state.Time]()})
		w.lead(10 * time.Second)
		w.ran(s, 100, 110, 120, 150)
		if got := w.create(settings{Timing: every(10), EndAt: start}); got.Status != "finished" {
			t.Errorf("created after its end: %+v", got)
		}
	})
}

func TestPausedCluster(t *testing.T) {
	for pending, want := range map[string][]int{"send": {10, 20, 30}, "skip": {30}} {
		inWorld(t, func(w *world) {
			s := w.create(settings{Timing: every(10), Misfire: "all"})
			testkit.Do(w.t, w.Admin(), system.Pause.Call, system.PauseInput{})
			w.lead(25 * time.Second)
			if w.fire(w.firing(s, 10)) {
				t.Error("a schedule fired in a paused cluster")
			}
			testkit.Do(w.t, w.Admin(), system.Resume.Call, system.PauseInput{Pending: pending})
			w.lead(10 * time.Second)
			w.ran(s, want...)
		})
	}
}

// firing returns what a leader proposes for an occurrence of a schedule of 10 s.
func (w *world) firing(s scheduling.Schedule, seconds state.Time) scheduling.Firing {
	at := s.CreatedAt + seconds*1e6
	f := scheduling.Firing{ID: s.ID, Due: []state.Time{at}, Next: at + 10e6, Then: at + 20e6}
	if err := w.Look(func(v state.View) error {
		f.Revision = scheduling.ProgressOf(v, s.ID).Revision
		return nil
	}); err != nil {
		w.t.Fatal(err)
	}
	return f
}

func (w *world) fire(f scheduling.Firing) bool {
	return testkit.Do(w.t, w.Gateway.System(), scheduling.Fire.Call, scheduling.FireInput{Items: []scheduling.Firing{f}}).Advanced == 1
}

func TestFiringsOfDeposedLeadersAndWrongClocks(t *testing.T) {
	inWorld(t, func(w *world) {
		s := w.create(settings{Timing: every(10)})
		first := w.firing(s, 10)
		early := w.fire(first)
		w.Clock.Advance(15 * time.Second)
		ahead, due := w.fire(w.firing(s, 3610)), w.fire(first)
		w.Clock.Advance(10 * time.Second)
		repeated, behind, outdated := w.fire(first), w.fire(w.firing(s, 10)), w.firing(s, 20)
		testkit.Do(w.t, w.alice, scheduling.Update.Call, scheduling.UpdateInput{ID: s.ID, Name: op.Put("renamed")})
		if changed := w.fire(outdated); early || ahead || !due || repeated || behind || changed {
			t.Errorf("early %v, ahead %v, due %v, repeated %v, behind %v, changed %v", early, ahead, due, repeated, behind, changed)
		}
		w.lead(time.Second)
		w.ran(s, 10, 20)
	})
}

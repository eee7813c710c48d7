//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"flag"
	"testing"
	"time"
)

var scheduleKills = flag.Int("schedule-kills", 1, "leaders to kill while a schedule of one second runs")

func TestA4_03EachSecondOnceWhileLeadersDie(t *testing.T) {
	if ranInChild(t) {
		return
	}
	alice := newcomer(t, "alice")
	created := alice.must(t, "POST", "/v1/schedules", object{"interval_seconds": 1, "misfire": "all", "job": object{"queue": "ticks", "name": "tick"}})
	route := "/v1/schedules/" + created["id"].(string)
	awaitRun := func() {
		since := time.Now()
		until(t, "a run of the schedule", func(context.Context) bool {
			a := alice.ask(t, "GET", route, nil)
			return a.status == 200 && timeIn(t, a.decode(t), "last_run_at").After(since)
		})
	}
	awaitRun()
	for range *scheduleKills {
		victim := awaitLeader(t)
		if err := errors.Join(cluster.Kill(victim), cluster.Start(victim), cluster.Ready(t.Context(), victim)); err != nil {
			t.Fatal(err)
		}
		awaitRun()
	}
	last, want := timeIn(t, alice.must(t, "DELETE", route, nil), "last_run_at"), timeIn(t, created, "next_run_at")
	jobs := alice.allJobs(t)
	for _, j := range jobs {
		if got := timeIn(t, j, "scheduled_for"); !got.Equal(want) {
			t.Fatalf("a job for %v, want one for %v", got, want)
		}
		want = want.Add(time.Second)
	}
	if !want.After(last) {
		t.Errorf("no job for %v", want)
	}
	t.Logf("%d kills: %d jobs", *scheduleKills, len(jobs))
	sameHeads(t)
}

// allJobs returns the jobs that the principal can see, oldest first.
func (p person) allJobs(t *testing.T) (all []object) {
	t.Helper()
	for query := ""; ; {
		a := p.ask(t, "GET", "/v1/jobs?limit=200"+query, nil)
		all = append(all, a.items(t)...)
		cursor, _ := a.decode(t)["next_cursor"].(string)
		query = "&cursor=" + cursor
		if cursor == "" {
			return all
		}
	}
}

// timeIn returns a member that is a time, or the zero time if it is absent.
func timeIn(t *testing.T, o object, name string) (at time.Time) {
	t.Helper()
	if text, ok := o[name].(string); ok {
		if err := at.UnmarshalText([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	return at
}

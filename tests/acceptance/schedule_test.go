//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"flag"
	"slices"
	"testing"
	"time"
)

var (
	scheduleKills = flag.Int("schedule-kills", 1, "leaders to kill while a schedule of one second runs")
	manySchedules = flag.Int("schedules", 0, "schedules of one minute whose lateness is measured")
)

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

// It reports the lateness of schedules that are all due at the same time.
func TestManySchedules(t *testing.T) {
	if *manySchedules == 0 {
		t.Skip("a measurement: set -schedules")
	}
	alice := newcomer(t, "alice")
	due := time.Now().Add(20 * time.Second).Truncate(time.Minute).Add(time.Minute)
	in := object{"cron": "* * * * *", "start_at": due, "job": object{"queue": "minutes", "name": "tick", "payload": object{"n": 1}}}
	for left := *manySchedules; left > 0; left -= 100 {
		alice.must(t, "POST", "/v1/batch", object{"operations": slices.Repeat([]object{{"op": "schedule.create", "input": in}}, min(left, 100))})
	}
	<-time.After(time.Until(due) + 5*time.Second) // polling would compete with the measured work
	var late []time.Duration
	for _, j := range alice.allJobs(t) {
		if timeIn(t, j, "scheduled_for").Equal(due) {
			late = append(late, timeIn(t, j, "created_at").Sub(due))
		}
	}
	root().must(t, "POST", "/v1/principals/"+alice.id+"/archive", object{})
	slices.Sort(late)
	if len(late) != *manySchedules {
		t.Fatalf("%d jobs for %d schedules", len(late), *manySchedules)
	}
	t.Logf("%d schedules: median lateness %v, highest %v", len(late), late[len(late)/2], late[len(late)-1])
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

package job_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestFormerAndNewOwnersOfASchedule(t *testing.T) {
	t.Parallel()
	open := func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) }
	story.Run(t, "testdata/schedule_owners.txt", open)
}

func TestPastScheduleShowsNoPayloadOfAnotherOwner(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))
	s.Names["ada_job"] = `{"queue":"q","name":"n","payload":{"of":"ada"}}`
	s.Names["una_job"] = `{"queue":"q","name":"n","payload":{"of":"una"}}`
	s.Play(`ada schedule.create {"scope_id":"$org","interval_seconds":3600,"job":$ada_job} schedule=id created=@
una schedule.transfer {"id":"$schedule"}
una schedule.update {"id":"$schedule","job":$una_job} updated=@`)

	for _, c := range []struct {
		caller, at string
		want       bool
	}{
		{"una", "created", false},
		{"una", "updated", true},
		{"ada", "updated", false},
	} {
		get := op.Call{Op: "schedule.get", At: s.Names[c.at]}
		shown := testkit.Call(t, s.Callers[c.caller], get, `{"id":%q}`, s.Names["schedule"])["job"].(map[string]any)
		if _, got := shown["payload"]; got != c.want {
			t.Errorf("%s gets the schedule as %s: the job is %v, want a payload: %t", c.caller, c.at, shown, c.want)
		}
	}
}

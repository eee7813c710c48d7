package erasure_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/retention"
)

func TestTaskErasesAllSubjectsInSteps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := testkit.NewSealed(t)
		subjects := []urn.ID{"ann", "sam"}
		notes := slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 3)
		var ids []urn.ID
		for _, subject := range subjects {
			testkit.Do(t, s.User(subject), objects.CreateMany.Call, objects.CreateManyInput{Items: notes})
			request := erasure.CreateInput{SubjectID: subject, Reason: "ticket 17"}
			ids = append(ids, testkit.Do(t, s.Admin(), erasure.Create.Call, request).ID)
		}
		causes := s.WatchCauses(erasure.Step.Name)

		// An erasure waits for the sweeper to remove the purged objects. The time is virtual.
		s.Lead(worker.Task(s.Gateway), retention.Sweeper(s.Gateway))
		<-time.After(time.Minute)

		want := slices.Repeat(subjects, 2)
		if got := causes(); len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
			t.Errorf("the task committed steps for %v, want %v first", got, want)
		}
		for _, id := range ids {
			e := testkit.Do(t, s.Admin(), erasure.Get.Call, erasure.IDInput{ID: id})
			if e.Status != erasure.Erased || e.Counts.Objects != 3 {
				t.Errorf("the task left the erasure of %s %s with %d objects, want %s with 3",
					e.SubjectID, e.Status, e.Counts.Objects, erasure.Erased)
			}
		}
	})
}

func TestRoundCommitsNothingUntilAnErasureIsDue(t *testing.T) {
	t.Parallel()
	s := testkit.NewSealed(t)
	var eraser worker.Eraser
	expectIdle := func(when string, wantDue time.Time) {
		t.Helper()
		before := s.Length()
		more, due, err := eraser.Round(t.Context(), s.Gateway)
		if more || !due.Equal(wantDue) || err != nil {
			t.Errorf("Round %s = %t, %v, %v; want false, %v and no error", when, more, due, err, wantDue)
		}
		if got := s.Length() - before; got != 0 {
			t.Errorf("Round %s added %d log entries, want 0", when, got)
		}
	}

	expectIdle("without an erasure", time.Time{})

	// A user's own request has a waiting period.
	own := testkit.Do(t, s.User("sam"), erasure.Create.Call, erasure.CreateInput{SubjectID: "sam", Reason: "leaving"})
	startsAt := time.UnixMicro(int64(own.StartsAt))
	expectIdle("in the waiting period", startsAt)

	s.Clock.Set(startsAt)
	if more, _, err := eraser.Round(t.Context(), s.Gateway); !more || err != nil {
		t.Errorf("Round after the waiting period = %t, %v; want true and no error", more, err)
	}
}

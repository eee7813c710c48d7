package unique_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/unique"
)

// newStore returns a store with a new constraint, whose build has to add a number of objects.
func newStore(t *testing.T, n int) *testkit.Solo {
	t.Helper()
	s := testkit.New(t)

	var all []objects.CreateInput
	for i := range n {
		all = append(all, objects.CreateInput{Type: "seat", Data: fmt.Appendf(nil, `{"number":%d}`, i)})
	}
	for items := range slices.Chunk(all, 500) {
		testkit.Do(t, s.Admin(), objects.CreateMany.Call, objects.CreateManyInput{Items: items})
	}

	s.Call(s.Admin(), "unique.create", `{"type":"seat","name":"number","paths":["data.number"],"per":"cluster"}`)
	return s
}

func TestTaskBuildsAConstraintInSteps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 501)
		steps := s.WatchCauses(unique.Build.Name)

		s.Lead(worker.Task(s.Gateway))
		synctest.Wait()

		if got := len(steps()); got != 2 {
			t.Errorf("the task added 501 objects in %d steps, want 2", got)
		}
		listed := testkit.Do(t, s.Admin(), unique.List.Call, unique.TypeInput{Type: "seat"})
		if got := listed.Items[0].Status; got != unique.Active {
			t.Errorf("the task left the constraint %s, want %s", got, unique.Active)
		}
		s.Refused(fault.AlreadyExists, s.Admin(), "object.create", `{"type":"seat","data":{"number":500}}`)
	})
}

func TestStepWithoutWorkCommitsNothing(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	var turns unique.Turns
	if more, err := worker.Step(t.Context(), s.Gateway, &turns); !more || err != nil {
		t.Fatalf("Step with a new constraint = %t, %v; want true and no error", more, err)
	}

	before := s.Length()
	if more, err := worker.Step(t.Context(), s.Gateway, &turns); more || err != nil {
		t.Errorf("Step after the build = %t, %v; want false and no error", more, err)
	}
	if got := s.Length() - before; got != 0 {
		t.Errorf("Step after the build added %d log entries, want 0", got)
	}
}

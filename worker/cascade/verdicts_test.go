package cascade_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/cascade"
	"github.com/weir-store/weir/worker/runner"
)

// newRuledStore is newStore with a rule that keeps pinned comments.
func newRuledStore(t *testing.T) *testkit.Solo {
	t.Helper()
	s := newStore(t)
	s.Call(s.Admin(), "rule.create", `{"name":"pinned","rule_type":"access","effect":"deny",`+
		`"conditions":{"action":"delete","when":"data.pinned = true"},`+
		`"targets":[{"target_type":"object_type","target_id":"comment"}]}`)

	return s
}

func planStep(t *testing.T, s *testkit.Solo) references.StepInput {
	t.Helper()
	in, err := runner.Plan(t.Context(), s.Gateway, func(v *op.View) (references.StepInput, error) {
		return references.PlanStep(v, "alice"), nil
	})
	if err != nil {
		t.Fatalf("plan a step: %v", err)
	}

	return in
}

// finish runs the remaining steps, and returns the number of the caller's comments.
func finish(t *testing.T, s *testkit.Solo, as op.Runner) int {
	t.Helper()
	for range 10 {
		if _, err := cascade.Step(t.Context(), s.Gateway, ""); err != nil {
			t.Fatalf("Step: %v", err)
		}
	}

	return int(testkit.Do(t, as, objects.Count.Call, objects.CountInput{Type: "comment"}).Count)
}

func TestOutdatedVerdictDeletesNothing(t *testing.T) {
	t.Parallel()
	s := newRuledStore(t)
	alice := s.User("alice")
	testkit.Do(t, alice, objects.Delete.Call, objects.DeleteInput{ID: createNote(t, alice, 600)})

	in := planStep(t, s)
	s.Call(alice, "object.patch", fmt.Sprintf(`{"id":%q,"patch":{"pinned":true}}`, in.Verdicts[3].ObjectID))
	testkit.Do(t, s.Gateway.System(), references.Step.Call, in)

	if got := finish(t, s, alice); got != 1 {
		t.Errorf("the cascade left %d comments, want the one that was pinned after its verdict", got)
	}
}

func TestWriterCannotStallACascade(t *testing.T) {
	t.Parallel()
	s := newRuledStore(t)
	alice := s.User("alice")
	testkit.Do(t, alice, objects.Delete.Call, objects.DeleteInput{ID: createNote(t, alice, 3)})

	busy := planStep(t, s).Verdicts[0].ObjectID
	for i := range 20 {
		in := planStep(t, s)
		s.Call(alice, "object.patch", fmt.Sprintf(`{"id":%q,"patch":{"n":%d}}`, busy, i))
		testkit.Do(t, s.Gateway.System(), references.Step.Call, in)
	}

	if got := testkit.Do(t, alice, objects.Count.Call, objects.CountInput{Type: "comment"}).Count; got != 1 {
		t.Errorf("%d comments are left, want only the one that changed after each plan", got)
	}
}

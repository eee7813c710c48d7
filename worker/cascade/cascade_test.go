package cascade_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/cascade"
)

// newStore returns a store in which comments are deleted with their note.
func newStore(t *testing.T) *testkit.Solo {
	t.Helper()
	s := testkit.NewSealed(t)
	s.Call(s.Admin(), "contract.set",
		`{"type":"comment","schema":{},"references":[{"path":"data.on","type":"note","on_delete":"cascade"}]}`)
	return s
}

// createNote creates a note with a number of comments, and returns its ID.
func createNote(t *testing.T, as op.Runner, comments int) urn.ID {
	t.Helper()
	note := testkit.Do(t, as, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID

	comment := objects.CreateInput{Type: "comment", Data: fmt.Appendf(nil, `{"on":%q}`, note)}
	for items := range slices.Chunk(slices.Repeat([]objects.CreateInput{comment}, comments), 500) {
		testkit.Do(t, as, objects.CreateMany.Call, objects.CreateManyInput{Items: items})
	}
	return note
}

func TestCascadesOfTenantsTakeTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t)
		alice := s.User("alice")
		zoe := s.User("zoe")
		createNote(t, zoe, 2) // is not deleted
		testkit.Do(t, alice, objects.Delete.Call, objects.DeleteInput{ID: createNote(t, alice, 1000)})
		testkit.Do(t, zoe, objects.Delete.Call, objects.DeleteInput{ID: createNote(t, zoe, 1)})
		causes := s.WatchCauses(references.Step.Name)

		s.Lead(cascade.Task(s.Gateway))
		synctest.Wait()

		want := []urn.ID{"alice", "zoe", "alice"}
		if got := causes(); len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
			t.Errorf("the task committed steps for %v, want %v first", got, want)
		}

		comments := objects.CountInput{Type: "comment"}
		if got := testkit.Do(t, alice, objects.Count.Call, comments).Count; got != 0 {
			t.Errorf("the task left %d comments of alice, want 0", got)
		}
		if got := testkit.Do(t, zoe, objects.Count.Call, comments).Count; got != 2 {
			t.Errorf("the task left %d comments of zoe, want the 2 on the remaining note", got)
		}
	})
}

func TestStepWithoutWorkCommitsNothing(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	createNote(t, s.User("alice"), 1)
	before := s.Length()

	if tenant, err := cascade.Step(t.Context(), s.Gateway, ""); tenant != "" || err != nil {
		t.Errorf("Step without a deletion = %q, %v; want no tenant and no error", tenant, err)
	}
	if got := s.Length() - before; got != 0 {
		t.Errorf("Step without a deletion added %d log entries, want 0", got)
	}
}

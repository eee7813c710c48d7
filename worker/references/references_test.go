package references_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/objects"
	core "github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/references"
)

func TestTaskContinuesTheBuildOfAnEarlierLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := testkit.NewSealed(t)
		note := testkit.Do(t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
		comment := objects.CreateInput{Type: "comment", Data: fmt.Appendf(nil, `{"on":%q}`, note.ID)}
		for items := range slices.Chunk(slices.Repeat([]objects.CreateInput{comment}, 1001), 500) {
			testkit.Do(t, s.Admin(), objects.CreateMany.Call, objects.CreateManyInput{Items: items})
		}

		s.Call(s.Admin(), "principal.permit", `{"id":"root","permission":"data.read"}`)
		s.Call(s.Admin(), "contract.set", `{"type":"comment","schema":{},"references":[`+
			`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}`)
		check := func(status string, examined uint64, tag uint64) {
			t.Helper()
			c := testkit.Do(t, s.Admin(), contract.Get.Call, contract.GetInput{Type: "comment"})
			if b := c.References[0].Build; b.Status != status || *b.Examined != examined || c.ETagVersion() != tag {
				t.Errorf("the build is %s after %d objects, with the tag %d; want %s, %d and %d",
					b.Status, *b.Examined, c.ETagVersion(), status, examined, tag)
			}
		}

		steps := s.WatchCauses(core.BuildStep.Name)
		if more, err := references.Step(t.Context(), s.Gateway, new(references.Turns)); !more || err != nil {
			t.Fatalf("Step with a new build = %t, %v; want true and no error", more, err)
		}

		check(contract.BuildRunning, 500, 0)

		s.Lead(references.Task(s.Gateway))
		synctest.Wait()

		check(contract.BuildReady, 1001, 1)
		if got := len(steps()); got != 3 {
			t.Errorf("the build of 1001 objects took %d steps, want 3", got)
		}
	})
}

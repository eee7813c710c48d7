package job_test

import (
	"testing"

	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func (w *world) offeredScope() urn.ID {
	id := w.scope("")
	testkit.Do(w.t, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: id, PrincipalID: "bob", Role: tenancy.Admin})
	return id
}

func TestOfferedRoleHandsOutNoJob(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scope := w.offeredScope()
	foreign, own := w.enqueue(w.alice, scope, job.Definition{}), w.enqueue(w.bob, scope, job.Definition{})
	w.take(w.bob, 50, own)
	testkit.Do(w.t, w.bob, job.Get.Call, job.Input{ID: foreign})
	if got := testkit.Do(w.t, w.bob, job.Reserve.Call, job.ReserveInput{Queue: queue, ScopeID: scope}).Jobs; len(got) != 1 || got[0].ID != foreign {
		t.Fatalf("a reserve that names the scope returned %v", got)
	}
}

func TestRoleOfEarlierLevelHandsOutJobs(t *testing.T) {
	t.Parallel()
	w := worldOf(t, testkit.At(t, 10))
	w.take(w.bob, 1, w.enqueue(w.alice, w.offeredScope(), job.Definition{}))
}

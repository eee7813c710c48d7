package job_test

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/scheduling/job/bulk"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// offerScopes lets alice offer bob the role of an administrator in new scopes.
func (w *world) offerScopes(n int) (scopes []urn.ID) {
	w.t.Helper()
	for i := range n {
		id := testkit.Do(w.t, w.alice, tenancy.Create.Call, tenancy.CreateInput{Name: strconv.Itoa(i) + " of " + strconv.Itoa(n)}).ID
		testkit.Do(w.t, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: id, PrincipalID: "bob", Role: tenancy.Admin})
		scopes = append(scopes, id)
	}
	return scopes
}

func TestMembershipsDoNotMultiplyTheRowsOfACommand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scopes := w.offerScopes(300)
	w.enqueue(w.alice, scopes[0], job.Definition{})
	own := w.enqueue(w.bob, scopes[1], job.Definition{})
	before := w.Replica.Progress().Rows
	w.take(w.bob, 50, own)
	purged := testkit.Do(w.t, w.bob, bulk.Purge.Call, bulk.PurgeInput{Selection: bulk.Selection{Queue: queue}})
	if rows := w.Replica.Progress().Rows - before; rows > 300 || purged != (bulk.PurgeResult{CancelledCount: 1, RunningCount: 1}) {
		t.Errorf("%d rows, %+v", rows, purged)
	}
}

func TestStepsReachTheJobsOfManyScopes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const scopes = 150
	for _, scope := range w.offerScopes(scopes) {
		w.enqueue(w.alice, scope, job.Definition{})
		w.enqueue(w.bob, "", job.Definition{})
	}
	foreign := w.enqueue(w.alice, "", job.Definition{})
	in, cancelled, steps := bulk.PurgeInput{Selection: bulk.Selection{Queue: queue}}, 0, 0
	for more := true; more && steps < 10; steps++ {
		out := testkit.Do(w.t, w.bob, bulk.Purge.Call, in)
		in.Cursor, more, cancelled = urn.ID(out.NextCursor), out.HasMore, cancelled+out.CancelledCount
	}
	if cancelled != 2*scopes || steps != 3 {
		t.Errorf("%d jobs were cancelled in %d steps", cancelled, steps)
	}
	w.take(w.alice, 50, foreign)
}

func TestWaitingReserveReachesAJobInAnyScope(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.Clock.Follow()
		scope := w.offerScopes(70)[69]
		reserved := make(chan []job.Lease)
		go func() {
			out, err := job.Reserve.Call(t.Context(), w.bob, job.ReserveInput{Queue: queue, WaitSeconds: 20})
			if err != nil {
				t.Error(err)
			}
			reserved <- out.Jobs
		}()
		synctest.Wait()
		id := w.enqueue(w.bob, scope, job.Definition{})
		if got := idsOf(<-reserved); !slices.Equal(got, []urn.ID{id}) {
			t.Errorf("reserved %v", got)
		}
	})
}

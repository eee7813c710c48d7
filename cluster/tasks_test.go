package cluster

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestTasksStopDuringTransfers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := newTermTasks()
		var running atomic.Bool
		go tasks.run(t.Context(), func(ctx context.Context) {
			running.Store(true)
			<-ctx.Done()
			running.Store(false)
		})
		synctest.Wait()
		first, second := tasks.suspend(), tasks.suspend()
		if running.Load() {
			t.Error("the tasks run when the transfer begins")
		}
		for i, resume := range []func(){first, second} {
			resume()
			synctest.Wait()
			if running.Load() != (i == 1) {
				t.Errorf("after %d of 2 transfers have failed, running is %v", i+1, running.Load())
			}
		}
	})
}

func TestTasksRestartAfterAFailedTransfer(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	leader, next := w.leader(), w.follower()
	eventually(t, "the tasks run", func() bool {
		return leader.tasks.Load()%2 == 1 && leader.LeadingTerm() != 0 && next.LeadingTerm() == 0
	})
	before, suspend := leader.tasks.Load(), leader.members.SuspendTasks
	leader.members.SuspendTasks = func() func() {
		w.stop(next) // after it was chosen
		return suspend()
	}
	if err := leader.members.Transfer(t.Context(), next.name); err == nil || leader.tasks.Load() == before {
		t.Fatalf("the transfer did not fail, or the tasks were not stopped: %v", err)
	}
	eventually(t, "the tasks run again", func() bool { return w.leader().tasks.Load()%2 == 1 })
}

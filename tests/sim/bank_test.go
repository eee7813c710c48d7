package sim

import (
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/workload"
)

func TestTransfersKeepTheSumWhileLeadersDie(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, w *simulation, c *workload.Cluster) {
		load := &workload.Bank{Clients: 24}
		noError(t, load.Prepare(t.Context(), c))
		ctx, cancel := within(12 * time.Second)
		defer cancel()
		var faults sync.WaitGroup
		faults.Go(func() {
			for range 2 {
				sleep.For(ctx, 3*time.Second)
				w.runFault(Fault{Kind: Crash, Hosts: []string{leading}, For: 2 * time.Second})
			}
		})
		load.Run(ctx, *first)
		faults.Wait()
		sleep.For(t.Context(), 5*time.Second) // in virtual time, until all nodes have the same leader
		trail, err := workload.ReadTrail(t.Context(), c)
		noError(t, err)
		r, err := load.Judge(t.Context(), &workload.End{Trail: trail})
		noError(t, err)
		r.Timeline = nil
		if len(r.Wrong) > 0 || r.OK < 200 || r.Refused == 0 {
			t.Errorf("%+v", r)
		}
	})
}

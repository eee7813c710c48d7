package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/forward"
)

var errDeposedSilent = errors.New("cluster: the former leader does not answer")

// deposedLeaders ends the calls that wait for a former leader that is paused or cut off. Its connection stays open, so
// they would wait until their deadlines. A former leader that answers keeps its calls, since it knows their outcomes.
type deposedLeaders struct {
	self   raft.ServerID
	client *forward.Client
	// timeout is the time within which a former leader must answer.
	timeout time.Duration
	// start runs a function that the node waits for when it closes.
	start func(func())

	mu   sync.Mutex
	last raft.ServerID // the last known leader
}

// begin records a leader that Raft has found before the first call of observe.
func (d *deposedLeaders) begin(r *raft.Raft) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, d.last = r.LeaderWithID()
}

// observe checks the last leader when Raft loses it, and again when Raft finds another one.
func (d *deposedLeaders) observe(ctx context.Context, o *raft.Observation) {
	seen, ok := o.Data.(raft.LeaderObservation)
	if !ok || ctx.Err() != nil {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	if former := d.last; former != "" && former != d.self && former != seen.LeaderID {
		d.start(func() { d.check(ctx, former) })
	}
	if seen.LeaderID != "" {
		d.last = seen.LeaderID
	}
}

func (d *deposedLeaders) check(ctx context.Context, former raft.ServerID) {
	// A deadline of the call would not do: it can wait behind another one that the peer does not read.
	silent := time.AfterFunc(d.timeout, func() { d.client.Disconnect(string(former), errDeposedSilent) })
	defer silent.Stop()

	_, _ = d.client.Call(ctx, string(former), methodReport) // after an error, the other calls have ended too
}

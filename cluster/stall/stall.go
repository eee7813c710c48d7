// Package stall keeps a node with a hanging disk from stopping its cluster.
//
// Raft writes the log in its main loop and sends heartbeats from other goroutines. So a leader whose write hangs keeps
// its followers, and can neither commit nor transfer the leadership. Such a leader resigns: it stops sending, and the
// others elect a successor as if it had failed. That needs neither its disk nor the main loop.
//
// An election helps only if the other disks are better, and the followers have had nothing to write since the leader
// began to hang. So the leader first has them probe their disks.
package stall

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

// Method is the call that asks a member to probe its disk.
const Method = "probe-disk"

const (
	checkEvery = 250 * time.Millisecond
	// confirmations is the number of checks in a row after which a leader resigns. Disks that hang together do not
	// recover at exactly the same moment.
	confirmations = 2
	// maxProbe is the longest probe with which a voter can still take part in an election.
	maxProbe = 3 * time.Second
)

// Watcher watches the log writes and the state machine of a node.
type Watcher struct {
	Group     *raftgroup.Group
	Client    *forward.Client
	Syncs     *health.Latency
	Watchdog  *apply.Watchdog
	Watermark *apply.Watermark
	// Probe makes a synced write to the log's disk, which Syncs measures.
	Probe func() error
	// Overdue is the duration of a write at which a leader tries to resign, and Hanging the one at which a node is
	// no longer ready.
	Overdue, Hanging time.Duration
	// Go runs a function that the node waits for when it closes.
	Go  func(func())
	Log *slog.Logger

	probing atomic.Bool
	hangs   atomic.Bool
}

// probeReply is the answer of a member whose probe has succeeded.
type probeReply struct {
	Applied uint64 `json:"applied"`
}

// Run watches until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	confirmed := 0
	for tick := time.Tick(checkEvery); sleep.Until(ctx, tick); {
		w.checkDisk()

		term := w.Group.Term()
		if !w.replaceable(ctx) {
			confirmed = 0
			continue
		}

		confirmed++
		if confirmed >= confirmations {
			w.resign(term)
		}
	}
}

// Hangs reports whether the disk has stopped completing writes.
func (w *Watcher) Hangs() bool { return w.hangs.Load() }

// Lags reports whether this node falls behind its cluster because its disk hangs. Its callers should use another node.
// The callers of a leader have no better one, and wait.
func (w *Watcher) Lags() bool { return w.Hangs() && !w.Group.Leads() }

// checkDisk determines whether the disk hangs, and whether it is the cause of a stalled state machine.
func (w *Watcher) checkDisk() {
	pending := w.Syncs.Pending()
	resigned := w.Group.Resigned(w.Group.Term())
	w.hangs.Store(pending >= w.Hanging || (resigned && pending >= w.Overdue))
	if w.Lags() {
		w.Watermark.Interrupt()
	}

	if w.Watchdog.Stall().Duration < w.Overdue/2 {
		return
	}
	if _, slow := w.Syncs.Slow(); slow || pending > w.Syncs.Limit {
		w.Watchdog.BlameDisk()
	}

	// A leader proposes nothing while its machine stalls, so no log write would reveal the disk.
	if pending == 0 {
		w.Go(func() { _ = w.probe() }) // only its duration matters
	}
}

// replaceable reports whether this node is a stalled leader, and a majority could do better without it.
func (w *Watcher) replaceable(ctx context.Context) bool {
	if _, leader := w.Group.Leader(); leader != w.Group.Self {
		return false
	}

	if pending := w.Syncs.Pending(); pending >= w.Overdue {
		return w.majorityWrites(ctx, min(pending/2, maxProbe), 0) && w.Syncs.Pending() >= pending
	}

	// The log works, but the engine does not. An election does not help if an entry stalls all nodes.
	if stall := w.Watchdog.Stall(); stall.Duration >= 2*w.Overdue {
		return w.majorityWrites(ctx, w.Overdue/2, stall.First) && w.Watchdog.Stall().Duration >= stall.Duration
	}
	return false
}

// majorityWrites reports whether the other voters that pass Writes are a majority of all voters.
func (w *Watcher) majorityWrites(ctx context.Context, limit time.Duration, applied uint64) bool {
	voters := w.Group.Voters()
	results := make(chan bool, len(voters))
	for _, s := range voters {
		w.Go(func() { results <- s.ID != w.Group.Self && w.Writes(ctx, s.ID, limit, applied) })
	}

	passed := 0
	for range voters {
		if <-results {
			passed++
		}
		if passed > len(voters)/2 {
			return true
		}
	}
	return false
}

// Writes reports whether another member completes a synced write within a time, and has applied an index.
func (w *Watcher) Writes(ctx context.Context, id raft.ServerID, limit time.Duration, applied uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	encoded, err := w.Client.Call(ctx, string(id), Method)
	if fault.Is(err, fault.FeatureLevel) {
		return true // an earlier release never resigns, so the elections end with it
	}

	var reply probeReply
	return err == nil && json.Unmarshal(encoded, &reply) == nil && reply.Applied >= applied
}

// HandleProbe answers Method.
func (w *Watcher) HandleProbe(ctx context.Context, _ string, _ []byte) ([]byte, error) {
	// On a disk that is known to be too slow, a probe would only delay the entries.
	mean, _ := w.Syncs.Slow()
	if deadline, ok := ctx.Deadline(); ok && mean > time.Until(deadline) {
		return nil, fault.New(fault.ApplyStalled, "the disk of this node is slow too")
	}

	if err := w.probe(); err != nil {
		return nil, err
	}
	return json.Marshal(probeReply{Applied: w.Watermark.Index()})
}

// probe calls Probe, unless an earlier call has not returned: each would occupy a goroutine while the disk hangs.
func (w *Watcher) probe() error {
	if !w.probing.CompareAndSwap(false, true) {
		return fault.New(fault.ApplyStalled, "an earlier probe of the disk has not ended")
	}
	defer w.probing.Store(false)

	if err := w.Probe(); err != nil {
		return fault.New(fault.StorageFull, "the disk accepts no writes").Wrap(err)
	}
	return nil
}

func (w *Watcher) resign(term uint64) {
	w.Group.Resign(term)

	// The log of the process can be a file on the same disk.
	pending, stalled := w.Syncs.Pending(), w.Watchdog.Stall().Duration
	w.Go(func() {
		w.Log.Warn("resigned the leadership because the disk hangs", "term", term, "log_write", pending, "apply", stalled)
	})
}

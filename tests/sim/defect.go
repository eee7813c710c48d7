package sim

import (
	"context"
	"sync/atomic"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
)

// Defect is a bug that is injected into a cluster to verify that the checks detect it. The
// zero value is none.
type Defect struct {
	// falseFlush makes engines report that everything is flushed, so that the log is truncated
	// too far.
	falseFlush bool
	// losesSynced makes disks lose synced data in a crash.
	losesSynced bool
	// unconfirmedReads makes nodes answer reads without confirmation by a quorum.
	unconfirmedReads bool
	// hidesUnknown reports an unknown outcome as a failure.
	hidesUnknown bool
	// staleRevisions makes nodes read from a state that is older by this number of revisions.
	staleRevisions uint64
}

// Defects are all defects by name.
var Defects = map[string]Defect{
	"truncation unclamped":                {falseFlush: true},
	"log entries acknowledged unsynced":   {losesSynced: true},
	"reads not confirmed":                 {unconfirmedReads: true},
	"unknown outcome reported as failure": {hidesUnknown: true},
	"access decided on an older snapshot": {staleRevisions: 3},
}

// log returns the log that the gateway of a defective cluster uses.
func (p Defect) log(l gateway.Log) gateway.Log { return defectiveLog{l, p} }

type defectiveLog struct {
	gateway.Log
	defect Defect
}

// Confirm implements gateway.Log.
func (p defectiveLog) Confirm(ctx context.Context) error {
	if p.defect.unconfirmedReads {
		return nil
	}
	return p.Log.Confirm(ctx)
}

// Propose implements gateway.Log.
func (p defectiveLog) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	outcome, err := p.Log.Propose(ctx, command)
	if p.defect.hidesUnknown && fault.Is(err, fault.OutcomeUnknown) {
		return nil, fault.New(fault.NoLeader, "planted: nothing happened")
	}
	return outcome, err
}

// read returns the engine that the gateway of a defective cluster uses after the clients have
// started. Before that, initialization would fail.
func (p Defect) read(e storage.Engine, working *atomic.Bool) storage.Engine {
	if p.staleRevisions == 0 {
		return e
	}
	return delayedEngine{e, p.staleRevisions, working}
}

type delayedEngine struct {
	storage.Engine
	by      uint64
	working *atomic.Bool
}

// Published implements storage.Engine.
func (b delayedEngine) Published() uint64 {
	now := b.Engine.Published()
	if b.working.Load() && now > b.by {
		return now - b.by
	}
	return now
}

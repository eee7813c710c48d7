package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

// CaughtUp returns nil once this node has a vote, and has applied an index that the leader confirmed after the node
// started. From then on, it can take the place of another voter in a majority. The result never changes back.
func (n *Node) CaughtUp() error {
	if n.caughtUp.Load() {
		return nil
	}

	if !hasVote(n.group.Servers(), n.group.Self) {
		return fault.New(fault.IndexNotReached,
			"the node has no vote yet; it gets one when it has kept up with the leader for %s", n.tuning.Settled)
	}
	return fault.New(fault.IndexNotReached,
		"the node is catching up with the leader, and has applied the log up to entry %d", n.watermark.Index())
}

// catchUp waits for the conditions of CaughtUp.
func (n *Node) catchUp(ctx context.Context) {
	for !n.confirmVote(ctx) {
		if !sleep.For(ctx, retryPause) {
			return
		}
	}
	n.caughtUp.Store(true)
}

// confirmVote reports whether this node is a voter in a confirmed state. Raft's configuration may not be committed.
func (n *Node) confirmVote(ctx context.Context) bool {
	if _, leader := n.group.Leader(); leader == "" || !hasVote(n.group.Servers(), n.group.Self) {
		return false
	}

	unconfirmed := n.Confirm(ctx)
	applied, err := apply.DecodeConfiguration(n.machine.Position().Configuration)
	return errors.Join(unconfirmed, err) == nil && hasVote(applied.Servers, n.group.Self)
}

func hasVote(servers []raft.Server, id raft.ServerID) bool {
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id && s.Suffrage == raft.Voter })
}

// Stall returns for how long the state machine has made no progress. It never waits for the disk.
func (n *Node) Stall() apply.Stall { return n.watchdog.Stall() }

// hangingDisk returns the fault of a node whose disk has stopped completing writes.
func (n *Node) hangingDisk() error {
	return fault.New(fault.ApplyStalled,
		"a write to the disk has not completed for %s; check the disk", n.syncs.Pending().Round(time.Second))
}
